// Tests what a comparison of a large value sends when a member does not answer, or restarts in the middle.
import { expect, it } from 'vitest'
import { asUnixMs } from '../src/contract/system.ts'
import { decodeStoreMessage, type ValueBucketsMessage, type ValueDifferencesMessage } from '../src/direct/messages.ts'
import { MAX_WAITING_COMPARISONS, ValueComparisons } from '../src/direct/value-comparisons.ts'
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
    answers: [] as ValueDifferencesMessage[],
    pairs: [] as { readonly size: number; accept(): void }[],
    outcomes: [] as (boolean | undefined)[],
  }
  const comparisons = new ValueComparisons({
    system,
    sliceMs: 4,
    firstId: 0,
    confirmableValue: () => wanted,
    idle: async () => {},
    connectionId: () => member.connection,
    post(_, payload) {
      const message = decodeStoreMessage(payload)
      if (message?.kind === 'value-buckets') member.requests.push(message)
      if (message?.kind === 'value-differences') member.answers.push(message)
    },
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

it('sends the whole value if an answer is lost, and still compares the next one', async () => {
  const { system, member, request } = setUp()
  await request()
  expect(member.pairs).toEqual([])
  await system.advance(1000)
  await request()
  expect([member.requests.length, member.pairs.map(({ size }) => size)]).toEqual([2, [SIZE]])
})

it('sends the whole value at once, and only once, to a member that states that it cannot compare', async () => {
  const { system, member, comparisons, request } = setUp()
  await request()
  comparisons.declined('another')
  expect(member.pairs).toEqual([])
  comparisons.declined('b')
  expect(member.pairs.map(({ size }) => size)).toEqual([SIZE])
  await system.advance(1000)
  expect(member.pairs).toHaveLength(1)
})

it('answers every request of a burst, and reports all buckets for those beyond the limit', async () => {
  const { system, member, comparisons, request } = setUp()
  await request()
  const asked = member.requests[0]!
  for (let id = 0; id < MAX_WAITING_COMPARISONS + 3; id++) comparisons.asked('b', { ...asked, id })
  await system.advance(10)
  const all = asked.digests.filter((digest) => digest !== 0).length
  expect(member.answers.toSorted((a, b) => a.id - b.id).map(({ positions }) => positions.size)).toEqual([
    ...Array(MAX_WAITING_COMPARISONS).fill(0),
    ...Array(3).fill(all),
  ])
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
