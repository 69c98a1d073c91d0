// Goal: after `kill -9` and a restart under the default name, the ring has the same tokens and no dead entry, for
// hearsay and for dskit. Method: a process is killed twice and restarted on its port.

import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it, onTestFinished } from 'vitest'
import { NodeProcess, type ProcessOptions } from '../src/nodes/node-process.ts'
import { ourNode } from '../src/our-node.ts'

const key = 'collectors/ring'
const TOKENS = 32
const keys = Array.from({ length: 300 }, (_, index) => Math.imul(index, 2654435761) >>> 0)

/** Starts a process with the default name and instance id, and joins the ring. */
async function startReplica(options: ProcessOptions): Promise<NodeProcess> {
  const replica = await NodeProcess.start('replica', 'today', { ...options, name: undefined })
  onTestFinished(() => replica.kill())
  await replica.takePart(key, undefined, TOKENS)
  return replica
}

/** Adds a third replica to the ring of `reader`, and restarts it twice. The ring must keep its tokens each time. */
async function restartTwice(reader: NodeProcess | DskitPeer, options: ProcessOptions): Promise<void> {
  const own = { ...options, join: [reader.address], bindPort: await freePort() }
  const read = async () => (await reader.ring(key)) ?? {}
  const tokens = async () =>
    Object.values(await read())
      .map((entry) => entry.tokens.join())
      .sort()
  let replica = await startReplica(own)
  await waitFor(
    'three ACTIVE instances',
    async () => Object.values(await read()).filter(({ state }) => state === 'ACTIVE').length === 3,
  )
  const before = await tokens()
  for (let crash = 0; crash < 2; crash++) {
    const known = await read()
    await replica.kill()
    replica = await startReplica(own)
    await waitFor('the new instance', async () => Object.keys(await read()).some((id) => !(id in known)))
    expect(await tokens()).toEqual(before)
  }
}

it('a killed process that restarts on its port leaves every shard an owner and every key a quorum', async () => {
  const seed = await startReplica({})
  await using node = await ourNode(undefined, { join: [seed.address] })
  const ring = node.ring(key)
  await ring.join({ tokens: TOKENS })
  await restartTwice(seed, {})
  await waitFor('three working instances', () => ring.working().length === 3)
  for (const each of keys) {
    expect(ring.shard(`tenant-${each}`, 1).owner('job')).toBeDefined()
    expect(ring.replicas({ token: each }).instances).toHaveLength(3)
  }
})

it('dskit keeps its own entry and picks the same replicas after a killed process restarts on its port', async () => {
  await using peer = await DskitPeer.start('ingester-go')
  await peer.takePart(key, 'ingester-go', { zone: '', port: 9000, tokens: TOKENS })
  await using node = await ourNode(undefined, { profile: 'mimir', join: [peer.address] })
  const ring = node.ring(key)
  await ring.join({ tokens: TOKENS })
  await restartTwice(peer, { profile: 'mimir' })
  await peer.watch(key)
  expect(await peer.pick(keys, 'write')).toEqual(
    keys.map((each) => ring.replicas({ token: each }).instances.map(({ address }) => address)),
  )
})
