// Goal: an upgrade from a release, and a rollback to it, move sharded state without losing, repeating or reordering a
// call. Method: its real code on virtual time. Nothing is saved, so the state survives only if it is handed over.
import { expect, it } from 'vitest'
import * as today from '../../../packages/sharding/src/index.ts'
import { importReleased, RELEASE } from '../../kit/releases.ts'
import { MixedCluster, type Version } from '../mixed-cluster.ts'

const KEYS = Array.from({ length: 12 }, (_, at) => `room-${at}`)

it.each([
  ['today', RELEASE],
  [RELEASE, 'today'],
] as const)('a host of %s hands its state to one of %s while both versions call it', async (from, to) => {
  const cluster = new MixedCluster()
  const loads: string[] = []
  const problems: unknown[] = []
  const start = async (name: string, version: Version, host: boolean) => {
    const { shardedState } = version === 'today' ? today : await importReleased<typeof today>(version, 'sharding')
    const node = await cluster.start(name, version)
    const starting = shardedState(node, 'rooms', {
      host,
      system: cluster.world.system(name),
      logger: { warn: (message) => void problems.push(message) },
      load: (key) => {
        loads.push(key)
        return { calls: [] as number[] }
      },
      methods: { append: (room, call: number) => room.calls.push(call), list: (room) => room.calls },
    })
    return { node, rooms: await cluster.finish(starting) }
  }
  const callers = [await start('caller-1', from, false), await start('caller-2', to, false)]
  const first = await start('first', from, true)

  /** For each key, the acknowledged calls at the positions that their responses gave. */
  const ledger = KEYS.map((): number[] => [])
  const calls: Promise<unknown>[] = []
  let isCalling = true
  const callAll = (): void => {
    if (!isCalling) return
    for (const [at, key] of KEYS.entries())
      for (const { rooms } of callers) {
        const call = calls.length
        const record = (length: number) => (ledger[at]![length - 1] = call)
        const appended = rooms.for(key).append(call)
        calls.push(appended.then(record, (error) => problems.push(error)))
      }
    cluster.world.schedule(10, callAll)
  }
  await cluster.finish(Promise.all(KEYS.map((key) => first.rooms.for(key).list())))
  callAll()
  await cluster.wait(50)
  const second = await start('second', to, true)
  await cluster.wait(300)
  // The join has moved some keys, and the leave moves the rest.
  for (const { rooms } of [first, second]) expect(rooms.metrics().keys).toBeGreaterThan(0)
  await cluster.finish(first.node.leave())
  isCalling = false
  await cluster.finish(Promise.all(calls))

  expect([problems, loads.toSorted()]).toEqual([[], KEYS.toSorted()])
  expect(second.rooms.metrics()).toMatchObject({ keys: KEYS.length, shards: 1024 })
  expect(await cluster.finish(Promise.all(KEYS.map((key) => second.rooms.for(key).list())))).toEqual(ledger)
  expect(ledger.flat()).toHaveLength(calls.length)
  const byCaller = ledger.flatMap((list) => [0, 1].map((caller) => list.filter((call) => call % 2 === caller)))
  expect(byCaller).toEqual(byCaller.map((list) => list.toSorted((a, b) => a - b)))
})

it.each([RELEASE])('unsaved changes from a host of %s survive a failure of their first save', async (release) => {
  const cluster = new MixedCluster()
  let row = { stock: 100, views: 7 }
  let hasFailed = false
  const start = async (name: string, version: Version) => {
    const { shardedState } = version === 'today' ? today : await importReleased<typeof today>(version, 'sharding')
    const node = await cluster.start(name, version)
    const starting = shardedState(node, 'items', {
      system: cluster.world.system(name),
      logger: { warn: () => {} },
      load: () => ({ ...row }),
      save: (_, item): void => {
        if (!hasFailed) {
          hasFailed = true
          cluster.world.schedule(5, () => void second.items.for('x').view())
          throw new Error('the table is locked')
        }
        row = { ...item }
      },
      methods: { sell: (item) => --item.stock, view: (item) => ++item.views },
    })
    return { node, items: await cluster.finish(starting) }
  }
  const first = await start('first', release)
  await cluster.finish(first.items.for('x').sell())
  const second = await start('second', 'today')
  await cluster.finish(first.node.leave())
  await cluster.wait(10_000)
  expect(row).toEqual({ stock: 99, views: 8 })
})

const SAVES = ['unconditional', 'conditional', 'durable']

it.each([RELEASE].flatMap((release) => SAVES.map((kind) => [release, kind] as const)))(
  'a deploy from %s and back loses no call with a save that is %s',
  async (release, kind) => {
    const cluster = new MixedCluster()
    const rows = new Map(KEYS.map((key) => [key, { calls: [] as number[], version: 0 }]))
    const acknowledged: number[] = []
    let losesReplies = false
    const start = async (name: string, version: Version) => {
      const { shardedState } = version === 'today' ? today : await importReleased<typeof today>(version, 'sharding')
      const node = await cluster.start(name, version)
      const starting = shardedState(node, 'rooms', {
        system: cluster.world.system(name),
        logger: false,
        host: name !== 'caller',
        durable: kind === 'durable',
        saveIntervalMs: 500,
        load: (key) => structuredClone(rows.get(key)!),
        save: (key, room): boolean => {
          if (room.version !== rows.get(key)!.version) return false
          const next = kind === 'unconditional' ? 0 : room.version + 1
          rows.set(key, { calls: [...room.calls], version: next })
          if (losesReplies) throw new Error('the connection was reset')
          room.version = next
          return true
        },
        methods: { append: (room, call: number) => room.calls.push(call) },
      })
      return { node, rooms: await cluster.finish(starting) }
    }
    const { rooms } = await start('caller', release)
    const callAll = async (): Promise<void> => {
      await cluster.finish(Promise.all(KEYS.map((key) => rooms.for(key).append(acknowledged.length))))
      acknowledged.push(acknowledged.length)
    }
    let host = await start('first', release)
    for (const version of ['today', release] as const) {
      // The copies then move with unsaved changes, and with saves whose outcome is unknown.
      losesReplies = kind !== 'durable'
      await callAll()
      await cluster.wait(500)
      const next = await start(`host-${version}`, version)
      await callAll()
      await cluster.finish(
        Promise.all([host.node.leave(), ...KEYS.map((key) => rooms.for(key).append(acknowledged.length))]),
      )
      acknowledged.push(acknowledged.length)
      losesReplies = false
      await cluster.wait(1000)
      host = next
    }
    await cluster.finish(host.node.leave())
    expect(KEYS.map((key) => rows.get(key)!.calls)).toEqual(KEYS.map(() => acknowledged))
  },
)
