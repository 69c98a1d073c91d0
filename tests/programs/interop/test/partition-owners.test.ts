// Goal: dskit and hearsay lifecyclers manage partitions together. A partition is activated once both own it, and the
// remaining lifecycler removes abandoned partitions. Method: a real dskit store with its lifecycler, and a hearsay
// lifecycler.
import { PartitionOwner } from '@hearsay/ring'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it } from 'vitest'
import { ourNode } from '../src/our-node.ts'

const key = 'collectors/ingester-partitions'

it('a partition owned by dskit and hearsay becomes Active, and each side deletes inactive partitions of the other', async () => {
  await using go = await DskitPeer.start('go-1')
  await using node = await ourNode('ts-1', { profile: 'mimir', join: [go.address] })
  const own = (partition: number, minOwners: number) =>
    new PartitionOwner({
      key,
      store: node.kv,
      instanceId: 'ingester-ts-1',
      ownsSeveral: true,
      partition,
      minOwners,
      minOwnerAgeMs: 1000,
      deleteInactiveAfterMs: 1000,
      pollEveryMs: 200,
      removeOwnerOnLeave: true,
    })
  const { editor } = node.partitionRing(key)
  const partition = (id: number) => node.partitionRing(key).view().partition(id)
  const theirs = async () => {
    const ring = (await go.value(key, 'partitionRingDesc')) as {
      partitions?: Record<string, { state?: number }>
    } | null
    return Object.fromEntries(Object.entries(ring?.partitions ?? {}).map(([id, { state }]) => [id, state]))
  }

  // dskit creates partition 0; it alone is not enough to activate it.
  await go.ownPartition(key, 'ingester-go-0', 0, 2)
  await waitFor('we see the partition', () => partition(0))
  await new Promise((resolve) => setTimeout(resolve, 2500))
  expect(partition(0)!.isActive).toBe(false)
  const zero = own(0, 2)
  await zero.joined
  await waitFor('it is Active for both', async () => partition(0)!.isActive && (await theirs())[0] === 2)

  // dskit's lifecycler removes hearsay's partition once it is Inactive and has no owners.
  const one = own(1, 1)
  await waitFor('partition 1 is Active for dskit', async () => (await theirs())[1] === 2)
  await editor.changeState(1, 'Inactive')
  await one.leave()
  await waitFor('partition 1 is gone for both', async () => (await theirs())[1] === undefined && !partition(1))

  // In the reverse case, dskit stops and hearsay removes the partition that it left.
  await zero.leave()
  const two = own(2, 1)
  await editor.changeState(0, 'Inactive')
  await go.disownPartition()
  await waitFor('partition 0 is gone for both', async () => (await theirs())[0] === undefined && !partition(0))
  await two.leave()
  expect(go.complaints()).toEqual([])
})
