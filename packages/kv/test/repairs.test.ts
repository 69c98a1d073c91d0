// The repairs of anti-entropy.
import { expect, it } from 'vitest'
import { Repairs } from '../src/anti-entropy/repairs.ts'
import { MAX_PAIR_BYTES } from '../src/connections/messages.ts'
import type { Entry } from '../src/replica/entry.ts'
import { Counters } from '../src/telemetry/metrics.ts'

/** Starts a repair of the member `peer`. A value of 100 000 bytes fills a message. */
function start(sizes: readonly number[]) {
  const events: string[] = []
  const sent: { resolve(): void; reject(cause: Error): void }[] = []
  const repairs = new Repairs({
    counters: new Counters(),
    send: () => new Promise((resolve, reject) => void sent.push({ resolve, reject })),
    onFailed: () => events.push('failed'),
    onOversized: () => events.push('oversized'),
  })
  repairs.add(
    'peer',
    sizes.map((size) => ({ pair: new Uint8Array(size) }) as Entry),
  )
  return { events, sent }
}

const turn = () => new Promise(setImmediate)

it('a repair sends one message at a time, and drops the rest when one is lost', async () => {
  const { sent, events } = start([100_000, 100_000, 100_000])
  expect(sent).toHaveLength(1)
  sent[0]!.resolve()
  await turn()
  expect([sent.length, events]).toEqual([2, []])
  sent[1]!.reject(new Error('lost'))
  await turn()
  expect([sent.length, events]).toEqual([2, ['failed']])
})

it('a repair skips and reports a value that is too large for a connection', () => {
  const { sent, events } = start([MAX_PAIR_BYTES + 1, 1])
  expect([sent.length, events]).toEqual([1, ['oversized']])
})
