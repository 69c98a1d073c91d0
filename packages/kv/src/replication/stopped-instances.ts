/** Checks that a reconnection would add only running instances, and their partitions, to the rings of dskit members. */

import type { UnixMs } from '../contract/system.ts'
import type { ValueType } from '../contract/value-type.ts'
import { decodeFullState, valueBytes } from './codec.ts'
import type { KvMachine } from './machine.ts'

/** Age from which a heartbeat no longer suggests a running instance, unless its heartbeats are known to be slower. */
const RECENT_HEARTBEAT_MS = 20_000
/** The longest heartbeat period of Grafana's deployments, plus time for gossip. */
const SLOWEST_HEARTBEAT_MS = 150_000
/** Time without a check after which earlier heartbeats prove nothing. It covers the next retry of a seed. */
const BASELINE_MS = 45_000

/** Matches the key of the ring that Mimir, Loki and Tempo route writes by, under any prefix. */
const INGESTER_RING = /^(?!rulers\/)(.*\/)?ring$/

/** A ring that prevents the merge. Unless `isStopped`, it only lacks proof, which a later check may find. */
export interface Objection {
  readonly key: string
  readonly isStopped: boolean
}

type Liveness = 'running' | 'unproven' | 'stopped'

/** One group's rings, by key. */
type Rings = ReadonlyMap<string, { readonly type: ValueType<unknown>; readonly state: unknown }>

/** The latest heartbeat of an instance, and its distance from the one seen before. */
interface Heartbeat {
  readonly atMs: number
  readonly gapMs: number | undefined
}

export class StoppedInstances {
  readonly #machine: KvMachine
  /** By key and name, with the time of the check that last used each. Only a second heartbeat proves liveness. */
  readonly #heartbeats = new Map<string, Heartbeat & { readonly checkedAt: number }>()
  #now = 0
  #wallNow = 0 as UnixMs

  constructor(machine: KvMachine) {
    this.#machine = machine
  }

  /**
   * Compares this store with the other group's full state, which is `undefined` if that group has no dskit member.
   * Unless `isRelated`, no foreign entry may change. Throws if one of their rings cannot be decoded.
   */
  check(fullState: Uint8Array | undefined, isRelated: boolean, now: number, wallNow: UnixMs): Objection | undefined {
    this.#now = now
    this.#wallNow = wallNow
    for (const [id, { checkedAt }] of this.#heartbeats) if (now - checkedAt > BASELINE_MS) this.#heartbeats.delete(id)
    const machine = this.#machine
    const ours: Rings = new Map([...machine.ringKeys].map((key) => [key, machine.entry(key)!]))
    if (fullState === undefined) return this.#abandonedRings(ours)[0]
    const theirs: Rings = new Map(
      decodeFullState(fullState).pairs.flatMap((pair) => {
        const type = machine.type(pair.codecId)
        return type?.datesOf ? [[pair.key, { type, state: type.decode(valueBytes(pair)) }] as const] : []
      }),
    )
    // The local servers may lack the entries that this store only remembers.
    const confirmed: Rings = new Map(
      [...ours].map(([key, { type }]) => [
        key,
        { type, state: machine.foreignEntries.withoutRemembered(machine.entry(key)!) },
      ]),
    )
    const objections = [
      ...this.#objections(ours, theirs, true, isRelated),
      ...this.#objections(theirs, confirmed, false, isRelated),
    ]
    return objections.find(({ isStopped }) => isStopped) ?? objections[0]
  }

  /**
   * A group without dskit members may be the restarted seed of a replacement cluster. Only an ingester ring that has
   * lost its majority suggests a replacement; other stopped instances must not keep hearsay members apart.
   */
  #abandonedRings(rings: Rings): Objection[] {
    return [...rings].flatMap(([key, { type, state }]) => {
      if (!hasHeartbeats(type) || !INGESTER_RING.test(key)) return []
      const names = type
        .names(state)
        .filter((name) => type.datesOf!(state, name) && this.#machine.foreignEntries.includes(key, [name]))
      const stopped = names.filter((name) => this.#liveness(rings, key, name) === 'stopped')
      return 2 * stopped.length > names.length ? { key, isStopped: true } : []
    })
  }

  /** Checks the foreign entries that a merge would add to one group, and the partitions that it would change. */
  *#objections(from: Rings, to: Rings, isFromHere: boolean, isRelated: boolean): Generator<Objection> {
    for (const [key, { type, state }] of from) {
      if (!type.datesOf) continue
      const target = to.get(key)?.type === type ? to.get(key)!.state : type.empty()
      const own = new Set(isFromHere ? this.#machine.foreignEntries.ownNames(key) : [])
      const { change = type.empty() } = type.merge(target, state, this.#wallNow)
      const isPartition = (name: string): boolean => type.originOf?.(change, name) === 'creator'
      const owned = new Set(type.names(type.without!(change, isPartition)))
      const judge = (name: string): Liveness => {
        const exists = type.datesOf!(target, name) !== undefined
        if (!type.datesOf!(change, name)) return exists ? this.#judgeRemoval(type, target, name) : 'running'
        if (own.has(name) || type.originOf?.(change, name) === 'hearsay') return 'running'
        // The instances of another deployment are harmful even while they run.
        if (!isRelated) return 'stopped'
        // A new partition is judged by its owners.
        if (isPartition(name)) return !exists && owned.has(name) ? 'running' : 'stopped'
        if (exists) return 'running'
        return hasHeartbeats(type) ? this.#liveness(from, key, name) : this.#ownerLiveness(from, name)
      }
      for (const liveness of type.names(change).map(judge))
        if (liveness !== 'running') yield { key, isStopped: liveness === 'stopped' }
    }
  }

  /**
   * A removed partition or owner does not return. An instance that may be running must first override the tombstone
   * with a heartbeat, or it would be missing until then.
   */
  #judgeRemoval(type: ValueType<unknown>, ring: unknown, name: string): Liveness {
    if (!hasHeartbeats(type)) return 'stopped'
    return this.#wallNow - type.datesOf!(ring, name)!.writtenAtMs < SLOWEST_HEARTBEAT_MS ? 'unproven' : 'running'
  }

  /** An owner has no heartbeat of its own. It is named after its instance, optionally with a partition id. */
  #ownerLiveness(rings: Rings, owner: string): Liveness {
    const name = owner.replace(/\/\d+$/, '')
    const found = [...rings].flatMap(([key, { type }]) => (hasHeartbeats(type) ? this.#liveness(rings, key, name) : []))
    return (['running', 'unproven'] as const).find((each) => found.includes(each)) ?? 'stopped'
  }

  #liveness(rings: Rings, key: string, name: string): Liveness {
    const { type, state } = rings.get(key)!
    const dates = type.datesOf!(state, name)
    if (dates === undefined || dates.isLeaving) return 'stopped'
    const id = JSON.stringify([key, name])
    const atMs = dates.writtenAtMs
    const before = this.#heartbeats.get(id)
    const gapMs = before && (atMs > before.atMs ? atMs - before.atMs : before.gapMs)
    this.#heartbeats.set(id, { atMs, gapMs, checkedAt: this.#now })
    if (this.#wallNow - atMs > Math.max(RECENT_HEARTBEAT_MS, gapMs ?? 0)) return 'stopped'
    return gapMs === undefined ? 'unproven' : 'running'
  }
}

const hasHeartbeats = ({ codecId }: ValueType<unknown>): boolean => codecId === 'ringDesc'
