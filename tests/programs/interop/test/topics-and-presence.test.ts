// Goal: tags, topics and presence work in a cluster with Go members, which take no part and notice nothing.
// Method: two nodes and a real member of memberlist, or of dskit with zone-aware routing, which parses every member's
// metadata.
import type { NodeOptions } from '@hearsay/node'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it } from 'vitest'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { aliveIn, ourNode } from '../src/our-node.ts'

// In a zone without a bridge, dskit skips zone-aware routing and logs a warning.
const zoneAware = {
  'zone-aware-routing.enabled': true,
  'zone-aware-routing.instance-availability-zone': 'a',
  'zone-aware-routing.role': 'bridge',
}
const peers: [string, () => Promise<MemberlistPeer | DskitPeer>, NodeOptions][] = [
  ['memberlist', () => MemberlistPeer.start({ name: 'go', meta: 'role=db' }), { kvTraffic: false }],
  ['dskit', () => DskitPeer.start('go', zoneAware), { profile: 'mimir', zoneAwareRouting: { zone: 'a' } }],
]

it.each(peers)('tags, topics and presence work beside %s', async (_, startGo, options) => {
  await using go = await startGo()
  await using one = await ourNode('one', { ...options, join: [go.address], tags: { httpPort: 8080 } })
  await using two = await ourNode('two', { ...options, join: [go.address, one.address] })
  await waitFor('both see all three', () => [one, two].every((node) => aliveIn(node).join() === 'go,one,two'))
  expect([two.member('one')?.tags, two.member('go')?.tags]).toEqual([{ httpPort: 8080 }, {}])

  const received: unknown[] = []
  await two.topic('news').subscribe((body) => void received.push(body), { onGap: () => void received.push('gap') })
  for (const body of [{ text: 'first' }, Uint8Array.of(2)]) await one.topic('news').publish(body)
  await waitFor('both messages arrive', () => received.length >= 2)
  expect(received).toEqual([{ text: 'first' }, Uint8Array.of(2)])

  const entry = one.presence('lobby').track('user-1', { device: 'phone' })
  await waitFor('the user is online', () => two.presence('lobby').has('user-1'))
  entry.untrack()
  await waitFor('the user is offline', () => two.presence('lobby').size === 0)

  // dskit parses the metadata only when it selects gossip targets, which can be later than all of the above.
  if (go instanceof DskitPeer) {
    const selections = () => go.metric('memberlist_client_zone_aware_routing_select_nodes_total')
    const before = await selections()
    await waitFor('dskit has routed by zone', async () => (await selections()) > before + 1)
  }
  expect(go.complaints()).toEqual([])
  expect(go.events.filter(({ event }) => event === 'message')).toEqual([])
  expect([...one.problems(), ...two.problems()]).toEqual([])
})
