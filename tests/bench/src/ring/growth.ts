/** Defines five ring operations whose cost is measured across ring sizes. */
import type { Item } from '../item.ts'
import { descItemsOf } from './descs.ts'
import { changeOfOne, lookup, shard } from './instances.ts'

/** The ring sizes, in instances. */
export const growthSizes = [10, 30, 100, 300, 1000, 3000, 10_000] as const
/** Tokens of each instance: Mimir's default, and what large clusters have. */
export const growthTokens = [128, 512] as const

/** One measured operation. Its plot has a curve for each side and token count. */
export interface Growth {
  /** The identifier used in file names. */
  readonly id: string
  readonly title: string
  readonly itemOf: (instances: number, tokens: number) => Item
}

const zones = 3

const valueItem = (operation: string) => (instances: number, tokens: number) =>
  descItemsOf({ instances, zones, tokens }).find((item) => item.operation === operation)!

/** The operations, in the order in which a node performs them. */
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
