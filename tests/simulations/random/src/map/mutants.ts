/** Mutants of the replicated map: one for each rule that its guarantees rely on. */
import type { TestedMutant } from '../mutants/killing-tests.ts'
import { code, condition, drop, type Mutant, value } from '../mutants/mutant.ts'
import type { MapInvariant } from './history.ts'

const CALLS = 'tests/simulations/scripted/test/map/calls.sim.test.ts'
const MARKERS = 'tests/simulations/scripted/test/map/markers.sim.test.ts'
const REPLICA = 'tests/simulations/scripted/test/map/replica.sim.test.ts'
const VOLUMES = 'tests/simulations/scripted/test/map/volumes.sim.test.ts'

export const mapMutants: readonly Mutant<MapInvariant>[] = [
  {
    name: 'own writes overtake',
    wrong: 'a call does not wait for an earlier write of its member',
    at: 'map-own-order',
    change: condition(false),
    invariants: ['linearizable'],
    scenario: 'short-partitions',
    seed: 4,
  },
  {
    name: 'stale data merged',
    wrong: 'an instance that copies its keys anew keeps what it had of them',
    at: 'map-drops-stale-data',
    change: code('false'),
    invariants: ['no-return'],
    scenario: 'old-volume',
    seed: 1,
  },
  {
    name: 'extension outranks its marker',
    wrong: 'the marker of an expired version does not replace it',
    at: 'map-marker-wins',
    change: code('0'),
    invariants: ['at-rest'],
    scenario: 'restart',
    seed: 1,
  },
]

/** Each needs an order of events that few seeds have. A scripted test always has it. */
export const mapRuleMutants: readonly TestedMutant[] = [
  {
    name: 'earliest clock ignored',
    wrong: 'a deadline is compared with the clock that is furthest ahead',
    at: 'map-earliest-clock',
    change: code('sorted.at(-1)'),
    file: CALLS,
    title: 'keeps a key although one of two clocks is ahead',
  },
  {
    name: 'latest clock ignored',
    wrong: 'a TTL counts from the clock that is furthest behind',
    at: 'map-latest-clock',
    change: code('sorted[0]'),
    file: CALLS,
    title: 'keeps a key that was set while one of two clocks was behind',
  },
  {
    name: 'read not written back',
    wrong: '`get` returns a value that only one replica has',
    at: 'map-read-repair',
    change: drop,
    file: CALLS,
    title: 'returns no older value after a read has found a write that failed',
  },
  {
    name: 'marker not written back',
    wrong: '`delete` resolves on a marker that only one replica has',
    at: 'map-delete-repairs',
    change: drop,
    file: CALLS,
    title: 'completes a deletion that failed when it is repeated',
  },
  {
    name: 'markers not listed',
    wrong: 'a listing skips a key whose deletion only one replica has',
    at: 'map-lists-markers',
    change: value((sql: string) => sql.replace('ORDER', 'AND value IS NOT NULL ORDER')),
    file: CALLS,
    title: 'does not find a key again that a listing has missed because of a deletion that failed',
  },
  {
    name: 'expired key extended',
    wrong: '`expire` revives a key whose deadline has passed',
    at: 'map-expire-needs-key',
    change: code('Boolean(found.entry?.value)'),
    file: CALLS,
    title: 'does not extend a key that has expired',
  },
  {
    name: 'extension outranks a deletion',
    wrong: '`expire` writes the value with a new version',
    at: 'map-expire-keeps-version',
    change: code('{ ...found.entry, ...this.#nextVersion(key, found) }'),
    file: CALLS,
    title: 'does not undo a deletion with an extension that began before it',
  },
  {
    name: 'no grace for extensions',
    wrong: 'an entry becomes a marker at its deadline',
    at: 'map-expiry-grace',
    change: code('remainingMsOf(found) <= 0'),
    file: CALLS,
    title: 'keeps an extension that arrives after the old deadline',
  },
  {
    name: 'write after a long pause',
    wrong: 'a call writes however long ago it has read',
    at: 'map-call-limit',
    change: code('CALL_MS'),
    file: MARKERS,
    title: 'is not written by a call that was frozen after its responses had arrived',
  },
  {
    name: 'uncommitted entry read',
    wrong: 'a replica reports an entry that it may still lose',
    at: 'map-read-is-durable',
    change: code('response'),
    file: REPLICA,
    title: 'reports no entry whose commit fails',
  },
  {
    name: 'uncommitted write acknowledged',
    wrong: 'a replica acknowledges a write before its commit',
    at: 'map-write-is-durable',
    change: code('undefined'),
    file: CALLS,
    title: 'rejects a write that two of three disks cannot commit',
  },
  {
    name: 'counter of the key',
    wrong: 'a `set` outranks only the entries that its quorum still has',
    at: 'map-counter-outlasts-markers',
    change: code('table.get(key)?.counter ?? 0'),
    file: MARKERS,
    title: 'does not swallow a later value on the last replica that has it',
  },
  {
    name: 'counter not handed over',
    wrong: 'a new replica does not learn the counter of the markers that are gone',
    at: 'map-counter-moves',
    change: drop,
    file: REPLICA,
    title: 'hands over its counter, although it has no entry left',
  },
  {
    name: 'marker removed at once',
    wrong: 'a marker is removed as soon as all replicas have it',
    at: 'map-marker-delay',
    change: code('this.#tick'),
    file: MARKERS,
    title: 'does not return through a write that reaches a replica late',
  },
  {
    name: 'expiry on one replica',
    wrong: 'a replica ends a key by its own deadline',
    at: 'map-sweep-asks-quorum',
    change: condition(false),
    file: CALLS,
    title: 'keeps a key whose extension one replica has missed',
  },
  {
    name: 'marker settled by a quorum',
    wrong: 'a marker is removed although a replica lacks it',
    at: 'map-all-confirm',
    change: code('await this.#merge.batch(markers, { key: keyOf })'),
    file: MARKERS,
    title: 'does not return from a replica that was stopped for minutes',
  },
  {
    name: 'last copy dropped',
    wrong: 'a forgotten instance drops data that the ring has lost',
    at: 'keeps-last-copy',
    change: condition(false),
    file: VOLUMES,
    title: 'brings back a write that the ring has given up',
  },
  {
    name: 'new file trusted',
    wrong: 'an instance serves from an empty file beside its old record',
    at: 'new-storage',
    change: condition(false),
    file: VOLUMES,
    title: 'answers no read from an empty file in an old directory',
  },
]
