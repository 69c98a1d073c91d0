// Tests the limits and counters of streams on loopback sockets.
import { getEventListeners } from 'node:events'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { BindOptions } from '../src/sockets/bind-options.ts'
import { tcpTransport } from '../src/sockets/dskit-tcp.ts'
import { udpTcpTransport } from '../src/sockets/udp-tcp.ts'
import { MAX_STREAM_QUEUE_BYTES } from '../src/transport.ts'
import { Recorder, receive, text } from './recorder.ts'

const until = (condition: () => void) => vi.waitFor(condition, { timeout: 20_000, interval: 1 })

describe.each([
  ['UDP and TCP', udpTcpTransport],
  ['dskit framing', tcpTransport],
])('a stream of %s', (_title, make) => {
  async function start(options: BindOptions = {}) {
    const transport = make({ bindAddress: '127.0.0.1', bindPort: 0, ...options })
    onTestFinished(() => transport.close())
    const seen = new Recorder()
    return { transport, seen, ...(await transport.listen(seen)) }
  }

  async function pair() {
    const [a, b] = [await start(), await start({ maxInboundConnections: 1 })]
    const open = async (signal?: AbortSignal) => {
      const index = b.seen.streams.length
      const near = receive(await a.transport.dial(b.bound, { timeoutMs: 20_000, signal }))
      await until(() => expect(b.seen.streams.length).toBe(index + 1))
      return { near, far: b.seen.streams[index]! }
    }
    return { a, b, open }
  }

  it('fails once its unsent bytes exceed the limit', async () => {
    const { a, b, open } = await pair()
    const { near } = await open()
    const half = new Uint8Array(MAX_STREAM_QUEUE_BYTES / 2)
    near.stream.write(half)
    near.stream.write(half)
    expect(a.transport.stats().drops).toEqual({})
    near.stream.write(half)
    expect(a.transport.stats().drops).toEqual({ 'queue-full': 1 })
    await until(() => expect(near.events).toEqual(['close with error']))
    expect(a.seen.drops).toMatchObject([{ reason: 'queue-full', peer: b.bound }])
  })

  it.each(['end', 'destroy'] as const)('no longer counts as a connection after %s', async (finish) => {
    const { a, b, open } = await pair()
    const counts = () => [a, b].map(({ transport }) => transport.stats().detail?.open_connections)
    const { signal } = new AbortController()
    for (let round = 0; round < 2; round++) {
      const { near, far } = await open(signal)
      expect(counts()).toEqual([1, 1])
      near.stream[finish]()
      far.stream[finish]()
      await until(() => expect(counts()).toEqual([0, 0]))
    }
    expect(b.seen.drops).toEqual([])
    expect(getEventListeners(signal, 'abort')).toEqual([])
  })

  it('that is kept open is not evicted, and leaves the whole limit to other connections', async () => {
    const { b, open } = await pair()
    const kept = await open()
    kept.far.stream.keepOpen!()
    const other = await open()
    expect(b.seen.drops).toEqual([])
    await open()
    expect(b.seen.drops).toMatchObject([{ reason: 'too-many-connections', peer: other.far.stream.remote }])
    kept.near.stream.write(Buffer.from('alive'))
    await until(() => expect(text(kept.far)).toBe('alive'))
  })

  it('counts its data and its end as activity, and ignores writes after its end', async () => {
    const { a, b, open } = await pair()
    const { near, far } = await open()
    expect([a.transport.activity!(), near.stream.usesTls]).toEqual([1, false])
    const before = b.transport.activity!()
    expect(before).toBeGreaterThan(0)
    near.stream.write(Buffer.from('a'))
    near.stream.end()
    near.stream.write(Buffer.from('b'))
    await until(() => expect(far.events).toEqual(['data a', 'end']))
    expect([b.transport.activity!() - before, near.events]).toEqual([2, []])
  })

  it('cannot be dialled without an IP address and a port', async () => {
    const { transport } = await start()
    for (const to of ['', '127.0.0.1', '127.0.0.1:0'])
      await expect(transport.dial(to, { timeoutMs: 1000 })).rejects.toMatchObject({ code: 'INVALID_ADDRESS' })
  })
})
