// Goal: members that start together on an overloaded machine do not stall each other with connection attempts.
// Method: whole nodes on virtual time, whose sockets cost processing time. The exact tests are in
// `freed-capacity.test.ts` (kv), `packets.test.ts` (messaging) and `connections.test.ts` (membership).
import { createNode, InstanceDesc, ringDesc } from '@hearsay/node'
import type { HostProcess } from '@hearsay/simulator'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { describe, expect, it } from 'vitest'
import { overSeeds, percentile } from './measure.ts'

const MEMBERS = 24
const PAIRS = (MEMBERS * (MEMBERS - 1)) / 2

/**
 * Makes the transport behave like the `tcp` transport in a process that is short of CPU time. Dialling or accepting a
 * connection takes `connectionMs`: several milliseconds of unoptimized code, with a twelfth of a core.
 */
function overload({ options: { system, transport }, pause }: HostProcess, connectionMs: number): void {
  const [listen, dial] = [transport.listen.bind(transport), transport.dial.bind(transport)]
  let busyUntilMs = 0
  const work = (): void => {
    busyUntilMs = Math.max(busyUntilMs, system.now()) + connectionMs
    pause(busyUntilMs - system.now())
  }
  Object.defineProperty(transport, 'carriedPackets', { value: { sent() {}, received() {} } })
  transport.dial = (to, options) => {
    work()
    return dial(to, options)
  }
  transport.listen = (handler) =>
    listen({
      onDrop: (...drop) => handler.onDrop(...drop),
      onPacket(from, packet) {
        work()
        handler.onPacket(from, packet)
      },
      onStream(stream) {
        work()
        handler.onStream(stream)
      },
    })
}

/** Starts all members at once, and registers instances from 2 s after the member lists are complete. */
async function startAndRegister(seed: number, connectionMs: number) {
  const cluster = new Cluster(seed)
  const start = (index: number) => {
    const process = cluster.hosts.add(hostAddress(index + 1)).spawn()
    overload(process, connectionMs)
    const join = index === 0 ? [] : ['10.0.0.1:7946']
    return createNode({ ...process.options, name: `m${index}`, profile: 'mimir', join, logger: false })
  }
  const nodes = await cluster.finish(Promise.all(upTo(MEMBERS).map(start)))
  const timeUntil = async (isDone: () => boolean): Promise<number> => {
    const startMs = cluster.world.now
    while (!isDone() && cluster.world.now < startMs + 30_000) await cluster.wait(50)
    return cluster.world.now - startMs
  }
  await timeUntil(() => nodes.every((node) => node.members().length === MEMBERS))
  await cluster.wait(2000)

  const delaysMs: number[] = []
  for (const [index, { name: id, kv }] of nodes.slice(0, 8).entries()) {
    const timestamp = Math.floor(cluster.world.system(id).wallNow() / 1000)
    void kv.update('ring', ringDesc, (ring) => ring.with([[id, new InstanceDesc({ id, timestamp, tokens: [index] })]]))
    delaysMs.push(await timeUntil(() => nodes.every((node) => node.kv.get('ring', ringDesc)?.get(id))))
  }
  const byMember = nodes.map((node) => node.metrics().membership.messagesOut['stream-ping'] ?? 0)
  const handshakes = byMember.reduce((sum, count) => sum + count)
  const unjoinedCount = nodes.filter(({ joined }) => !joined).length
  return { slowestMs: Math.max(...delaysMs), handshakes, busiest: Math.max(...byMember), unjoinedCount }
}

describe('24 overloaded members that start together', () => {
  it('usually deliver every ring change within 300 ms, and make fewer than two handshakes per pair', async () => {
    const runs = await overSeeds(20, (seed) => startAndRegister(seed, 40))
    const slowestMs = runs.map((run) => run.slowestMs)
    expect(percentile(slowestMs, 50)).toBeLessThan(300)
    const totals = runs.map(({ handshakes }) => handshakes)
    expect(Math.min(...totals)).toBeGreaterThanOrEqual(PAIRS)
    // Every member announces itself as it starts, and the seed answers them together, so many pairs dial each other.
    expect(percentile(totals, 50)).toBeLessThan(1.75 * PAIRS)
  })

  it('usually all join, and repeat no handshake that waits for seconds in an accept queue', async () => {
    const runs = await overSeeds(20, (seed) => startAndRegister(seed, 60))
    const unjoinedCounts = runs.map((run) => run.unjoinedCount)
    expect(percentile(unjoinedCounts, 50)).toBe(0)
    // Without repeats, a member dials each peer at most once. The count also includes probes over streams.
    const counts = runs.map(({ busiest }) => busiest)
    expect(percentile(counts, 50)).toBeLessThan(1.5 * (MEMBERS - 1))
  })
})
