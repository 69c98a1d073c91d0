// Goal: members that start together on an overloaded machine do not stall each other with connection attempts.
// Method: whole nodes on virtual time, whose sockets cost processing time.
import { createNode, InstanceDesc, ringDesc } from '@hearsay/node'
import type { HostProcess } from '@hearsay/simulator'
import { describe, expect, it } from 'vitest'
import { nightlyOnly } from '../../../../vitest.runs.ts'
import { Cluster, upTo } from '../../../kit/simulation/cluster.ts'
import { hostAddress } from '../../../kit/simulation/hosts.ts'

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
  return { delaysMs, handshakes, byMember }
}

describe.each([1, ...nightlyOnly(2, 3)])('24 overloaded members that start together, seed %i', (seed) => {
  it('deliver ring changes within 300 ms once they are connected', async () => {
    const { delaysMs, handshakes } = await startAndRegister(seed, 40)
    // A member may still be connecting during the first change, which costs a dial and an accept for each peer.
    expect(delaysMs[0]).toBeLessThan(2 * 40 * (MEMBERS - 1))
    expect(Math.max(...delaysMs.slice(1))).toBeLessThan(300)
    expect(handshakes).toBeGreaterThanOrEqual(PAIRS)
    expect(handshakes).toBeLessThan(1.2 * PAIRS)
  })

  it('do not repeat handshakes that wait for seconds in the accept queues', async () => {
    const { handshakes, byMember } = await startAndRegister(seed, 60)
    // While a handshake waits, the other member may dial too, so each pair can have two without a repeat.
    expect(handshakes).toBeLessThanOrEqual(2 * PAIRS)
    // Repeats give the busiest member more than two for each peer. The count also includes probes over streams.
    expect(Math.max(...byMember)).toBeLessThan(1.5 * (MEMBERS - 1))
  })
})
