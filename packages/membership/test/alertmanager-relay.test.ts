// Tests which messages and states the relays forward. tests/programs/interop runs them against real Alertmanagers.
import { setImmediate as settle } from 'node:timers/promises'
import { expect, it, vi } from 'vitest'
import {
  alertmanagerRelay,
  alertmanagerStateRelay,
  MAX_FORWARDED_HASHES,
  MAX_FORWARDED_PARTS,
  MAX_FORWARDED_STATE_BYTES,
  MAX_FORWARDED_STATES,
} from '../src/api/alertmanager-relay.ts'
import { delegateHost } from '../src/io/delegates.ts'

function relay() {
  const forwarded: Uint8Array[] = []
  const delegate = alertmanagerRelay()
  const host = delegateHost(
    () => undefined,
    () => {},
  )
  delegate.attach?.({ ...host, broadcast: ({ payload }) => forwarded.push(payload) })
  const receive = (payload: Uint8Array) => delegate.onMessage?.(payload, { from: '127.0.0.1:1', channel: 'packet' })
  return { forwarded, receive }
}

const message = (id: number, sizeBytes = 3): Uint8Array => {
  const bytes = new Uint8Array(sizeBytes)
  bytes.set([0x0a, id >> 8, id & 0xff])
  return bytes
}

it('the Alertmanager relay forwards a copy of each message of up to 700 bytes once, and no other payloads', () => {
  const { forwarded, receive } = relay()
  const borrowed = message(1, 700)
  for (const payload of [borrowed, message(1, 700), message(2, 701), Uint8Array.of(1, 2), new Uint8Array()])
    receive(payload)
  borrowed.fill(0)
  expect(forwarded).toEqual([message(1, 700)])
})

it('the Alertmanager relay remembers only a bounded number of the latest messages', () => {
  const { forwarded, receive } = relay()
  for (let id = 0; id <= MAX_FORWARDED_HASHES; id++) receive(message(id))
  forwarded.length = 0
  for (const id of [1, MAX_FORWARDED_HASHES, 0]) receive(message(id))
  expect(forwarded).toEqual([message(0)])
})

function stateRelay(names = ['A', 'B', '~hearsay-1']) {
  const sent: [string, Uint8Array][] = []
  const clock = { now: () => 0 }
  const memberlist = {
    resumedAtMs: Number.NEGATIVE_INFINITY,
    ping: vi.fn(async () => 1),
    send: async (to: unknown, payload: Uint8Array) => void sent.push([String(to), payload]),
  }
  const delegate = alertmanagerStateRelay(memberlist, clock)
  const host = delegateHost(
    () => undefined,
    () => {},
  )
  delegate.attach?.({ ...host, memberNames: () => names })
  const receive = (state: Uint8Array, member?: string) => {
    delegate.mergeRemoteState?.(state, false, { from: '127.0.0.1:1', channel: 'stream', member })
    // The buffer is borrowed.
    state.fill(0)
    return settle()
  }
  return { sent, clock, memberlist, receive }
}

const varint = (value: number): number[] => (value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >> 7)])
const stateOf = (...parts: Uint8Array[]): Uint8Array =>
  Buffer.concat(parts.flatMap((part) => [Uint8Array.of(0x0a, ...varint(part.length)), part]))

it('the state relay sends a copy of each part to the Alertmanagers other than the sender', async () => {
  const { sent, receive } = stateRelay()
  const parts = [message(1), message(2, 20_000)]
  await receive(stateOf(...parts), 'A')
  expect(sent).toEqual(parts.map((part) => ['B', part]))
})

it('the state relay forwards a state of the maximum size', async () => {
  const { sent, receive } = stateRelay()
  await receive(stateOf(message(1, MAX_FORWARDED_STATE_BYTES - 5)))
  expect(sent.map(([name]) => name)).toEqual(['A', 'B'])
})

it.each([
  ['another field', Uint8Array.of(0x12, 1, 0x0a)],
  ['a truncated length', Uint8Array.of(0x0a, 0x80)],
  ['an overlong length', Uint8Array.of(0x0a, 0x81, 0x80, 0x80, 0x80, 0, 0x0a)],
  ['a truncated part', stateOf(message(1), message(2)).subarray(0, -1)],
  ['a part without a key', stateOf(new Uint8Array(), message(1))],
  ['too many parts', stateOf(...Array.from({ length: MAX_FORWARDED_PARTS + 1 }, () => message(1)))],
  ['too many bytes', stateOf(message(1, MAX_FORWARDED_STATE_BYTES - 4))],
])('the state relay ignores a state with %s', async (_, state) => {
  const { sent, receive } = stateRelay()
  await receive(state)
  expect(sent.length).toBe(0)
})

it('the state relay skips a member that does not acknowledge a ping, and does not retry', async () => {
  const { sent, memberlist, receive } = stateRelay(['A'])
  memberlist.ping.mockRejectedValueOnce(new Error('no answer'))
  for (const id of [1, 2]) await receive(stateOf(message(id)))
  expect(sent).toEqual([['A', message(2)]])
})

it('the state relay drops a state that is delayed, or arrives soon after a pause', async () => {
  const { sent, clock, memberlist, receive } = stateRelay(['A'])
  const delayed = receive(stateOf(message(1)))
  clock.now = () => 60_000
  await delayed
  // A socket may be read before the pause is detected.
  const buffered = receive(stateOf(message(2)))
  memberlist.resumedAtMs = 60_001
  await buffered
  clock.now = () => 65_000
  await receive(stateOf(message(3)))
  clock.now = () => 75_000
  await receive(stateOf(message(4)))
  expect(sent).toEqual([['A', message(4)]])
})

it('the state relay limits the states in flight, and continues when they have been sent', async () => {
  const { sent, receive } = stateRelay()
  await Promise.all(Array.from({ length: MAX_FORWARDED_STATES }, () => receive(stateOf(message(1)))))
  expect(sent).toHaveLength(MAX_FORWARDED_STATES)
  await receive(stateOf(message(2)))
  expect(sent).toHaveLength(MAX_FORWARDED_STATES + 2)
})

it.each([
  ['has been queued for 9 s', false, 9000, Number.NEGATIVE_INFINITY],
  ['has been queued for 11 s', true, 11_000, Number.NEGATIVE_INFINITY],
  ['was read at the end of a pause', true, 0, 0],
  ['arrived a second after a pause', false, 0, -1000],
])('an Alertmanager message that %s is withdrawn from gossip: %s', (_, isObsolete, queuedMs, resumedAtMs) => {
  const [broadcast, now] = [vi.fn(), vi.fn(() => 0)]
  const delegate = alertmanagerRelay({ resumedAtMs }, { now })
  delegate.attach?.({ ...delegateHost(vi.fn(), vi.fn()), broadcast })
  delegate.onMessage?.(message(1), { from: '127.0.0.1:1', channel: 'packet' })
  now.mockReturnValue(queuedMs)
  expect(broadcast.mock.lastCall![0].isObsolete()).toBe(isObsolete)
})
