/** Scenarios in which the link between two hosts or zones breaks, and with it every link between their members. */
import assert from 'node:assert/strict'
import { faithful } from '@hearsay/membership'
import type { Scenario } from './link-scenarios.ts'
import { type Member, RECOVERY_MS, RelayCluster } from './relay-cluster.ts'

type Fault = 'drop' | 'reject'

/**
 * Each digit of `layout` is the zone of a member, in the order of their names. Zone 2 reaches both others. Each member
 * of zone 0 calls up to `callCount` members of zone 1. Returns the number of connections that each member of zone 2
 * relays.
 */
export async function splitZones(cluster: RelayCluster, fault: Fault, layout: string, callCount: number) {
  const members = await cluster.start(String.fromCharCode(...Array.from(layout, (_, index) => 97 + index)))
  const zone = (digit: string): Member[] => members.filter((_, index) => layout[index] === digit)
  const [left, right] = [zone('0'), zone('1')]
  const pairs = left.flatMap((from, index) =>
    right.filter((_, at) => (at + index) % right.length < callCount).map((to) => [from, to] as const),
  )
  const callAll = () => Promise.all(pairs.map(([from, to]) => from.node.request(to.node.name, 'echo', 1)))
  await cluster.finish(callAll())
  // Candidates race, so jitter alone would spread the load somewhat, whatever their order.
  cluster.jitterMs = 0
  for (const one of left) for (const other of right) cluster[fault](one, other)
  await cluster.finish(callAll(), RECOVERY_MS)

  const loads = zone('2').map(({ node }) => node.metrics().messaging.relayedConnections ?? 0)
  assert.ok(loads.reduce((sum, load) => sum + load) >= pairs.length, `loads of ${loads.join()}`)
  return loads
}

const recovers = (fault: Fault, layout: string, callCount: number): Scenario => ({
  name: `requests between two zones recover in time (${fault}, zones ${layout})`,
  async run(cluster) {
    await splitZones(cluster, fault, layout, callCount)
  },
})

export const zoneScenarios: readonly Scenario[] = [
  recovers('reject', '000011112222', 4),
  recovers('drop', '00000001111112', 2),
  recovers('drop', '000000000011111111112222222222', 4),
  {
    name: 'pairs that have the same candidates do not all choose the same relay',
    async run(cluster) {
      cluster.jitterMs = 0
      const members = await cluster.start('abcdefghijkl')
      // No member is in two pairs and probes still pass, so only the order of the candidates decides.
      const relays = new Set<string | undefined>()
      for (let index = 4; index < members.length; index += 2) {
        const [from, to] = [members[index]!, members[index + 1]!]
        cluster.reject(from, to)
        await cluster.echo(from, to)
        await cluster.wait(RECOVERY_MS)
        relays.add(from.node.metrics().messaging.brokenLinks?.[0]?.relay)
      }
      assert.ok(relays.size > 1 && !relays.has(undefined), `relays ${[...relays].join()}`)
    },
  },
  {
    // See "Broken links" in docs/reference/membership.md.
    name: 'members of two zones that a single member connects do not suspect each other',
    async run(cluster) {
      const members = await cluster.start('abcdefghijklmnopq')
      for (const one of members.slice(0, 8)) for (const other of members.slice(8, 16)) cluster.drop(one, other)
      await cluster.wait(60_000)
      assert.ok(cluster.network.stats().cut > 0, 'the zones are not split')
      assert.deepEqual(cluster.doubts, [])
    },
  },
  {
    name: 'a member that reaches only one of many others dials them through the relay that its probes have found',
    async run(cluster) {
      // A member that starts in a cluster of this size connects to only a few others.
      const others = await cluster.start('abcdefghijklmnopqrstuvwxyzàáâãäåæç', { replication: 'gossip' })
      const [lone] = await cluster.start('è', { replication: 'gossip' })
      const connected = others.filter(({ node }) => lone!.dials.includes(node.address))
      const [, ...unconnected] = others.filter((other) => !connected.includes(other))
      assert.ok(unconnected.length >= 24, `${unconnected.length} members have no connection`)
      // The member would test its links to these, and so find the relay before the calls.
      await cluster.finish(Promise.all(connected.map(({ node }) => node.leave())))
      await cluster.wait(3000)
      for (const other of unconnected) cluster.drop(lone!, other)
      await cluster.wait(10_000)
      assert.deepEqual(lone!.node.metrics().messaging.brokenLinks ?? [], [])
      // Members that are being dialled are the last candidates, so calling all at once would single out the relay.
      for (const callees of [unconnected.slice(0, 4), unconnected.slice(4)]) {
        const requests = callees.map(({ node }) => lone!.node.request(node.name, 'echo', 1))
        // A blocked dial takes 500 ms. Searching would take longer than the rest.
        await cluster.finish(Promise.all(requests), 700)
      }
    },
  },
  {
    name: 'a member that reaches only one of 25 others replaces its silent connections to them in time',
    async run(cluster) {
      const [lone, , ...others] = await cluster.start('abcdefghijklmnopqrstuvwxyz', { replication: 'gossip' })
      for (const other of others) cluster.drop(lone!, other)
      await cluster.wait(10_000)
      const requests = others.map(({ node }) => lone!.node.request(node.name, 'echo', 1))
      await cluster.finish(Promise.all(requests), RECOVERY_MS)
    },
  },
  {
    name: 'a Go member whose refutation was lost is not declared dead',
    async run(cluster) {
      const [a] = await cluster.start('a')
      await cluster.startPlain('g', faithful)
      await cluster.wait(3000)
      // The suspicion reaches the Go member, which gossips its refutation only while the way back is cut.
      cluster.network.cut(RelayCluster.address('g'), a!.node.address, 'one')
      await cluster.finish(new Promise((resolve) => a!.node.once('member', resolve)))
      await cluster.wait(1500)
      cluster.heal()
      await cluster.wait(1500)
      assert.deepEqual(cluster.doubts, ['suspect', 'alive'])
    },
  },
]
