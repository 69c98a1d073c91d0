// Tests what a comparison of a large value sends when a member does not answer, or restarts in the middle.
import { expect, it } from 'vitest'
import { asUnixMs } from '../src/contract/system.ts'
import { decodeStoreMessage, type ValueBucketsMessage } from '../src/direct/messages.ts'
import { ValueComparisons } from '../src/direct/value-comparisons.ts'
import { decodePair } from '../src/replica/codec.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { VirtualSystem } from './virtual-system.ts'

const SIZE = 600
let edit = lastWriterMap.empty()
for (let at = 0; at < SIZE; at++) edit = edit.set(`entry ${at}`, at)
const { state } = lastWriterMap.merge(lastWriterMap.empty(), edit, asUnixMs(1.7e12), 'me')
const wanted = { key: 'k', type: lastWriterMap, state, deleted: false, deletedAt: undefined }

function setUp() {
  const system = new VirtualSystem()
  const member = {
    connection: 1,
    requests: [] as ValueBucketsMessage[],
    pairs: [] as { readonly size: number; accept(): void }[],
    outcomes: [] as (boolean | undefined)[],
  }
  const comparisons = new ValueComparisons({
    system,
    sliceMs: 4,
    firstId: 0,
    confirmableValue: () => undefined,
    idle: async () => {},
    connectionId: () => member.connection,
    post: (_, payload) => member.requests.push(decodeStoreMessage(payload) as ValueBucketsMessage),
    confirm(name, _, payload, onSettled) {
      member.pairs.push({
        size: lastWriterMap.decode(decodePair(payload)!.value).size,
        accept: () => onSettled(name, true),
      })
      return true
    },
  })
  const request = async () => {
    comparisons.request(['b'], wanted, (_, outcome) => member.outcomes.push(outcome))
    await system.advance(10)
  }
  return { system, member, comparisons, request }
}

it('sends the whole value to a member that does not answer, and asks it again only on a new connection', async () => {
  const { system, member, request } = setUp()
  await request()
  expect(member.pairs).toEqual([])
  await system.advance(1000)
  await request()
  expect([member.requests.length, member.pairs.map(({ size }) => size)]).toEqual([1, [SIZE, SIZE]])
  member.connection++
  await request()
  expect([member.requests.length, member.pairs.length]).toEqual([2, 2])
})

it.each([
  ['on the connection of the answer', 1, true],
  ['on another connection', 2, undefined],
])(
  'takes a receipt for the differing entries as proof only from the same process: %s',
  async (_, connection, outcome) => {
    const { member, comparisons, request } = setUp()
    await request()
    const { id, digests } = member.requests[0]!
    const positions = new Set([digests.findIndex((digest) => digest !== 0)])
    comparisons.answered('b', { kind: 'value-differences', id, positions })
    expect(member.pairs[0]!.size).toBeLessThan(SIZE / 10)
    member.connection = connection
    member.pairs[0]!.accept()
    expect(member.outcomes).toEqual([outcome])
  },
)
