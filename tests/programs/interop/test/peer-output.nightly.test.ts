// Goal: a test process that is slow to read a Go peer's events does not slow the peer down. Otherwise memberlist's
// queue of 1,024 messages overflows, and other tests blame hearsay for the warning.

import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it } from 'vitest'
import { MemberlistPeer } from '../src/memberlist-peer.ts'

const BROADCASTS = 3000

it('a Go peer drops no message while the test process is blocked', async () => {
  await using sender = await MemberlistPeer.start({ name: 'sender', udpBufferSizeBytes: 1000 })
  await using receiver = await MemberlistPeer.start({ name: 'receiver' })
  await sender.join(receiver.address)
  await sender.broadcastMany(BROADCASTS)
  // About 200 messages arrive in each gossip round of 200 ms.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3000)
  await waitFor('the receiver has all broadcasts', () => new Set(receiver.messages()).size === BROADCASTS)
  expect(receiver.complaints()).toEqual([])
})
