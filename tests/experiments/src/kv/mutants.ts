/** Mutants of the store. The store invariants must catch each of them within a bounded number of seeds. */
import type { LastWriterMap, UnixMs } from '@hearsay/kv'
import type { Entry, KvBroadcast, KvPair } from '@hearsay/kv/internal'
import { argument, condition, leftOf, type Mutant, operator, value } from '../mutants/mutant.ts'

type MapEntries = ReturnType<LastWriterMap<unknown>['written']['entries']>

export const storeMutants: readonly Mutant[] = [
  {
    name: 'tombstones ignored',
    wrong: 'an entry that a peer removed from a map is not removed here',
    at: 'merge-entries',
    change: value((entries: MapEntries) => [...entries].filter(([, written]) => !written.isTombstone)),
  },
  {
    name: 'tombstones dropped too soon',
    wrong: 'a removal is forgotten at once',
    at: 'tombstone-limit',
    change: leftOf('-'),
  },
  {
    name: 'tombstones never dropped',
    wrong: 'removals are kept forever',
    at: 'tombstone-limit',
    change: condition(false),
  },
  {
    name: 'full state without a key',
    wrong: 'a push/pull leaves out a key',
    at: 'full-state',
    change: value((entries: Iterable<Entry>) => [...entries].filter(({ key }) => key !== 'map/b')),
  },
  {
    name: 'not passed on',
    wrong: 'a change that a peer sent is merged, but not passed on',
    at: 'pass-on-change',
    change: value(() => undefined),
  },
  {
    name: 'version not raised',
    wrong: 'a change keeps the version, so that an edit that was overtaken overwrites',
    at: 'raise-version',
    change: value((version: number) => Math.max(1, version - 1)),
  },
  {
    name: 'resolved one too early',
    wrong: 'whenPropagated resolves when one member is still missing',
    at: 'enough-proof',
    change: operator('<', '+ 1 <'),
  },
  {
    name: 'hearsay is proof',
    wrong: 'a member that says anything about a key is taken to have all of it',
    at: 'is-proof',
    change: condition(true),
  },
  {
    name: 'deletion not sticky',
    wrong: 'a deleted key of dskit is alive again with its next change',
    at: 'stays-deleted',
    change: leftOf('||'),
  },
  {
    name: 'deletion of what comes later',
    wrong: 'a deletion also removes what was written in the second after it',
    at: 'written-later',
    change: operator('>', '- 1000 >'),
  },
  {
    // The deletion log repairs this before a run ends, so only the intermediate checks of `no-key-resurrection` catch
    // it.
    name: 'deletion kept to oneself',
    wrong: 'the time of a deletion is lost when the key is written again',
    at: 'read-deletion',
    change: value((pair: KvPair) => (pair.deleted ? pair : { ...pair, updateTimeMs: 0 as UnixMs })),
  },
  {
    name: 'purged with what was written again',
    wrong: 'the purge removes a key that was deleted once, whatever was written to it since',
    at: 'written-again',
    change: condition(false),
  },
  {
    name: 'count of the last',
    wrong: 'of two counts of one writer the one that arrives last is taken',
    at: 'greater-count',
    change: argument(1),
  },
  {
    name: 'removal of the unseen',
    wrong: 'a removal from a set also removes additions that it has not seen',
    at: 'remove-seen',
    change: value((addedAtMs: number) => addedAtMs + 60_000),
  },
  {
    name: 'names of its own',
    wrong: 'newer changes never replace older ones in the queue',
    at: 'spread-change',
    change: value((item: KvBroadcast) => ({ ...item, names: [...item.names, String(item.version)] })),
  },
  {
    name: 'connections are enough',
    wrong: 'nothing is gossiped to members without connections',
    at: 'also-gossip',
    change: condition(false),
  },
  {
    name: 'digests that never differ',
    wrong: 'a comparison finds nothing, so that what a connection has lost is never sent',
    at: 'types-differ',
    change: condition(false),
  },
  {
    name: 'silence is proof',
    wrong: 'a member from which no receipt came is taken to have the change',
    at: 'receipt-proves',
    change: condition(true),
  },
]
