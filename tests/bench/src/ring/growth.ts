/** What a ring costs as it grows: five things that are done to it, in rings of all sizes. */
import type { Item } from '../item.ts'
import { descItemsOf } from './descs.ts'
import { changeOfOne, lookup, shard } from './instances.ts'

/** Instances of the rings. */
export const growthSizes = [10, 30, 100, 300, 1000, 3000, 10_000] as const
/** Tokens of each instance: Mimir's default, and what large clusters have. */
export const growthTokens = [128, 512] as const

/** One curve for each side and number of tokens. */
export interface Growth {
  /** For the name of a file. */
  readonly id: string
  readonly title: string
  readonly itemOf: (instances: number, tokens: number) => Item
}

const zones = 3

const valueItem = (operation: string) => (instances: number, tokens: number) =>
  descItemsOf({ instances, zones, tokens }).find((item) => item.operation === operation)!

/** In the order in which a node meets them. */
export const growths: readonly Growth[] = [
  { id: 'decode', title: 'A ring decoded', itemOf: valueItem('ring-decode') },
  { id: 'merge', title: 'Merging a ring in which every entry is newer', itemOf: valueItem('ring-merge') },
  {
    id: 'change',
    title: 'First lookup after one instance changes its tokens',
    itemOf: (instances, tokens) => changeOfOne({ instances, zones, tokens }),
  },
  {
    id: 'lookup',
    title: 'The replicas of 1,000 keys',
    itemOf: (instances, tokens) => lookup(`keys in ${instances} × ${tokens}`, { instances, zones, tokens }),
  },
  {
    id: 'shard',
    title: 'The shard of a tenant, 6 instances',
    itemOf: (instances, tokens) => shard({ instances, zones, tokens }, 6),
  },
]
