// Goal: the crash of one host costs no call that its successors have acknowledged. Method: whole nodes on virtual time.
import { expect, it } from 'vitest'
import { fail, type Room, scene } from './sharding-scene.ts'
import { upTo } from './topic-cluster.ts'

async function survivorOf({ cluster, start }: ReturnType<typeof scene>, options: Record<string, unknown>) {
  const [survivor, , crashing] = [await start('a', options), await start('b', options), await start('c', options)]
  await cluster.wait(5000)
  crashing.process.crash()
  await cluster.wait(15_000)
  return survivor
}

it.each(['throws', 'is resent'])('a save that commits and then %s is not taken for the crashed host', async (how) => {
  const stage = scene()
  const { cluster, job, finish } = stage
  let row = { count: 0, ops: [] as unknown[], version: 0 }
  let downUntilMs = 0
  const load = () =>
    cluster.world.now < downUntilMs ? fail() : { ...structuredClone(row), left: how === 'throws' ? 99 - row.count : 0 }
  const save = (_: string, state: typeof row) => {
    if (cluster.world.now < downUntilMs) fail()
    if (state.version !== row.version) return false
    row = { count: state.count, ops: how === 'throws' ? [] : [...state.ops], version: state.version + 1 }
    if (row.version !== 3) return ++state.version
    downUntilMs = cluster.world.now + 2000
    return how === 'throws' && fail()
  }
  const { rooms } = await survivorOf(stage, { load, save })
  const add = job((room) => ++(room.count as number) && how !== 'throws' && room.ops.push(room.count))
  for (const _ of upTo(50)) {
    await finish(rooms.for('x').run(add))
    await cluster.wait(400)
  }
  await cluster.wait(10_000)
  expect(row.count).toBe(50)
})

it("a crashed holder's save that overwrites its successor's goes to onConflict", async () => {
  const stage = scene()
  const { cluster, database, save, finish } = stage
  const onConflict = (_: string, kept: Room, discarded: Room) => kept.ops.push(...discarded.ops)
  const { rooms } = await survivorOf(stage, { save, onConflict })
  await finish(rooms.for('x').append('successor'))
  await cluster.wait(10_000)
  save('x', { ops: ['crashed'] })
  await cluster.wait(400_000)
  expect(database.get('x')!.ops.toSorted()).toEqual(['crashed', 'successor'])
})
