// Goal: members with `replication: 'gossip'` share a store with every release. Method: the releases' real code, on a
// network in memory. Push/pull is off, so that it cannot hide a lost change.

import * as today from '@hearsay/node'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it, onTestFinished } from 'vitest'

it.each([RELEASE])('changes spread both ways between gossip members and members of %s', async (release) => {
  const released = await importReleased<typeof today>(release, 'node')
  const network = today.memoryNetwork()
  const members: { node: today.HearsayNode; register: typeof today.register }[] = []
  for (const [index, version] of [released, today, released, today].entries()) {
    const node = await version.createNode({
      name: `m${index}`,
      transport: network.transport(`10.0.0.${index + 1}:7946`),
      join: members.map(({ node }) => node.address),
      tuning: { pushPull: { intervalMs: 0 } },
      ...(version === today && { replication: 'gossip' as const }),
    })
    onTestFinished(() => node.close())
    members.push({ node, register: version.register })
  }
  // The later rounds run after the handshakes, when a release has decided how to reach each member.
  for (const round of [1, 2, 3, 4, 5]) {
    for (const { node, register } of members)
      await node.kv.update(`${node.name}/${round}`, register, (value) => value.set(1))
    await expect.poll(() => members.map(({ node }) => node.kv.keys().length)).toEqual(Array(4).fill(4 * round))
  }
})
