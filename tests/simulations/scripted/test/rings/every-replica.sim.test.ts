// Goal: a call with `everyReplica` resolves only when all replicas have the write. Method: whole nodes on virtual time.
import { put, ReplicatedStore } from '@hearsay/test-kit/simulation/replicated-store.ts'
import { expect, it } from 'vitest'

const write = (cluster: ReplicatedStore, everyReplica: boolean) =>
  cluster.finish(cluster.ring.rpc(put).quorum('key', { key: 'key', version: 1 }, { everyReplica }))

it('rejects while one of three replicas fails, where a quorum succeeds', async () => {
  const cluster = await ReplicatedStore.create()
  const [failing] = await cluster.add(['a', 'b', 'c'])
  expect(await write(cluster, true)).toHaveLength(3)
  failing!.stopPuts()
  await expect(write(cluster, true)).rejects.toMatchObject({ code: 'NO_QUORUM' })
  expect(await write(cluster, false)).toHaveLength(2)
})

it('also needs a replica that is still copying the key', async () => {
  const cluster = await ReplicatedStore.create()
  await cluster.add(['a', 'b'])
  await cluster.fill()
  const slowly = () => new Promise<void>((resolve) => cluster.world.schedule(3000, resolve))
  const joiner = await cluster.finish(cluster.open('c', { hooks: { write: slowly } }))
  joiner.stopPuts()
  const joining = joiner.join()
  await cluster.wait(1000)
  await expect(write(cluster, true)).rejects.toMatchObject({ code: 'NO_QUORUM' })
  expect(await write(cluster, false)).toHaveLength(2)
  await cluster.finish(joining, 120_000)
})

it('is refused in a ring without handover, whose entries cannot name all replicas', async () => {
  const cluster = await ReplicatedStore.create()
  await cluster.add(['a', 'b', 'c'], () => ({ hooks: null }))
  await expect(write(cluster, true)).rejects.toMatchObject({ code: 'OPTION_INVALID' })
})
