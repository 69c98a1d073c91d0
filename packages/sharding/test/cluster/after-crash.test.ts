// Goal: the crash of one host costs no call that its successors have acknowledged. Method: whole nodes on virtual time.
import { expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { fail, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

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
  let row = { count: 0, version: 0 }
  let downUntilMs = 0
  const load = () =>
    cluster.world.now < downUntilMs ? fail() : { ...structuredClone(row), left: how === 'throws' ? 99 - row.count : 0 }
  const save = (_: string, state: typeof row) => {
    if (cluster.world.now < downUntilMs) fail()
    if (state.version !== row.version) return false
    row = { count: state.count, version: state.version + 1 }
    if (row.version !== 3) return ++state.version
    downUntilMs = cluster.world.now + 2000
    return how === 'throws' && fail()
  }
  const { rooms } = await survivorOf(stage, { load, save })
  const add = job((room) => ++(room.count as number))
  for (const _ of upTo(50)) {
    await finish(rooms.for('x').run(add))
    await cluster.wait(400)
  }
  await cluster.wait(10_000)
  expect(row.count).toBe(50)
})

it('a merging onConflict does not undo a removal that was saved during a later pause', async () => {
  const { cluster, database, start, save, job, finish } = scene()
  const onConflict = (_: string, kept: Room, discarded: Room) => kept.ops.push(...discarded.ops)
  const options = { save, onConflict }
  const [{ rooms }, paused, crashed] = [await start('a', options), await start('b', options), await start('c', options)]
  const keys = upTo(8).map(String)
  const change = (body: (room: Room) => unknown) =>
    finish(Promise.all(keys.map((key) => rooms.for(key).run(job(body)))))
  await cluster.wait(5000)
  crashed.process.crash()
  await cluster.wait(30_000)
  await change((room) => room.ops.push('removed'))
  await cluster.wait(30_000)
  paused.process.pause(30_000)
  await cluster.wait(15_000)
  await change((room) => room.ops.pop())
  await cluster.wait(60_000)
  await change(() => {})
  await cluster.wait(10_000)
  expect(keys.flatMap((key) => database.get(key)!.ops)).toEqual([])
})

it('a durable copy is not handed over as current after a cut-off host has saved its key and restarted', async () => {
  const { cluster, database, start, saveIfCurrent, job, finish } = scene()
  const options = { save: saveIfCurrent, durable: true }
  const [cutOff, old] = [await start('a', options), await start('b', options)]
  await cluster.wait(5000)
  cutOff.process.crash()
  await cluster.wait(20_000)
  await finish(old.rooms.for('x').read())
  saveIfCurrent('x', { ops: ['removed'] })
  const { rooms } = await start('a', options)
  await finish(old.node.leave())
  await cluster.wait(30_000)
  await finish(rooms.for('x').run(job((room) => room.ops.splice(0))))
  expect(database.get('x')!.ops).toEqual([])
})
