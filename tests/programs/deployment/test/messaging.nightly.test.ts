// Goal: the delivery guarantees hold for real processes with default options, also beside each release. Method: blocked
// event loops, heap limits, and a proxy that is slow or drops flows.

import { setTimeout as sleep } from 'node:timers/promises'
import { createNode } from '@hearsay/node'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { describe, expect, it, vi } from 'vitest'
import { Link } from '../src/link.ts'
import { type Messenger, startMessenger } from '../src/messengers.ts'

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index)
const MiB = 1024 * 1024
/** Unlike `expect.poll`, it also works in concurrent tests. */
const soon = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 30_000 })
const allSee = async (size: number, ...members: Messenger[]) => {
  for (const member of members) await soon(async () => expect((await member.state()).alive).toBe(size))
}

describe.concurrent('messaging between real processes', () => {
  it.for([undefined, RELEASE] as const)(
    'a member (release %s) whose event loop is blocked for 12 s misses no broadcast',
    async (release) => {
      using a = await startMessenger('a')
      using b = await startMessenger('b', { join: a, ...(release && { release }) })
      using c = await startMessenger('c', { join: a })
      await allSee(3, a, b, c)
      await a.broadcast(0)
      const blocked = b.block(12_000)
      const results = []
      for (let number = 1; number < 150; number++) {
        results.push(a.broadcast(number))
        await sleep(100)
      }
      await blocked
      await Promise.all(results)
      expect((await a.state()).events).toContain('fail b')
      await soon(async () => expect((await b.state()).heard.at(-1)).toBe(149))
      const { heard, events } = await b.state()
      expect(heard).toEqual(upTo(150))
      expect(events.filter((event) => event === 'rejoin' || event === 'gap')).toEqual(['rejoin'])
    },
  )

  it('a new member that has announced itself misses no broadcast', async () => {
    using a = await startMessenger('a')
    using b = await startMessenger('b', { join: a })
    using latest = await startMessenger('latest', { join: a, release: RELEASE })
    await allSee(3, a, b, latest)
    using fresh = await startMessenger('fresh', { join: a })
    const { reached, missed } = await fresh.announce()
    await Promise.all([a, b, latest].map((member, at) => member.broadcast(at + 1)))
    expect([reached.toSorted(), missed]).toEqual([['a', 'b', 'latest'], []])
    await soon(async () => expect((await fresh.state()).heard.toSorted()).toEqual([1, 2, 3]))
  })

  /** Two nodes in this process, each of which is reached through a link. */
  async function linked() {
    const warnings: unknown[] = []
    const warn = (_: string, fields?: Record<string, unknown>) => void warnings.push(fields?.code)
    const links = [new Link(), new Link()]
    const start = async (name: string, link: Link, join: string[]) => {
      const advertisePort = await link.listen()
      link.targetPort = await freePort()
      const address = {
        bindAddress: '127.0.0.1',
        bindPort: link.targetPort,
        advertiseAddress: '127.0.0.1',
        advertisePort,
      }
      return createNode({
        name,
        transport: 'tcp',
        ...address,
        join,
        logger: { debug() {}, info() {}, warn, error: warn },
      })
    }
    const a = await start('a', links[0]!, [])
    const b = await start('b', links[1]!, [a.address])
    b.handle('size', (body: Uint8Array) => body.length)
    await a.request('b', 'size', Uint8Array.of(1))
    const dispose = async () => {
      await Promise.all([a.close(), b.close()])
      for (const link of links) link[Symbol.dispose]()
    }
    return { a, b, links, warnings, [Symbol.asyncDispose]: dispose }
  }

  it('at 50 Mbit/s, small requests overtake a 20 MiB body', async () => {
    await using pair = await linked()
    for (const link of pair.links) link.bytesPerMs = 6250
    let isDone = false
    const large = pair.a.request('b', 'size', new Uint8Array(20 * MiB)).finally(() => (isDone = true))
    let passed = 0
    for (; !isDone; passed++) await pair.a.request('b', 'size', Uint8Array.of(1))
    expect(await large).toBe(20 * MiB)
    // Each request waits for at most one 512 KiB window, which is 1/40 of the body.
    expect(passed).toBeGreaterThan(30)
  })

  it('a silently dropped TCP flow is replaced, and no request fails', async () => {
    await using pair = await linked()
    for (const link of pair.links) link.dropFlows()
    const asked = upTo(10).map((size) => pair.a.request('b', 'size', new Uint8Array(size), { timeoutMs: 6000 }))
    expect(await Promise.all(asked)).toEqual(upTo(10))
    expect(pair.warnings).toContain('HEARSAY_CONNECTION_REPLACED')
  })
})

it('a loop of requests to the local owner does not get the member declared dead', async () => {
  using a = await startMessenger('a')
  using b = await startMessenger('b', { join: a })
  await allSee(2, a, b)
  await b.askOwnRing(4000)
  expect((await a.state()).events.filter((event) => /suspect|fail/.test(event))).toEqual([])
})

describe('unawaited calls under a heap limit of 256 MB', () => {
  const sender = { heapMegabytes: 256 }
  // The test's loop blocks the sender for as long as the machine needs, so the receiver must not probe it. The sender
  // does probe, and calls would reject if it declared the flooded receiver dead.
  const receiver = { ...sender, node: { tuning: { probe: { intervalMs: 600_000 } } } }

  it.each([
    ['notify', 200_000],
    ['notifySingly', 200_000],
  ] as const)('%s %i times: each is delivered or refused', async (command, count) => {
    using a = await startMessenger('a', sender)
    using b = await startMessenger('b', { ...receiver, join: a })
    const { fine = 0, MEMBER_SLOW: refused = 0, ...others } = await a[command]('b', count)
    expect([fine + refused, fine > 50_000, others]).toEqual([count, true, {}])
    await soon(async () => expect((await b.state()).notified).toBe(fine))
  })

  it('30,000 requests of 32 KiB take a bounded amount of memory', async () => {
    using a = await startMessenger('a', sender)
    using _b = await startMessenger('b', { ...receiver, join: a })
    const outcomes = await a.request('b', 30_000, 32 * 1024)
    const { fine = 0, MEMBER_SLOW: refused = 0, TOO_MANY_REQUESTS: held = 0, ...others } = outcomes
    expect([fine + refused + held, fine > 1000, others]).toEqual([30_000, true, {}])
    expect((await a.state()).peakBytes).toBeLessThan(500 * MiB)
  })
})

it.each([RELEASE])(
  'release %s exchanges large bodies and many requests with the current version, and waits for a slow reader',
  async (release) => {
    using today = await startMessenger('today')
    using old = await startMessenger('old', { join: today, release })
    await allSee(2, today, old)
    await today.readSlowly()
    for (const [from, to, name] of [
      [today, old, 'old'],
      [old, today, 'today'],
    ] as const) {
      expect(await from.request(name, 5000, 100)).toEqual({ fine: 5000 })
      expect(await from.request(name, 2, 20 * MiB)).toEqual({ fine: 2 })
      expect(await from.send(name, 20, MiB)).toEqual({ fine: 20 })
      expect(await from.send(name, 30_000, 0)).toEqual({ fine: 30_000 })
      await soon(async () => expect((await to.state()).heard.length).toBe(30_020))
      expect((await to.state()).heard).toEqual([...upTo(20).map((index) => MiB + index), ...upTo(30_000)])
    }
    expect([(await today.state()).warnings, (await old.state()).warnings]).toEqual([[], []])
  },
)
