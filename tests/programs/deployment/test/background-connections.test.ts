// Goal: hearsay's own connections create no spans, while those of the application still do.
// Method: OpenTelemetry's instrumentation of node:net, members on loopback, and a released loopback port as a seed that
// is down.
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { type AddressInfo, connect, createServer } from 'node:net'
import { createNode, type NodeOptions } from '@hearsay/node'
import { consulRingStore, etcdRingStore } from '@hearsay/ring-stores'
import { startTracing, stopTracing } from '@hearsay/test-kit/tracing.ts'
import { trace } from '@opentelemetry/api'
import { NetInstrumentation } from '@opentelemetry/instrumentation-net'
import { afterAll, beforeEach, expect, it, onTestFinished } from 'vitest'

const exporter = startTracing()
const instrumentation = new NetInstrumentation()
// The instrumentation patches the module when it is required.
createRequire(import.meta.url)('node:net')

beforeEach(() => exporter.reset())
afterAll(() => {
  instrumentation.disable()
  stopTracing()
})

const spanNames = (): string[] =>
  exporter
    .getFinishedSpans()
    .map(({ name }) => name)
    .sort()

function inSpan<T>(name: string, run: () => Promise<T>): Promise<T> {
  return trace.getTracer('test').startActiveSpan(name, (span) => run().finally(() => span.end()))
}

async function releasedPort(): Promise<number> {
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  await new Promise((resolve) => server.close(resolve))
  return port
}

async function start(options: NodeOptions) {
  const node = await createNode({ bindAddress: '127.0.0.1', bindPort: 0, logger: false, ...options })
  onTestFinished(() => node.close())
  return node
}

it.for(['udp', 'tcp'] as const)('a seed that is down causes no span with the %s transport', async (transport) => {
  const seed = `127.0.0.1:${await releasedPort()}`
  let rounds = 0
  const seeds = (): string[] => {
    rounds++
    return [seed]
  }
  const options = { name: 'a', transport, join: [seeds], joinRetry: { minBackoffMs: 5, maxBackoffMs: 10 } }
  const node = await inSpan('start', () => start(options))
  await expect.poll(() => rounds).toBeGreaterThan(4)
  expect(node.seeds()).toMatchObject([{ outcome: 'failed' }])
  expect(spanNames()).toEqual(['start'])
})

it('a request that opens a connection has only its own spans, and those of its handler', async () => {
  const server = createServer((socket) => socket.end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const query = async () =>
    void (await once(connect((server.address() as AddressInfo).port, '127.0.0.1').resume(), 'close'))
  const a = await start({ name: 'a' })
  const b = await start({ name: 'b', join: [a.address] })
  // Both directions, since one of them is served by a socket that was dialled with tracing suppressed.
  for (const node of [a, b]) node.handle('work', query)
  await inSpan('parent', () => a.request('b', 'work').then(() => b.request('a', 'work')))
  expect(spanNames()).toEqual(['parent', 'tcp.connect', 'tcp.connect', 'work', 'work', 'work', 'work'])
  expect(new Set(exporter.getFinishedSpans().map((span) => span.spanContext().traceId)).size).toBe(1)
})

it('a ring store that is down causes no span', async () => {
  const address = `127.0.0.1:${await releasedPort()}`
  const stores = [
    etcdRingStore({ endpoints: [`http://${address}`], timeoutMs: 200, logger: false }),
    consulRingStore({ address, logger: false }),
  ]
  for (const store of stores) {
    onTestFinished(() => store.close())
    await expect(inSpan('load', () => store.load('ring'))).rejects.toMatchObject({ name: 'RingStoreError' })
  }
  expect(spanNames()).toEqual(['load', 'load'])
})
