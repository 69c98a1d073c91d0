// A link's timeouts detect a stalled member, and do not blame a live one for the time that a batch has been queued.
import { expect, it } from 'vitest'
import { AckTimeout, MAX_ACK_TIMEOUT_MS, MIN_ACK_TIMEOUT_MS } from '../src/connections/ack-timeout.ts'
import { MAX_IN_FLIGHT_BYTES, PeerLink, type Pending } from '../src/connections/peer-link.ts'

/** Returns a link that was given the batches 1 and 2 at time 0. */
function setUp(sizeBytes: number, relayHops = 0) {
  const sent: Pending[] = []
  const overdue: number[] = []
  const link = new PeerLink('peer', new AckTimeout(), (pending) => sent.push(pending))
  const payload = new Uint8Array(sizeBytes)
  for (const receipt of [1, 2]) link.send({ payload, receipt, relayHops, onOverdue: () => overdue.push(receipt) }, 0)
  return { link, sent, overdue, expire: (now: number) => link.expire(now, now) }
}

it('a batch is lost 15 seconds after it left the queue', () => {
  const { link, expire } = setUp(MAX_IN_FLIGHT_BYTES)
  link.receiptArrived({ kind: 'receipt', receipt: 1, refused: [] }, 1000)
  expect([expire(15_999), link.deadline, expire(16_000)]).toEqual(['overdue', 16_000, 'lost'])
})

it.each(['acknowledgement', 'receipt'])('the %s of a batch restarts the timeout of the next', (answer) => {
  const { link, sent } = setUp(0)
  if (answer === 'receipt') link.receiptArrived({ kind: 'receipt', receipt: 1, refused: [] }, 50)
  else link.acknowledged(sent[0]!, 50)
  expect(link.deadline).toBe(50 + MIN_ACK_TIMEOUT_MS)
})

it('a stall makes sent and queued batches overdue once, and ends with an acknowledgement', () => {
  const { link, sent, overdue, expire } = setUp(MAX_IN_FLIGHT_BYTES)
  expect([expire(MAX_ACK_TIMEOUT_MS - 1), link.isHealthy]).toEqual([undefined, true])
  expect([expire(MAX_ACK_TIMEOUT_MS), link.isHealthy, overdue]).toEqual(['overdue', false, [1, 2]])
  link.acknowledged(sent[0]!, 3000)
  expect(link.isHealthy).toBe(true)
  link.fail('down')
  expect(overdue).toEqual([1, 2])
})

it('a relay gets one more timeout for each hop, and stays healthy if only its receipt is late', () => {
  const { link, sent, overdue, expire } = setUp(0, 2)
  for (const pending of sent) link.acknowledged(pending, 10)
  expect(link.deadline).toBe(3 * MIN_ACK_TIMEOUT_MS)
  expire(link.deadline)
  expect([link.canRelay, link.isHealthy, overdue]).toEqual([false, true, [1, 2]])
})
