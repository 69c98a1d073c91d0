import { describe, expect, it } from 'vitest'
import type { PairChannel } from '../src/replica/inputs-effects.ts'
import { PairQueue } from '../src/store/pair-queue.ts'
import { asUnixMs } from '../src/types/system.ts'

const item = (key: string, tag: number, channel: PairChannel = 'broadcast', sizeBytes = 1) => ({
  channel,
  member: undefined,
  pair: {
    key,
    value: new Uint8Array(sizeBytes).fill(tag),
    codecId: 'c',
    deleted: false,
    updateTimeMs: asUnixMs(0),
  },
})

function drain(queue: PairQueue): string[] {
  const taken: string[] = []
  for (let next = queue.take(); next !== undefined; next = queue.take()) {
    taken.push(next.pair.key + next.pair.value[0])
    queue.release(next)
  }
  return taken
}

describe('the queue of received pairs', () => {
  it('is FIFO within a key, and round-robin across keys', () => {
    const queue = new PairQueue()
    for (const [key, tag] of [
      ['a', 1],
      ['a', 2],
      ['a', 3],
      ['b', 1],
      ['b', 2],
      ['c', 1],
    ] as const)
      expect(queue.push(item(key, tag))).toBe(true)
    expect(queue.size).toBe(6)
    expect(drain(queue)).toEqual(['a1', 'b1', 'c1', 'a2', 'b2', 'a3'])
    expect([queue.size, queue.bytes]).toEqual([0, 0])
  })

  it('limits the broadcasts per key, but not the pairs from full states', () => {
    const queue = new PairQueue(2)
    expect([1, 2, 3].map((tag) => queue.push(item('a', tag)))).toEqual([true, true, false])
    expect(queue.push(item('b', 1))).toBe(true)
    expect(queue.push(item('a', 4, 'full-state'))).toBe(true)
    expect(drain(queue)).toEqual(['a1', 'b1', 'a2', 'a4'])
  })

  it('does not dequeue further pairs of a key while one is being merged incrementally', () => {
    const queue = new PairQueue(3)
    for (const [key, tag] of [
      ['a', 1],
      ['b', 1],
      ['a', 2],
      ['c', 1],
    ] as const)
      queue.push(item(key, tag))
    const before = [queue.size, queue.bytes]
    const held = [queue.take()!, queue.take()!] as const
    for (const item of held) queue.hold(item)
    expect([queue.size, queue.bytes]).toEqual(before)
    expect([3, 4, 5].map((tag) => queue.push(item('a', tag)))).toEqual([true, true, false])
    expect(drain(queue)).toEqual(['c1'])
    expect(queue.size).toBe(5)
    queue.push(item('d', 1))
    for (const item of held) queue.release(item)
    expect(drain(queue)).toEqual(['d1', 'a2', 'a3', 'a4'])
    expect([queue.size, queue.bytes]).toEqual([0, 0])
  })

  it('takes constant time per pair, however many pairs of the key are queued', () => {
    const queue = new PairQueue()
    const same = item('a', 1, 'full-state')
    const count = 400_000
    for (let at = 0; at < count; at++) queue.push(same)
    // With Array.shift this would take minutes.
    for (let next = queue.take(); next; next = queue.take()) queue.release(next)
    expect([queue.size, queue.bytes]).toEqual([0, 0])
  })

  it('takes constant time per key, however many keys are queued', () => {
    const queue = new PairQueue()
    const count = 100_000
    for (let at = 0; at < count; at++) queue.push(item(`k${at}`, 1, 'full-state'))
    for (let next = queue.take(); next; next = queue.take()) queue.release(next)
    expect([queue.size, queue.bytes]).toEqual([0, 0])
  })

  it('limits the total bytes across all keys', () => {
    const queue = new PairQueue(1024, 1000)
    expect(queue.push(item('a', 1, 'full-state', 700))).toBe(true)
    expect(queue.push(item('b', 1, 'full-state', 700))).toBe(false)
    expect(queue.push(item('c', 1, 'broadcast', 100))).toBe(true)
    queue.release(queue.take()!)
    expect(queue.push(item('b', 1, 'full-state', 700))).toBe(true)
    queue.clear()
    expect([queue.size, queue.bytes]).toEqual([0, 0])
  })
})
