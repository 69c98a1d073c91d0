// The record of a departed member stays for a long time, so it must not retain buffers.
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { MAX_DORMANT_PEERS, Peers } from '../src/sessions/peers.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

function usedBytes(): number {
  // The second collection waits until the buffers that the first one found have been freed.
  collectGarbage()
  collectGarbage()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}

it.each([false, true])('a dormant peer retains less than 2 KB (with a pending gap: %s)', (hasGap) => {
  const peers = new Peers<never>()
  const placement = { traffic: 'request', isLate: false, isStale: false, isAlone: false, isShared: false } as const
  const body = new Uint8Array(1000)
  const before = usedBytes()
  for (let at = 0; at < MAX_DORMANT_PEERS; at++) {
    const peer = peers.get(`member-${at}`)
    const { session } = peer
    for (let id = 1; id <= 10; id++) {
      session.add({ kind: 'request', id, name: 'echo', format: 0, body }, undefined, placement)
      session.acknowledged(session.nextBatch(id, false)!.sequence)
      session.asked.delete(id)
      session.answering.add(id, true)
      session.answering.delete(id)
    }
    if (hasGap) session.addGap(at)
    peers.settle(peer)
  }
  expect((usedBytes() - before) / MAX_DORMANT_PEERS).toBeLessThan(2000)
  expect(peers.get('member-0').session.hasPendingData).toBe(hasGap)
})
