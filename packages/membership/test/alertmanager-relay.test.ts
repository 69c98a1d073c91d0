// Tests which messages the relay forwards. tests/interop runs it against real Alertmanagers.
import { expect, it } from 'vitest'
import { alertmanagerRelay, MAX_FORWARDED_HASHES } from '../src/alertmanager-relay.ts'
import { delegateHost } from '../src/delegates.ts'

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
