// Event streams release their resources, both when they end and when they become unreachable.
import { getEventListeners } from 'node:events'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { memoryNetwork } from '@hearsay/transport'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { createNode, type HearsayNode } from '../src/index.ts'
import { soon } from './nodes.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

interface Options {
  readonly signal?: AbortSignal
}
type Make = (options?: Options) => AsyncIterableIterator<unknown>

let node: HearsayNode
beforeAll(async () => {
  node = await createNode({ name: 'one', transport: memoryNetwork(), logger: false })
})
afterAll(() => node.close())

const streams: [string, Make][] = [
  ['messages()', (options) => node.messages(options)],
  ['events()', (options) => node.events(options)],
  ['watchPublished()', (options) => node.watchPublished('state', options)],
  ['ring.changes()', (options) => node.ring('ring').changes({ ...options, initial: false })],
  ['partitionRing.changes()', (options) => node.partitionRing('partitions').changes({ ...options, initial: false })],
  ['kv.watch()', (options) => node.kv.watch('key', options)],
]

/** While a stream is open, its signal has a listener. */
const isListening = (signal: AbortSignal): boolean => getEventListeners(signal, 'abort').length > 0

describe.each(streams)('%s', (name, make) => {
  it('removes its listeners when it ends', async () => {
    // Node.js retains memory in a signal for each `AbortSignal.any` derived from it, and this signal lives as long as
    // the node.
    const any = vi.spyOn(AbortSignal, 'any')
    const { signal } = new AbortController()
    const watcherCount = node.kv.metrics().watchers
    for (let call = 0; call < 10; call++) {
      await make({ signal }).return?.()
      const read = make({ signal })
      const waiting = read.next()
      await read.return?.()
      await waiting
      make({ signal: AbortSignal.abort() })
    }
    expect(isListening(signal)).toBe(false)
    expect(node.kv.metrics().watchers).toBe(watcherCount)
    expect(any).not.toHaveBeenCalled()
    any.mockRestore()
  })

  it('ends when it is garbage-collected', async () => {
    const { signal } = new AbortController()
    for (let call = 0; call < 10; call++) make({ signal })
    expect(isListening(signal)).toBe(true)
    await soon(() => {
      collectGarbage()
      expect(isListening(signal)).toBe(false)
    })
  })

  it('survives garbage collection while a read is pending', async () => {
    const { signal } = new AbortController()
    let hasEnded = false
    // The stream is referenced only inside this function.
    await (async () => {
      const stream = make({ signal })
      // `watchPublished` first yields the current state.
      if (name === 'watchPublished()') await stream.next()
      void stream.next().then(() => {
        hasEnded = true
      })
    })()
    for (let round = 0; round < 5; round++) {
      collectGarbage()
      await new Promise((resolve) => setTimeout(resolve, 5))
    }
    expect(hasEnded).toBe(false)
    expect(isListening(signal)).toBe(true)
  })
})
