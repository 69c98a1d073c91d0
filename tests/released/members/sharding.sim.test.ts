// Goal: an upgrade from a release, and a rollback to it, move sharded state without losing, repeating or reordering a
// call. Method: its real code on virtual time, and a ledger of the acknowledged calls.

import * as today from '@hearsay/sharding'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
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
