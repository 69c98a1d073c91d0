// Goal: unconditional saves that overlap or commit out of order lose no call that a copy still has. Method: whole nodes
// on virtual time, with a database that takes a few milliseconds.
import { expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { fail, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

/** Starts three hosts, and returns some keys that `holder` has. */
async function setUp({ cluster, start, job, finish }: ReturnType<typeof scene>, options: Record<string, unknown>) {
  const [caller, other, holder] = [await start('a', options), await start('b', options), await start('c', options)]
  await cluster.wait(5000)
  const keys: string[] = []
  for (const key of upTo(30).map(String))
    if (await finish(caller.rooms.for(key).run(job((_, host) => host === 'c')))) keys.push(key)
  const append = (op: unknown, key = keys[0]!) => finish(caller.rooms.for(key).append(op))
  return { caller, other, holder, keys, key: keys[0]!, append }
}

it('the saves of a resumed host and its successor are merged', async () => {
  const stage = scene()
  const { cluster, database, sleep } = stage
  const { holder, keys, append } = await setUp(stage, {
    save: (key: string, room: Room) => sleep(30).then(() => stage.save(key, room)),
    onConflict: (_: string, kept: Room, { ops }: Room) => (kept.ops = [...new Set([...kept.ops, ...ops])].sort()),
  })
  await cluster.wait(6000)
  for (const key of keys) await append(1, key)
  holder.process.pause(25_000)
  await cluster.wait(23_500)
  for (const key of keys) await append(2, key)
  await cluster.wait(30_000)
  expect(keys.map((key) => database.get(key)?.ops)).toEqual(keys.map(() => [1, 2]))
})

it.each(['version', 'pause', 'large state'])('a late commit is repaired despite a %s', async (twist) => {
  const stage = scene()
  const { cluster, database, finish } = stage
  let saveCount = 0
  const save = (key: string, room: Room) => {
    const row = structuredClone(twist === 'version' ? { ...room, version: (room.version ?? 0) + 1 } : room)
    if (++saveCount !== 2) return stage.save(key, Object.assign(room, row))
    cluster.world.schedule(45_000, () => stage.save(key, row))
    fail()
  }
  const limit = twist === 'large state' ? { maxSnapshotBytes: 1024 } : {}
  const { other, holder, key, append } = await setUp(stage, { save, ...limit })
  for (const op of upTo(4)) {
    await append(String(op).repeat(500))
    await cluster.wait(5000)
  }
  if (twist === 'pause') other.process.pause(12_000)
  if (twist === 'large state') await finish(holder.node.leave())
  await cluster.wait(45_000)
  expect(database.get(key)!.ops).toHaveLength(4)
})

it("a pause during a save does not roll back the successor's saves", async () => {
  const stage = scene()
  const { cluster, database } = stage
  let saveCount = 0
  const save = async (key: string, room: Room) => {
    const { process } = holder
    const step = () => new Promise<void>((resolve) => process.options.system.arm(2, resolve))
    if (saveCount++ > 0) return stage.save(key, room)
    process.pause(60_000)
    await step()
    stage.save(key, room)
    await step()
  }
  const { holder, key, append } = await setUp(stage, { save })
  await append('paused')
  await cluster.wait(15_000)
  for (const op of upTo(3)) await append(op)
  await cluster.wait(400_000)
  expect(database.get(key)!.ops).toEqual(upTo(3))
})

it('a key whose load throws is still unloaded after a crash', async () => {
  const stage = scene()
  const load = (key: string) => (stage.database.has(key) ? fail() : { ops: [] })
  const { caller, other, holder, append } = await setUp(stage, { load, save: stage.save })
  holder.process.crash()
  await stage.cluster.wait(15_000)
  await append('closed')
  await stage.cluster.wait(400_000)
  expect(caller.rooms.metrics().keys + other.rooms.metrics().keys).toBe(0)
})

it("a returning host's saved copy does not win against changes whose save is failing", async () => {
  const stage = scene()
  const { cluster, database } = stage
  let isDown = false
  const save = (key: string, room: Room) => (isDown ? fail() : stage.save(key, room))
  const { caller, other, holder, key, append } = await setUp(stage, { save })
  cluster.isolate(holder, [caller, other])
  await cluster.wait(20_000)
  await stage.finish(holder.rooms.for(key).append(1))
  await cluster.wait(6000)
  isDown = true
  await append(2)
  await cluster.wait(5000)
  cluster.network.heal()
  await cluster.wait(30_000)
  isDown = false
  await cluster.wait(10_000)
  expect(database.get(key)!.ops).toEqual([1, 2])
})

it('a correction that equals a save from ten minutes ago is not taken for its late commit', async () => {
  const stage = scene()
  const { cluster, database, finish } = stage
  let saveCount = 0
  const save = (key: string, room: Room) => (saveCount++ === 0 ? fail() : stage.save(key, room))
  const { caller, other, key, append } = await setUp(stage, { save, idleMs: 3_600_000 })
  await append(1)
  await cluster.wait(6000)
  await append(2)
  await cluster.wait(600_000)
  database.set(key, { ops: [1] })
  other.process.pause(20_000)
  await cluster.wait(30_000)
  await finish(caller.rooms.for(key).read())
  await cluster.wait(10_000)
  expect(database.get(key)!.ops).toEqual([1])
})
