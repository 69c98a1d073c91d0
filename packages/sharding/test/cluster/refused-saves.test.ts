// Goal: without a version, `false` from `save` costs no call in an outage, and still protects another writer's row.
// Method: whole nodes on virtual time, with the acknowledged calls as the oracle.
import { expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

/** A value that a method writes, and what its column makes of it. */
const COLUMNS = {
  'rounds to cents': (call: number) => [call + 0.0137, call + 0.01],
  'rounds a half up': (call: number) => [call + 0.005, `${call}.01`],
  'rounds in a list': (call: number) => [[{ price: call + 1 / 3 }], [{ price: `${call}.3333` }]],
  'truncates text': (call: number) => [`${call} items`, `${call} it`],
}

type Outage = [column: keyof typeof COLUMNS, outageMs: number, keyCount: number, event: 'calls' | 'a deploy']

async function runOutage(...[column, outageMs, keyCount, event]: Outage) {
  const { cluster, start, save, database, job, finish } = scene()
  // The first save is read back, and must not reveal that the column alters values.
  const valuesOf = ({ ops }: Room) => (ops.length > 1 ? COLUMNS[column](ops.length) : [1, 1])
  let endMs: number | undefined
  let isFailing = false
  const options = {
    save(key: string, room: Room) {
      if (isFailing) endMs ??= cluster.world.now + outageMs
      return cluster.world.now >= (endMs ?? 0) && save(key, { ...room, value: valuesOf(room)[1] } as Room)
    },
  }
  const add = job((room) => room.ops.push(room.ops.length) && Object.assign(room, { value: valuesOf(room)[0] }))
  const first = await start('a', options)
  let host = first
  let acknowledged = 0
  async function round(waitMs: number) {
    acknowledged += (await finish(Promise.all(upTo(keyCount).map((key) => host.rooms.for(`${key}`).run(add))))).length
    await cluster.wait(waitMs)
  }
  for (const _ of upTo(3)) await round(6000)
  isFailing = true
  await round(4000)
  if (event === 'a deploy') {
    host = await start('b', options)
    await finish(first.node.leave())
  }
  await round(outageMs + 6000)
  await finish(host.node.leave())
  const stored = [...database.values()].flatMap(({ ops }) => ops)
  return { lost: acknowledged - stored.length, warnings: host.warnings }
}

it.each<Outage>([
  ['rounds to cents', 3000, 1, 'calls'],
  ['rounds to cents', 3000, 20, 'calls'],
  ['rounds a half up', 10_000, 6, 'calls'],
  ['rounds in a list', 10_000, 6, 'calls'],
  ['truncates text', 3000, 20, 'calls'],
  ['truncates text', 50_000, 1, 'calls'],
])('a column that %s loses nothing while read-only for %i ms, with %i keys and %s', async (...outage) => {
  expect((await runOutage(...outage)).lost).toBe(0)
})

it.each<Outage>([
  ['truncates text', 70_000, 1, 'calls'],
  ['rounds to cents', 20_000, 1, 'a deploy'],
])('a column that %s causes a reported loss while read-only for %i ms, with %i key and %s', async (...outage) => {
  expect(await runOutage(...outage)).toEqual({
    lost: 2,
    warnings: expect.arrayContaining(['HEARSAY_SHARDING_STATE_LOST']),
  })
})

async function startWithETag(isRenewedBySave: boolean) {
  const stage = scene()
  const row = { ops: [] as unknown[], version: 0 }
  let etag = 0
  const { rooms } = await stage.start('a', {
    load() {
      etag = row.version
      return { ops: [...row.ops] }
    },
    save(_: string, { ops }: Room) {
      if (etag !== row.version) return false
      Object.assign(row, { ops: [...ops], version: etag + 1 })
      if (isRenewedBySave) etag++
      return true
    },
  })
  async function append(op: number, waitMs = 6000) {
    await stage.finish(rooms.for('x').append(op))
    await stage.cluster.wait(waitMs)
  }
  return { row, append }
}

it('a save whose ETag only load renews does not wait for the end of an outage', async () => {
  const { row, append } = await startWithETag(false)
  for (const op of upTo(6)) {
    await append(op, 7000)
    expect(row.ops).toEqual(upTo(op + 1))
  }
})

it.each([
  [10.25, 10.26],
  [10.4, 10],
  [10.004, 10],
  [1.234, 1.235],
])("another writer's change from %d to %d is not overwritten as a rounded value", async (ours, theirs) => {
  const { row, append } = await startWithETag(true)
  for (const op of [1, 2, ours]) await append(op)
  Object.assign(row, { ops: [1, 2, theirs], version: row.version + 1 })
  await append(3, 90_000)
  expect(row.ops).toEqual([1, 2, theirs])
})
