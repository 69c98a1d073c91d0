// Goal: a store that needs longer than every timeout to cross a link arrives once, and a warning names the real cause.
// Method: two whole nodes on virtual time, whose streams carry 200 kB per second. The store has 600 kB.
import { randomBytes } from 'node:crypto'
import { createNode, type NodeOptions, register } from '@hearsay/node'
import { LoadBalancer } from '@hearsay/simulator'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { runUntil } from '@hearsay/test-kit/simulation/time.ts'
import type { Transport, TransportStream } from '@hearsay/transport'
import { expect, it } from 'vitest'

const KEYS = 60
const VALUE_BYTES = 10_000
const CHUNK_BYTES = 10_000
const CHUNK_MS = 50
const STREAM_TIMEOUT_MS = 1000
const SEED = '10.0.0.1:7946'

function slowLink() {
  const { world, hosts, network } = new Simulation(1, 1)
  /** Streams stall once `sentBytes` has reached `stallsAfterBytes`. */
  const link = { sentBytes: 0, stallsAfterBytes: Number.POSITIVE_INFINITY, losesOpenTransfers: false }
  const reasons: unknown[] = []
  const warnedAtMs: number[] = []

  async function start(address: string, options: NodeOptions = {}) {
    const { system, transport } = hosts.add(address).spawn().options
    const throttled = (stream: TransportStream): TransportStream => {
      let freeAt = 0
      let isDestroyed = false
      let isLost = false
      const queue = (sizeBytes: number, send: () => void): void => {
        freeAt = Math.max(freeAt, system.now()) + Math.ceil((CHUNK_MS * sizeBytes) / CHUNK_BYTES + 0.1)
        system.arm(freeAt - system.now(), () => {
          isLost ||= link.losesOpenTransfers && sizeBytes === CHUNK_BYTES
          if (isLost || isDestroyed || link.sentBytes >= link.stallsAfterBytes) return
          link.sentBytes += sizeBytes
          send()
        })
      }
      return {
        remote: stream.remote,
        receive: (handler) => stream.receive(handler),
        write(bytes) {
          for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
            const chunk = bytes.subarray(at, at + CHUNK_BYTES)
            queue(chunk.length, () => stream.write(chunk))
          }
        },
        end: () => queue(0, () => stream.end()),
        destroy() {
          isDestroyed = true
          if (!isLost) stream.destroy()
        },
      }
    }
    const slow: Transport = {
      packetBudgetBytes: transport.packetBudgetBytes,
      listen: (handler) =>
        transport.listen({
          onPacket: (from, bytes) => handler.onPacket(from, bytes),
          onDrop: (reason, peer, detail) => handler.onDrop(reason, peer, detail),
          onStream: (stream) => handler.onStream(throttled(stream)),
        }),
      dial: async (to, dialOptions) => throttled(await transport.dial(to, dialOptions)),
      send: (to, packet, lane) => transport.send(to, packet, lane),
      stats: () => transport.stats(),
      close: () => transport.close(),
    }
    const ignore = (): void => {}
    const warn = (_: string, fields?: Record<string, unknown>): void => {
      reasons.push(`${fields?.code}: ${fields?.reason}`)
      warnedAtMs.push(world.now)
    }
    const logger = { debug: ignore, info: ignore, warn, error: warn }
    const tuning = { streamTimeoutMs: STREAM_TIMEOUT_MS }
    return world.finish(createNode({ name: address, system, transport: slow, logger, tuning, ...options }))
  }

  async function startWithStore(address: string) {
    const node = await start(address)
    for (let key = 0; key < KEYS; key++) {
      const value = new Uint8Array(randomBytes(VALUE_BYTES))
      await world.finish(node.kv.update(`key-${key}`, register, (held) => held.set(value)))
    }
    // Recent changes are sent to a new member separately.
    await world.advance(10_000)
    return node
  }
  return { world, network, link, reasons, warnedAtMs, start, startWithStore }
}

it('a join receives a store once, although the transfer outlasts the stream timeout', async () => {
  const { world, link, reasons, start, startWithStore } = slowLink()
  await startWithStore(SEED)
  const joiner = await start('10.0.0.2:7946', { join: [SEED] })
  await world.advance(100)
  expect(joiner.kv.keys()).toHaveLength(KEYS)
  await world.advance(10_000)
  expect(link.sentBytes).toBeLessThan(1.1 * KEYS * VALUE_BYTES)
  expect(reasons).toEqual([])
})

it.each([1, 3])('a join and its retries through %i addresses of a load balancer copy a store once', async (count) => {
  const { world, network, link, start, startWithStore } = slowLink()
  await startWithStore(SEED)
  const join = Array.from({ length: count }, (_, index) => `10.0.1.${index + 1}:7946`)
  for (const address of join) new LoadBalancer(network, address, () => SEED)
  const joiner = await start('10.0.0.2:7946', { join, joinTimeoutMs: 1000 })
  await world.advance(70_000)
  expect(joiner.kv.keys()).toHaveLength(KEYS)
  expect(link.sentBytes).toBeLessThan(1.1 * KEYS * VALUE_BYTES)
})

it('a leave hands over the store while the stream of a join is half open', async () => {
  const { world, link, start, startWithStore } = slowLink()
  const old = await startWithStore(SEED)
  const tuning = { streamTimeoutMs: 60_000 }
  const joiner = await start('10.0.0.2:7946', { tuning })
  joiner.join([SEED]).catch(() => {})
  await world.advance(1000)
  link.losesOpenTransfers = true
  await world.advance(100)
  link.losesOpenTransfers = false
  await world.finish(old.leave())
  expect(joiner.kv.keys()).toHaveLength(KEYS)
})

it('a join uploads a store, although the transfer outlasts the stream timeout', async () => {
  const { world, start, startWithStore } = slowLink()
  const joiner = await startWithStore('10.0.0.2:7946')
  await start(SEED)
  expect(await world.finish(joiner.join([SEED]))).toMatchObject({ joinedCount: 1 })
})

it.each([100, 1000])('createNode awaits a transfer that outlasts a joinTimeoutMs of %i', async (joinTimeoutMs) => {
  const { world, link, reasons, start, startWithStore } = slowLink()
  await startWithStore(SEED)
  const joiner = await start('10.0.0.2:7946', { join: [SEED], joinTimeoutMs })
  expect([joiner.joined, joiner.kv.keys().length]).toEqual([true, KEYS])
  await world.advance(10_000)
  expect(reasons).toEqual([])
  expect(link.sentBytes).toBeLessThan(1.1 * KEYS * VALUE_BYTES)
})

it('a node that joins in the background is not joined until every key is readable', async () => {
  const { world, network, start } = slowLink()
  const { kv } = await start(SEED)
  const write = (at: number) => kv.update(`k${at}`, register, (it) => it.set(randomBytes(300)))
  await world.finish(Promise.all(Array.from({ length: 2000 }, (_, at) => write(at))))
  const joiner = await start('10.0.0.2:7946', { join: ['10.0.1.1:7946'], joinTimeoutMs: 1000 })
  expect(joiner.joined).toBe(false)
  new LoadBalancer(network, '10.0.1.1:7946', () => SEED)
  expect(await runUntil(world, () => joiner.joined, 20_000)).toBe(true)
  expect(joiner.kv.keys()).toHaveLength(2000)
})

it('a join fails within three stream timeouts after the state has stopped arriving', async () => {
  const { world, link, reasons, warnedAtMs, start, startWithStore } = slowLink()
  await startWithStore(SEED)
  link.stallsAfterBytes = 500_000
  const stallsAt = world.now + (link.stallsAfterBytes / CHUNK_BYTES) * CHUNK_MS
  await start('10.0.0.2:7946', { join: [SEED] })
  expect(reasons[0]).toContain('its state stopped arriving')
  expect(warnedAtMs[0]! - stallsAt).toBeLessThan(3 * STREAM_TIMEOUT_MS)
})

it('a start whose transfer falls silent reports its seed, and gets the store once the link works again', async () => {
  const { world, network, reasons, start, startWithStore } = slowLink()
  await startWithStore(SEED)
  world.schedule(2000, () => network.cut(SEED, '10.0.0.2:7946', 'both'))
  const joiner = await start('10.0.0.2:7946', { join: [SEED], joinTimeoutMs: 1000 })
  const reason = `${SEED} answered, but the state did not arrive`
  expect(reasons).toEqual([`HEARSAY_SEED_UNREACHABLE: ${reason}`])
  expect(joiner.seeds()).toEqual([{ seed: SEED, outcome: 'failed', reason }])
  expect(await runUntil(world, () => joiner.joined, 90_000)).toBe(false)
  network.heal()
  expect(await runUntil(world, () => joiner.joined, 60_000)).toBe(true)
  expect(joiner.kv.keys()).toHaveLength(KEYS)
})

it('requireJoin rejects if the transfer falls silent', async () => {
  const { world, network, start, startWithStore } = slowLink()
  await startWithStore(SEED)
  world.schedule(2000, () => network.cut(SEED, '10.0.0.2:7946', 'both'))
  await expect(start('10.0.0.2:7946', { join: [SEED], joinTimeoutMs: 1000, requireJoin: true })).rejects.toMatchObject({
    code: 'JOIN_FAILED',
    message: expect.stringContaining('the state did not arrive'),
  })
})
