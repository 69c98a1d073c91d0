// The repairs of anti-entropy, and the receipts that a handover requires for them.
import { expect, it } from 'vitest'
import { decodeStoreMessage, MAX_PAIR_BYTES, type PairsMessage } from '../src/direct/messages.ts'
import { Repairs } from '../src/direct/repairs.ts'
import type { Entry } from '../src/replica/entry.ts'
import { Counters } from '../src/telemetry/metrics.ts'

/** Starts a repair of the member `peer` that completes its store. A value of 100 000 bytes fills a message. */
function start(sizes: readonly number[], needsReceipts: boolean) {
  const clock = { ms: 0 }
  const events: string[] = []
  const sent: { readonly receipt: number; readonly end: (isAcknowledged: boolean) => void }[] = []
  const repairs = new Repairs({
    system: { now: () => clock.ms },
    counters: new Counters(),
    receiptOffset: 0,
    post: (_, payload, end) => sent.push({ receipt: (decodeStoreMessage(payload) as PairsMessage).receipt, end }),
    onComplete: () => events.push('complete'),
    onMissed: () => events.push('missed'),
    onFailed: () => events.push('failed'),
    onLateFailure: () => events.push('late failure'),
    onOversized: () => events.push('oversized'),
  })
  if (needsReceipts) repairs.requireReceipts()
  const entries = sizes.map((size) => ({ pair: new Uint8Array(size) }) as Entry)
  repairs.add('peer', entries)
  repairs.complete('peer')
  const merge = (index: number, refused: number[] = []) =>
    repairs.receiptArrived('peer', { kind: 'receipt', receipt: sent[index]!.receipt, refused })
  return { repairs, clock, events, sent, merge }
}

it('a repair sends one message at a time, and is complete when the last is acknowledged', () => {
  const { sent, events } = start([100_000, 100_000], false)
  expect(sent).toHaveLength(1)
  sent[0]!.end(true)
  expect([sent.length, events]).toEqual([2, []])
  sent[1]!.end(true)
  expect(events).toEqual(['complete'])
})

it('a repair that requires receipts waits for them, and reports a rejected value', () => {
  const { sent, events, merge } = start([1], true)
  sent[0]!.end(true)
  expect(events).toEqual([])
  merge(0, [0])
  expect(events).toEqual(['missed', 'complete'])
})

it('a repair from before receipts were required does not complete the store', () => {
  const { repairs, sent, events } = start([1], false)
  repairs.requireReceipts()
  sent[0]!.end(true)
  expect([repairs.has('peer'), events]).toEqual([false, []])
})

it('a repair fails if no receipt arrives within 2 s of the acknowledgement', () => {
  const { repairs, clock, sent, events } = start([1], true)
  const expireAt = (ms: number) => {
    clock.ms = ms
    repairs.expire('peer')
    return [...events]
  }
  expect(expireAt(5000)).toEqual([])
  sent[0]!.end(true)
  expect([expireAt(6999), expireAt(7000)]).toEqual([[], ['failed']])
})

it('a repair fails with its current message, but not with one that has already been merged', () => {
  const { repairs, sent, events, merge } = start([100_000, 100_000], true)
  merge(0)
  sent[0]!.end(false)
  sent[1]!.end(false)
  expect([repairs.has('peer'), events]).toEqual([false, ['late failure', 'failed']])
})

it('a repair skips and reports a value that is too large for a connection', () => {
  const { sent, events } = start([MAX_PAIR_BYTES + 1, 1], false)
  expect([sent.length, events]).toEqual([1, ['oversized']])
})
