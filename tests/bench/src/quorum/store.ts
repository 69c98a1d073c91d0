/** What the instances and the callers of the replicated store share. */
import { createNode, defineRequest, defineRing, type HearsayNode } from '@hearsay/node'

export interface Item {
  readonly key: string
  readonly value: string
  readonly version: number
}

/** Each instance joins both rings, because calls take another route in a ring with `handover`. */
export const rings = {
  handover: defineRing('handover', { replicationFactor: 3 }),
  plain: defineRing('plain', { replicationFactor: 3 }),
}
export const put = defineRequest<Item>('put')
export const putMany = defineRequest<Item[]>('putMany')
export const get = defineRequest<string, Item | null>('get')
export const count = defineRequest<void, number>('count')

export const KEY_COUNT = 10_000
const VALUE = 'v'.repeat(100)
const keys = Array.from({ length: KEY_COUNT }, (_, index) => `${index}/item`)
let version = 0

/** The keys in a cycle. */
export const keyOf = (turn: number): string => keys[turn % KEY_COUNT]!

/** Returns a new version of a key's item. */
export const itemOf = (turn: number): Item => ({ key: keyOf(turn), value: VALUE, version: ++version })

/** Every key, for a first pass of writes. */
export const allItems = (): Item[] => keys.map((_, turn) => itemOf(turn))

export function startNode(): Promise<HearsayNode> {
  const { NAME, SEED, CLUSTER_KEY, DATA_DIR } = process.env
  const join = SEED ? [SEED] : []
  const cluster = { join, encryptionKeys: CLUSTER_KEY, dataDir: DATA_DIR }
  return createNode({ name: NAME, bindAddress: '127.0.0.1', bindPort: 0, ...cluster })
}
