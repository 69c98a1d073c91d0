// Goal: when a member of another cluster gets the address of a dead member, the two unlabelled clusters stay apart, in
// every profile. Method: whole nodes in the simulator. The address is reused while the dead member still gets gossip,
// or after it is forgotten.
import { createNode, type HearsayNode } from '@hearsay/node'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { describe, expect, it } from 'vitest'

const liveIn = (node: HearsayNode): string[] =>
  node
    .members()
    .flatMap(({ name, status }) => (status === 'alive' || status === 'suspect' ? [name] : []))
    .sort()

describe.each(['lan', 'wan', 'local', 'mimir', 'serf', 'alertmanager'] as const)('under the profile %s', (profile) => {
  it.each([
    ['at once', 0, false],
    ['after it is forgotten', 100_000, false],
    ['that was a seed', 100_000, true],
  ])('another cluster stays apart when it gets the address of a dead member %s', async (_, delayMs, isSeed) => {
    const { world, hosts } = new Simulation(1, 1)
    const start = async (host: number, name: string, seeds: readonly { readonly node: HearsayNode }[] = []) => {
      const process = hosts.at(hostAddress(host + 1)).spawn()
      const join = seeds.map(({ node }) => node.address)
      return {
        process,
        node: await world.finish(createNode({ ...process.options, name, join, profile, logger: false })),
      }
    }
    const a1 = await start(0, 'a1')
    const victim = await start(2, 'victim', [a1])
    const a2 = await start(1, 'a2', isSeed ? [a1, victim] : [a1])
    const b1 = await start(3, 'b1')
    await world.advance(120_000)
    victim.process.crash()
    while (liveIn(a1.node).includes('victim') || liveIn(a2.node).includes('victim')) await world.advance(100)
    await world.advance(delayMs)

    const b2 = await start(2, 'b2', [b1])
    // Queues an alive message, which is the gossip that could merge the two clusters.
    if (profile !== 'serf') await world.finish(a1.node.updateMeta(Uint8Array.of(1)))
    await world.advance(60_000)
    expect([a1, a2, b1, b2].map(({ node }) => liveIn(node).join())).toEqual(['a1,a2', 'a1,a2', 'b1,b2', 'b1,b2'])
    expect(a1.node.metrics().membership.ignoredMessages?.['address-reused']).toBeGreaterThan(0)
  })
})
