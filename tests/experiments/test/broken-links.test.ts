// Goal: two members whose link is broken keep every guarantee through a relay, say so, and return to the link when it heals.
// Method: whole nodes with default timing on virtual time, whose transports drop or reject what they send to chosen addresses.
import { Memberlist } from '@hearsay/membership'
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import { Host, type HostProcess, World } from '@hearsay/simulator'
import type { Transport, TransportStream } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import { advance, finish } from '../src/nodes/time.ts'

/** The documented time within which calls work again. */
const RECOVERY_MS = 5000
/** The longest delay between direct dials, and a margin. */
const HEAL_MS = 4500

interface Member {
  readonly node: HearsayNode
  readonly process: HostProcess
  readonly warnings: string[]
  readonly received: unknown[]
  /** The address of each dial. */
  readonly dials: string[]
  /** Addresses to which dials fail at once. */
  readonly refused: Set<string>
  readonly streams: { readonly to: string; readonly stream: TransportStream }[]
}

class Cluster {
  readonly world = new World({ seed: 1 })
  readonly network
  readonly members: Member[] = []
  /** Membership events other than joins. */
  readonly doubts: string[] = []

  constructor() {
    const random = this.world.random('delays')
    this.network = this.world.network({ delayMs: () => 0.2 + random() })
  }

  static address = (name: string) => `10.0.0.${name.charCodeAt(0) - 96}:7946`

  /** Starts a member for each letter. */
  async start(names: string, options: NodeOptions = {}): Promise<Member[]> {
    for (const name of names) {
      const process = new Host(this.world, this.network, Cluster.address(name)).spawn()
      const member = { process, warnings: [], received: [], dials: [], refused: new Set(), streams: [] } as Omit<
        Member,
        'node'
      >
      const { transport } = process.options
      const dial: Transport['dial'] = transport.dial.bind(transport)
      transport.dial = async (to, dialOptions) => {
        member.dials.push(to)
        if (member.refused.has(to)) throw new Error(`${to} refused the connection`)
        const stream = await dial(to, dialOptions)
        member.streams.push({ to, stream })
        return stream
      }
      const warn = (_: string, fields?: Record<string, unknown>) => void member.warnings.push(String(fields?.code))
      const logger = { debug() {}, info() {}, warn, error: warn }
      const join = this.members.slice(-1).map(({ node }) => node.address)
      const node = await this.finish(createNode({ name, join, logger, ...options, ...process.options }))
      node.handle('echo', (body) => body)
      node.on('message', ({ data }) => member.received.push(data))
      node.on('gap', () => member.received.push('gap'))
      node.on('member', ({ type }) => type === 'join' || this.doubts.push(type))
      this.members.push({ ...member, node })
    }
    await this.wait(3000)
    return this.members.slice(-names.length)
  }

  finish<T>(promise: Promise<T>, limitMs?: number): Promise<T> {
    return finish(this.world, 'a call', promise, limitMs)
  }

  wait(ms: number): Promise<void> {
    return advance(this.world, ms)
  }

  drop(one: Member, other: Member, directions: 'one' | 'both' = 'both'): void {
    this.network.cut(one.node.address, other.node.address, directions)
  }

  /** Resets the connections of a pair and refuses new ones. Packets still pass. */
  reject(one: Member, other: Member): void {
    for (const [from, { node }] of [
      [one, other],
      [other, one],
    ] as const) {
      from.refused.add(node.address)
      for (const { to, stream } of from.streams) if (to === node.address) stream.destroy()
    }
  }

  heal(): void {
    this.network.heal()
    for (const { refused } of this.members) refused.clear()
  }

  async echo(from: Member, to: Member, body: unknown = 'ping'): Promise<void> {
    expect(await this.finish(from.node.request(to.node.name, 'echo', body), RECOVERY_MS)).toEqual(body)
  }
}

type Trio = [Member, Member, Member]
const upTo = (count: number) => Array.from({ length: count }, (_, index) => index)
const metrics = ({ node }: Member) => node.metrics().messaging
const relayOf = (member: Member) => metrics(member).brokenLinks?.[0]?.relay
const problems = ({ members }: Cluster) => members.flatMap(({ node }) => node.problems())

const faults: Record<string, (cluster: Cluster, a: Member, b: Member) => void> = {
  'drops everything': (cluster, a, b) => cluster.drop(a, b),
  'drops what a sends': (cluster, a, b) => cluster.drop(a, b, 'one'),
  'drops what b sends': (cluster, a, b) => cluster.drop(b, a, 'one'),
  'rejects connections': (cluster, a, b) => cluster.reject(a, b),
}

describe.each(Object.entries(faults))('a link that %s', (_, fault) => {
  it.each([
    ['in plain text', {}],
    ['with a key and a label', { encryptionKeys: [new Uint8Array(16).fill(7)], label: 'blue' }],
  ] as const)('is relayed, reported, and used again after it heals, %s', async (_, options) => {
    const cluster = new Cluster()
    const [a, b, c] = (await cluster.start('abc', options)) as Trio
    /** Both sides send 10 messages a second, and none of them may fail or take longer than the recovery. */
    let count = 0
    const sent: Promise<void>[] = []
    const chat = async (ms: number) => {
      for (const _ of upTo(ms / 100)) {
        sent.push(a.node.send('b', { count }), b.node.send('a', { count }))
        count++
        await cluster.wait(100)
      }
    }
    await chat(500)
    fault(cluster, a, b)
    await chat(RECOVERY_MS)
    expect([a.received.length, b.received.length]).toEqual([count, count])
    expect(problems(cluster)).toEqual([
      { code: 'HEARSAY_LINK_BROKEN', message: expect.stringMatching(/between a and b .* c relays/) },
      { code: 'HEARSAY_LINK_BROKEN', message: expect.stringMatching(/between b and a .* c relays/) },
    ])
    expect(a.warnings).toEqual(['HEARSAY_LINK_BROKEN'])
    await chat(10_000)
    cluster.heal()
    await chat(HEAL_MS)
    const { bytesRelayed } = metrics(c)
    await chat(1000)
    await cluster.finish(Promise.all(sent))
    expect(bytesRelayed).toBeGreaterThan(0)
    expect(metrics(c)).toMatchObject({ bytesRelayed, relayedConnections: 0 })
    expect(problems(cluster)).toEqual([])
    for (const { received } of [a, b]) expect(received).toEqual(upTo(count).map((count) => ({ count })))
    expect(cluster.doubts).toEqual([])
  })

  it('delivers a large request that it interrupts', async () => {
    const cluster = new Cluster()
    const [a, b] = (await cluster.start('abc')) as Trio
    const body = 'abcdefg'.repeat(300_000)
    const answer = a.node.request('b', 'echo', body)
    await cluster.wait(3)
    fault(cluster, a, b)
    expect((await cluster.finish(answer, RECOVERY_MS)) === body).toBe(true)
  })
})

it('relays topics, presence and ring requests', async () => {
  const cluster = new Cluster()
  const [a, b] = (await cluster.start('abc')) as Trio
  const heard: unknown[] = []
  await cluster.finish(b.node.topic('news').subscribe((body) => heard.push(body), { onGap: () => heard.push('gap') }))
  await cluster.finish(b.node.ring('work').join())
  const entry = a.node.presence('room').track('ann', {})
  await cluster.finish(a.node.topic('news').publish(0))
  await cluster.wait(1000)
  expect(b.node.presence('room').list().size).toBe(1)
  cluster.drop(a, b)
  entry.untrack()
  const calls = Promise.all([a.node.topic('news').publish(1), a.node.ring('work').request('key', 'echo', 2)])
  await cluster.wait(RECOVERY_MS)
  expect((await cluster.finish(calls, 1))[1]).toBe(2)
  expect(heard).toEqual([0, 1])
  expect(b.node.presence('room').list().size).toBe(0)
})

it('relays between members that never had a connection', async () => {
  const cluster = new Cluster()
  const [a] = (await cluster.start('ac')) as [Member]
  cluster.network.cut(a.node.address, Cluster.address('b'), 'both')
  const [b] = (await cluster.start('b')) as [Member]
  await cluster.echo(a, b)
  await cluster.echo(b, a)
})

it('finds the only candidate that reaches the target, among members that do not or that decline', async () => {
  const cluster = new Cluster()
  const [a, b, c, d, e] = (await cluster.start('abcde')) as [...Trio, Member, Member]
  // These decline every connection, as Go programs do.
  for (const name of 'fghijk') {
    const { options } = new Host(cluster.world, cluster.network, Cluster.address(name)).spawn()
    const plain = new Memberlist({ name, ...options })
    await cluster.finish(plain.start().then(() => plain.join([a.node.address])))
  }
  await cluster.start('l')
  for (const other of [b, c]) cluster.drop(a, other)
  cluster.drop(d, b)
  cluster.reject(e, b)
  await cluster.echo(a, b)
  await cluster.wait(2000)
  expect(metrics(a).brokenLinks).toContainEqual({ member: 'b', relay: 'l' })
})

it.each<[string, (relay: Member) => unknown]>([
  ['crashes', ({ process }) => process.crash()],
  ['leaves', ({ node }) => node.leave()],
  ['pauses', ({ process }) => process.pause(20_000)],
])('moves to another relay without a loss when the relay %s', async (_, stop) => {
  const cluster = new Cluster()
  const [a, b, c] = (await cluster.start('abc')) as Trio
  cluster.drop(a, b)
  await cluster.echo(a, b)
  await cluster.start('d')
  expect(relayOf(a)).toBe('c')
  const sent: Promise<void>[] = []
  for (const count of upTo(50)) {
    sent.push(a.node.send('b', { count }))
    if (count === 0) stop(c)
    await cluster.wait(RECOVERY_MS / 50)
  }
  await cluster.finish(Promise.all(sent), 1)
  expect(b.received).toEqual(upTo(50).map((count) => ({ count })))
  expect(relayOf(a)).toBe('d')
})

it('keeps reporting an idle link until it heals, and releases the relay meanwhile', async () => {
  const cluster = new Cluster()
  const [a, b] = (await cluster.start('abc')) as Trio
  cluster.drop(a, b)
  await cluster.echo(a, b)
  for (const _ of upTo(6)) {
    await cluster.wait(30_000)
    expect(problems(cluster)).toHaveLength(2)
  }
  await cluster.echo(a, b)
  cluster.heal()
  await cluster.wait(HEAL_MS)
  expect(problems(cluster)).toEqual([])
})

it('stops reporting a link when its member has left', async () => {
  const cluster = new Cluster()
  const [a, b, c] = (await cluster.start('abc')) as Trio
  cluster.drop(a, b)
  await cluster.echo(a, b)
  await cluster.wait(2000)
  await cluster.finish(b.node.leave())
  await cluster.wait(2000)
  expect(a.node.problems()).toEqual([])
  expect(metrics(c).relayedConnections).toBe(0)
})

it.each<[string, (target: Member) => void]>([
  ['crashed', ({ process }) => process.crash()],
  ['paused', ({ process }) => process.pause(4000)],
])('neither reports a link to a %s member, nor floods the others with dials', async (_, stop) => {
  const cluster = new Cluster()
  const [a, b, ...others] = (await cluster.start('abcde')) as Trio
  for (const { dials } of cluster.members) dials.length = 0
  stop(b)
  for (const _ of upTo(400)) {
    a.node.request('b', 'echo', 1).catch(() => {})
    await cluster.wait(20)
    expect(problems(cluster)).toEqual([])
  }
  // 400 requests cause a handful of searches. The rest are probes and push/pulls.
  for (const { node, dials } of others) {
    expect(a.dials.filter((to) => to === node.address).length).toBeLessThan(10)
    expect(dials.filter((to) => to === b.node.address).length).toBeLessThan(20)
  }
})
