/** The tokens of a partition, which its entry either stores or leaves to each reader to derive. */
import { partitionTokens } from '../tokens/tokens.ts'
import type { PartitionDesc } from './partition-ring-desc.ts'

const TokenScheme = { stored: 0, derived: 1 } as const

/** Maximum number of partitions whose tokens a reader derives. The time and memory grow with the highest id. @limit */
export const MAX_DERIVED_PARTITIONS = 4096

/** Derived tokens by partition id. Views compare the arrays by identity to reuse their indexes. */
const derived = new Map<number, Uint32Array>()

/** Returns the reason why a partition's tokens cannot be determined, or `undefined` if they can. */
export function whyTokensUnknown({ id, tokenScheme }: PartitionDesc): string | undefined {
  if (tokenScheme === TokenScheme.stored) return undefined
  if (tokenScheme !== TokenScheme.derived)
    return `partition ${id} has the unknown token scheme ${tokenScheme}. Upgrade hearsay`
  if (id >= 0 && id < MAX_DERIVED_PARTITIONS) return undefined
  return `partition ${id} has derived tokens, which need an id from 0 to ${MAX_DERIVED_PARTITIONS - 1}. Store its tokens in the ring`
}

/** Returns a partition's tokens, or none if they cannot be determined. The array is shared: do not modify it. */
export function tokensOfPartition(entry: PartitionDesc): Uint32Array {
  if (entry.tokenScheme === TokenScheme.stored) return entry.tokens
  if (whyTokensUnknown(entry) !== undefined) return new Uint32Array(0)
  return derived.getOrInsertComputed(entry.id, () => partitionTokens(entry.id))
}
