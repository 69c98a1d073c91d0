// A burst of changes is replicated by full-state exchanges, since gossip would take minutes.
import { describe, expect, it } from 'vitest'
import { FullStateFallback } from '../src/gossip/full-state-fallback.ts'
import { KvStore } from '../src/store/kv-store.ts'
import { register } from '../src/values/register.ts'
import { VirtualSystem } from './virtual-system.ts'

/** Creates a store whose gossip queue is never drained. */
function world(others: number) {
  const system = new VirtualSystem()
  const store = new KvStore({ system, maxGossipedBytes: 1400 })
  const exchanges: string[] = []
  store.delegate().attach({
    broadcast: () => {},
    memberCount: () => others + 1,
    memberNames: () => Array.from({ length: others }, (_, i) => `m${i}`),
    exchangeWith: (member) => exchanges.push(member),
  })
  const write = async (count: number) => {
    for (let i = 0; i < count; i++) await store.update(`k${i}`, register, (state) => state.set(i))
  }
  return { system, write, exchanges }
}

describe('a burst of changes', () => {
  it('makes the store exchange states with all members of a small cluster, once', async () => {
    const { system, write, exchanges } = world(3)
    await write(500)
    expect(exchanges).toEqual([])
    await system.advance(1000)
    expect(exchanges.sort()).toEqual(['m0', 'm1', 'm2'])
    await system.advance(60_000)
    expect(exchanges).toHaveLength(3)
  })

  it('causes full-state exchanges with only eight members of a larger cluster', async () => {
    const { system, write, exchanges } = world(100)
    await write(500)
    await system.advance(2000)
    expect(new Set(exchanges).size).toBe(8)
  })

  it('is left to gossip if it has only a few changes', async () => {
    const { system, write, exchanges } = world(3)
    await write(20)
    await system.advance(60_000)
    expect(exchanges).toEqual([])
  })

  it('causes no full-state exchange if all changes are to one value', async () => {
    const { system, write, exchanges } = world(3)
    for (let round = 0; round < 100; round++) await write(10)
    await system.advance(60_000)
    expect(exchanges).toEqual([])
  })

  it('causes no exchange if it is a small fraction of the state, and a large exchange is followed by a pause', async () => {
    const system = new VirtualSystem()
    const exchanges: number[] = []
    const host = {
      broadcast: () => {},
      memberCount: () => 2,
      memberNames: () => ['m'],
      exchangeWith: () => exchanges.push(system.now()),
    }
    const sent = {
      host,
      lateBytes: 0,
      sentState: () => {
        sent.lateBytes = 0
      },
    }
    const bursts = new FullStateFallback({ system, stateBytes: () => 8 * 1024 * 1024, sent })
    const write = (sizeBytes: number) => {
      sent.lateBytes += sizeBytes
      bursts.changeWaits()
    }
    write(200_000)
    await system.advance(1000)
    expect(exchanges).toEqual([])
    write(300_000)
    await system.advance(500)
    write(500_000)
    await system.advance(20_000)
    expect(exchanges).toEqual([1500, 17_500])
  })
})
