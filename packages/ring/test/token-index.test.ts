// Checks that a new or updated token index locates keys for any token distribution.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { indexTokens, reindexTokens, type TokenIndex } from '../src/instances/token-index.ts'

const MAX = 2 ** 32 - 1
const token = fc.oneof(
  fc.integer({ min: 0, max: MAX }),
  fc.integer({ min: 0, max: 40 }),
  fc.integer({ min: MAX - 40, max: MAX }),
)
/** Tokens that are either evenly spread, or too dense for a linear search within a bucket. */
const some = fc.oneof(
  fc.uniqueArray(token, { maxLength: 200 }),
  fc
    .record({ start: fc.integer({ min: 0, max: MAX - 99 }), count: fc.integer({ min: 1, max: 99 }) })
    .map(({ start, count }) => Array.from({ length: count }, (_, index) => start + index)),
)
const sorted = (tokens: Iterable<number>): Uint32Array => Uint32Array.from(tokens).sort()

function expectRight(index: TokenIndex, tokens: Uint32Array, keys: readonly number[]): void {
  for (const key of [...keys, ...tokens])
    expect(index.after(key)).toBe(
      Math.max(
        0,
        tokens.findIndex((each) => each > key),
      ),
    )
}

describe('a token index', () => {
  it('finds the first token above a key, wrapping around the ring', async () => {
    await fc.assert(
      fc.property(some, fc.array(token, { maxLength: 60 }), (all, keys) => {
        const tokens = sorted(all)
        expectRight(indexTokens(tokens), tokens, keys)
      }),
    )
  })

  it('finds the first token above a key after repeated updates', async () => {
    await fc.assert(
      fc.property(some, fc.array(some, { minLength: 1, maxLength: 4 }), fc.array(token), (first, changes, keys) => {
        let tokens = sorted(first)
        let index = indexTokens(tokens)
        for (const next of changes) {
          // Removes half of the tokens and adds only absent ones. A token may be both removed and added.
          const removed = tokens.filter((_, at) => at % 2 === next.length % 2)
          const kept = new Set(tokens.filter((each) => !removed.includes(each)))
          const added = sorted(next.filter((each) => !kept.has(each)))
          tokens = sorted([...kept, ...added])
          index = reindexTokens(tokens, index, { removed, added })
          expectRight(index, tokens, keys)
        }
      }),
    )
  })
})
