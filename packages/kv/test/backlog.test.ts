// A backlog of thousands of changes does not delay a new one, and every change is eventually sent.
import { describe, expect, it } from 'vitest'
import { KvStore } from '../src/store/kv-store.ts'
import type { QueuedBroadcast } from '../src/types/delegate.ts'
import { register } from '../src/values/register.ts'

/** Creates a store with a gossip queue that the test drains manually. */
function loaded() {
  const store = new KvStore({ maxGossipedBytes: 2000 })
  const queue: QueuedBroadcast[] = []
  store.delegate().attach({ broadcast: (item) => queue.push(item), memberCount: () => 3 })
  const put = (key: string, value: number) => store.update(key, register, (old) => old.set(value))
  /** Sends `count` queued changes, and returns their keys. */
  const send = (count: number): string[] =>
    queue.splice(0, count).map((item) => {
      item.onFinished('transmitted')
      return item.key
    })
  return { store, queue, put, send }
}

describe('changes that overflow the gossip queue', () => {
  it('wait in the backlog, and are sent newest first', async () => {
    const { store, queue, put, send } = loaded()
    for (let at = 0; at < 1000; at++) await put(`old ${at}`, at)
    expect(queue.length).toBeLessThan(60)
    expect(store.metrics().messagesInBroadcastQueue.local).toBe(1000)
    for (let at = 0; at < 5; at++) await put(`new ${at}`, at)
    const sent = send(queue.length + 10)
    sent.push(...send(10))
    expect(sent.filter((key) => key.startsWith('new'))).toHaveLength(5)
  })

  it('are all sent, including the oldest, while new changes keep arriving', async () => {
    const { store, put, send } = loaded()
    for (let at = 0; at < 300; at++) await put(`old ${at}`, at)
    const sent = new Set<string>()
    for (let at = 0; at < 3000; at++) {
      await put(`new ${at}`, at)
      for (const key of send(1)) sent.add(key)
    }
    expect([...sent].filter((key) => key.startsWith('old'))).toHaveLength(300)
    while (store.metrics().messagesInBroadcastQueue.local > 0) for (const key of send(100)) sent.add(key)
    expect(sent.size).toBe(3300)
    expect(await store.flushed()).toBe(true)
  })

  it('are superseded by newer changes to the same key', async () => {
    const { store, put, send } = loaded()
    for (let at = 0; at < 100; at++) await put(`old ${at}`, at)
    for (let at = 0; at < 5000; at++) await put('again', at)
    expect(store.metrics().messagesInBroadcastQueue.local).toBe(101)
    const sent: string[] = []
    while (store.metrics().messagesInBroadcastQueue.local > 0) sent.push(...send(10))
    expect(sent.filter((key) => key === 'again')).toHaveLength(1)
  })

  it('are discarded when gossip stops', async () => {
    const { store, queue, put } = loaded()
    for (let at = 0; at < 100; at++) await put(`old ${at}`, at)
    for (const item of queue.splice(0)) item.onFinished('stopped')
    expect(await store.flushed()).toBe(true)
    expect(queue).toEqual([])
  })
})
