/** Mutants of the key-value store. */
import type { KvBroadcast } from '@hearsay/kv/internal'
import { argument, condition, leftOf, type Mutant, operator, value } from '../mutants/mutant.ts'

export const storeMutants: readonly Mutant[] = [
  {
    name: 'tombstones never dropped',
    wrong: 'removals are kept forever',
    at: 'tombstone-limit',
    change: condition(false),
    invariants: ['bounded-queues'],
    seed: 7,
  },
  {
    name: 'names of its own',
    wrong: 'newer changes never replace older ones in the queue',
    at: 'spread-change',
    change: value((item: KvBroadcast) => ({ ...item, names: [...item.names, String(item.version)] })),
    invariants: ['kv-news-queued'],
    seed: 1,
  },
  {
    name: 'version not raised',
    wrong: 'a change keeps the version, so that an edit that was overtaken overwrites',
    at: 'raise-version',
    change: value((version: number) => Math.max(1, version - 1)),
    invariants: ['version-order'],
    seed: 8,
  },
  {
    name: 'resolved one too early',
    wrong: 'whenPropagated resolves when one member is still missing',
    at: 'enough-proof',
    change: operator('<', '+ 1 <'),
    invariants: ['honest-proof'],
    seed: 8,
  },
  {
    name: 'deletion not sticky',
    wrong: 'a deleted key of dskit is alive again with its next change',
    at: 'stays-deleted',
    change: leftOf('||'),
    invariants: ['no-key-resurrection'],
    seed: 8,
  },
  {
    name: 'count of the last',
    wrong: 'of two counts of one writer the one that arrives last is taken',
    at: 'greater-count',
    change: argument(1),
    invariants: ['line-order'],
    seed: 8,
  },
  {
    name: 'removal of the unseen',
    wrong: 'a removal from a set also removes additions that it has not seen',
    at: 'remove-seen',
    change: value((addedAtMs: number) => addedAtMs + 60_000),
    invariants: ['edit-scope'],
    seed: 8,
  },
  {
    name: 'digests that never differ',
    wrong: 'a comparison finds nothing, so that what a connection has lost is never sent',
    at: 'types-differ',
    change: condition(false),
    invariants: ['kv-convergence', 'no-resurrection', 'confirmed-updates', 'exact-counters'],
    seed: 2,
  },
]
