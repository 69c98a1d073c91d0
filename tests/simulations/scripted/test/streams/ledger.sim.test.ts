// Goal: a reader gets a prefix of what was written, and `end` only with all of it; a writer gets `finish` only if all
// has arrived; without a fault everything completes; and no stream outlives a fault.
// Method: random transfers in both directions among three nodes on virtual time, with a ledger and one random fault.
import { randomBytes } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { defineStream } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it } from 'vitest'

const transfer = defineStream('transfer')
const DATA = randomBytes(600_000)
const KEY = { encryptionKeys: Buffer.alloc(32, 7).toString('base64') }

/** One direction of a stream. */
interface Flow {
  readonly size: number
  received: number
  isIntact: boolean
  hasEnded?: boolean
  hasFinished?: boolean
}

const faults: Record<string, (cluster: Cluster, victim: Member, other: Member, ends: Duplex[]) => unknown> = {
  none: () => {},
  crash: (_, { process }) => process.crash(),
  close: (_, { node }) => node.close(),
  leave: (_, { node }) => node.leave({ timeoutMs: 20 }).catch(() => {}),
  link: (cluster, victim, other) => cluster.isolate(victim, [other]),
  destroy: (_cluster, _victim, _other, ends) => ends.filter((_, index) => index % 3 === 0).map((end) => end.destroy()),
}

it.each(upTo(24).map((seed) => [Object.keys(faults)[seed % 6]!, seed + 1] as const))(
  '%s, seed %i',
  async (fault, seed) => {
    const cluster = new Cluster(seed, 2)
    const random = cluster.world.random('transfers')
    const below = (limit: number) => Math.floor(random() * limit)
    const members = [await cluster.start('m0', undefined, KEY)]
    for (const name of ['m1', 'm2']) members.push(await cluster.start(name, members[0], KEY))
    const { system } = cluster.hosts.named('timers').spawn().options
    const newFlow = (): Flow => ({ size: Math.floor(random() ** 3 * DATA.length), received: 0, isIntact: true })
    const streams = upTo(12).map(() => [newFlow(), newFlow()] as const)
    const ends: [Member, Duplex][] = []

    function run(member: Member, duplex: Duplex, sent: Flow, received: Flow) {
      ends.push([member, duplex])
      duplex.on('data', (chunk: Buffer) => {
        received.isIntact &&= chunk.equals(DATA.subarray(received.received, received.received + chunk.length))
        received.received += chunk.length
        if (random() < 0.3) system.arm(below(20), duplex.pause().resume.bind(duplex))
      })
      duplex.on('end', () => Object.assign(received, { hasEnded: true }))
      duplex.on('finish', () => Object.assign(sent, { hasFinished: true }))
      const write = (at: number): void => {
        if (at === sent.size) return void duplex.end()
        const next = Math.min(sent.size, at + 1 + Math.floor(random() ** 2 * 200_000))
        duplex.write(DATA.subarray(at, next), (error) => error ?? system.arm(below(5), () => write(next)))
      }
      write(0)
    }

    for (const member of members)
      member.node.stream(transfer).handle((duplex, { headers }) => {
        const [up, down] = streams[Number(headers.index)]!
        run(member, duplex, down, up)
      })
    for (const [index, [up, down]] of streams.entries()) {
      const member = members[below(3)]!
      const opening = member.node.stream(transfer).open(`m${below(3)}`, { headers: { index: `${index}` } })
      opening.then((duplex) => run(member, duplex, up, down)).catch(() => {})
    }
    await cluster.wait(below(60))
    const victim = members[below(2)]!
    void faults[fault]!(
      cluster,
      victim,
      members[2]!,
      ends.map(([, end]) => end),
    )
    await cluster.wait(110_000)

    for (const flow of streams.flat()) {
      expect(flow.isIntact).toBe(true)
      if (flow.hasEnded) expect(flow.received).toBe(flow.size)
      if (fault === 'none') expect([flow.hasEnded, flow.hasFinished]).toEqual([true, true])
      // Other faults can destroy a reader that has not yet read what has arrived.
      if (flow.hasFinished && fault === 'link') expect(flow.hasEnded).toBe(true)
    }
    const isRunning = (member: Member) => fault !== 'crash' || member !== victim
    for (const { node } of members.filter(isRunning)) expect(node.metrics().messaging.openStreams).toBe(0)
    for (const [member, end] of ends) if (isRunning(member)) expect(end.destroyed).toBe(true)
  },
)
