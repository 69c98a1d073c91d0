// A push/pull may outlast the stream timeout while its state keeps arriving, but not once it has stalled.
import type { TransportStream } from '@hearsay/transport'
import { encodeStreamMessage } from '@hearsay/wire'
import { expect, it, vi } from 'vitest'
import { entryOf, quiet, stateOf } from './harness.ts'
import { World } from './virtual-world.ts'

const TIMEOUT_MS = 1000
const state = new Uint8Array(300_000)
const message = encodeStreamMessage(stateOf([entryOf(2, 1)], false, state), { compression: 'none' })

/** Opens a push/pull, and returns the peer's end. The member waits for the peer's request or reply. */
async function waitingFor(part: string, localState = new Uint8Array(0)) {
  const world = new World()
  const network = world.network()
  // A confirmed join, or a retry of the seed, would open a second stream.
  const policy = { confirmedJoin: false }
  const member = world.member('a', network, {
    policy,
    compression: 'none',
    tuning: { ...quiet, streamTimeoutMs: TIMEOUT_MS, rejoin: { ...quiet.rejoin, intervalMs: 0 } },
  })
  await world.finish(member.use({ localState: () => localState }).start())
  const peer = network.transport()
  const [onPacket, onClose] = [vi.fn(), vi.fn()]
  const onStream = vi.fn((stream: TransportStream) => stream.receive({ onData() {}, onEnd() {}, onClose }))
  const { advertised } = await world.finish(peer.listen({ onPacket, onStream, onDrop() {} }))
  if (part === 'reply') void member.join([advertised])
  else onStream(await world.finish(peer.dial(member.address, { timeoutMs: 100 })))
  await world.until(() => onStream.mock.calls.length > 0)
  return { world, member, stream: onStream.mock.lastCall![0], onPacket, onClose }
}

it.each([
  ['request', 'merged', 30_000],
  ['request', 'dropped', 10_000],
  ['reply', 'merged', 20_000],
  ['reply', 'dropped', 10_000],
])('a slow %s is %s at %i bytes every 240 ms', async (part, result, chunkBytes) => {
  const { world, member, stream, onPacket, onClose } = await waitingFor(part)
  for (let offset = 0; offset < message.length && onClose.mock.calls.length === 0; offset += chunkBytes) {
    await world.pass(240)
    stream.write(message.subarray(offset, offset + chunkBytes))
  }
  const hasReportedProgress = onPacket.mock.calls.length > 0
  await world.pass(10)
  expect(member.member('n2') ? 'merged' : 'dropped').toBe(result)
  expect(hasReportedProgress).toBe(part === 'reply' && result === 'merged')
})

it.each([
  ['a large request gets time to arrive', 'reply', 0, 4 * TIMEOUT_MS],
  ['a large request gets no extra time once the reply has begun', 'reply', 1, TIMEOUT_MS],
  ['a large reply gets time to arrive', 'request', message.length, 4 * TIMEOUT_MS],
])('%s', async (_, part, sentBytes, closesAtMs) => {
  const { world, stream, onClose } = await waitingFor(part, state)
  if (sentBytes > 0) stream.write(message.subarray(0, sentBytes))
  await world.until(() => onClose.mock.calls.length > 0)
  expect(world.now).toBeCloseTo(closesAtMs, -2)
})
