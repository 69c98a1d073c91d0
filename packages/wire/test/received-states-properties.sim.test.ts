// Compares the fast path with the schema-based codec on a thousand whole messages.
import { ByteReader, DecodeError } from '@hearsay/encoding'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { NodeStates, PushPull } from '../src/messages.ts'
import { nodeState, pushPullHeader } from '../src/messages.ts'
import { damaged, filled, formed, message, streamed } from './push-pull-samples.ts'

interface Read {
  readonly nodes: NodeStates
  readonly userState: Uint8Array
}

/** The test oracle, which decodes a whole message with the schema-based codec. Returns the DecodeError if it fails. */
function plainly(bytes: Uint8Array): Read | DecodeError {
  const reader = new ByteReader(bytes, 1)
  try {
    const { nodeCount, userStateBytes } = pushPullHeader.read(reader)
    const nodes = Array.from({ length: nodeCount }, () => nodeState.read(reader))
    return { nodes, userState: reader.take(userStateBytes) }
  } catch (error) {
    if (error instanceof DecodeError) return error
    throw error
  }
}

const wholeMessages = fc
  .tuple(
    fc.array(fc.oneof({ weight: 4, arbitrary: formed }, { weight: 1, arbitrary: damaged }), { maxLength: 6 }),
    filled,
  )
  .map(([pieces, userState]) => message(pieces, userState))
// A damaged entry truncates only 2% of the messages, too few to reach the required count of each outcome with every
// seed.
const cutMessages = fc
  .tuple(wholeMessages, fc.nat())
  .map(([bytes, at]) => bytes.slice(0, 1 + (at % (bytes.length - 1))))
const messages = fc.oneof({ weight: 9, arbitrary: wholeMessages }, { weight: 1, arbitrary: cutMessages })
const pieceBytes = fc.constantFrom(1, 7, 64, 100_000)

describe('the entries of a push/pull', () => {
  it('decode to the same values as with the schema codec, or fail with the same reason and offset', async () => {
    const outcomes = { message: 0, truncated: 0, malformed: 0 } as Record<string, number>
    await fc.assert(
      fc.property(messages, pieceBytes, (bytes, size) => {
        const expected = plainly(bytes)
        const result = streamed(bytes, size)
        const outcome = result.kind === 'failed' ? result.drop.reason : result.kind
        outcomes[outcome] = (outcomes[outcome] ?? 0) + 1
        if (expected instanceof DecodeError) {
          expect(outcome).toBe(expected.reason)
          // For a truncated message, only the reason is compared.
          if (outcome !== 'truncated')
            expect(result).toMatchObject({ drop: { offset: expected.offset, detail: expected.message } })
          return
        }
        expect(outcome).toBe('message')
        const { nodes, userState } = (result as { message: PushPull }).message
        expect(nodes.length).toBe(expected.nodes.length)
        expect([...nodes]).toEqual(expected.nodes)
        // The entries can be iterated repeatedly.
        expect([...nodes]).toEqual(expected.nodes)
        expect(userState).toEqual(expected.userState)
      }),
      { numRuns: 1000 },
    )
    for (const count of Object.values(outcomes)) expect(count).toBeGreaterThan(30)
  })
})
