// Goal: replacing the hosts of a release one at a time loses no call.
// Method: its real code on virtual time, under steady calls, and a ledger that is compared with the rows at the end.

import { DatabaseSync } from 'node:sqlite'
import * as today from '@hearsay/sharding'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster, type Version } from '../mixed-cluster.ts'
import { Database } from './callbacks/database.ts'

interface Room {
  ops: number[]
  version?: number
}

interface Storage {
  version?: string
  load(key: string): Promise<Room>
  save?(key: string, room: Room): Promise<unknown>
}

const HOT_KEYS = Array.from({ length: 12 }, (_, at) => `room-${at}`)
const HOST_COUNT = 3
const CALL_INTERVAL_MS = 20

const shardingOf = async (version: Version): Promise<typeof today> =>
  version === 'today' ? today : importReleased<typeof today>(version, 'sharding')

const conditional = (database: Database): Storage => ({
  version: 'version',
  load: (key) => database.read(key).then(({ ops, version }) => ({ ops, version })),
  save: async (key, room) => (await database.replace(key, room.ops, { version: room.version! })) && ++room.version! > 0,
})

/** Each creates a database, and returns the storage with which a version opens it. */
const STORAGES = {
  sqliteStorage() {
    const database = new DatabaseSync(':memory:')
    return async (version) =>
      (await shardingOf(version)).sqliteStorage(database, { table: 'rooms', initial: (): Room => ({ ops: [] }) })
  },
  'a conditional save': (database) => async () => conditional(database),
} satisfies Record<string, (database: Database) => (version: Version) => Promise<Storage>>

/** `memoryOnly` is the version of the first hosts if they have no `save`. */
async function deploy(kind: keyof typeof STORAGES, versions: readonly Version[], memoryOnly?: Version) {
  const cluster = new MixedCluster()
  const storageOf = STORAGES[kind](new Database(cluster.world))
  const problems: unknown[] = []
  let hostCount = 0
  const start = async (version: Version, seed?: { node: Parameters<MixedCluster['start']>[2] }) => {
    const name = `host-${hostCount++}`
    const node = await cluster.start(name, version, seed?.node)
    const starting = (await shardingOf(version)).shardedState(node, 'rooms', {
      ...(memoryOnly && hostCount <= HOST_COUNT ? { load: () => ({ ops: [] }) } : await storageOf(version)),
      system: cluster.processOf(name).options.system,
      logger: { warn: (message: string) => void problems.push(`${name}: ${message}`) },
      methods: { append: (room: Room, op: number) => room.ops.push(op) },
    } as never)
    const rooms = (await cluster.finish(starting)) as today.ShardedState<{ append(room: Room, op: number): number }>
    return { node, rooms, calls: [] as Promise<unknown>[] }
  }
  const hosts = [await start(memoryOnly ?? RELEASE)]
  while (hosts.length < HOST_COUNT) hosts.push(await start(memoryOnly ?? RELEASE, hosts[0]))
  await cluster.wait(4000)

  /** For each key, the acknowledged calls at the positions that their responses gave. */
  const ledger = new Map<string, number[]>()
  let callCount = 0
  const call = ({ rooms, calls }: (typeof hosts)[number], key: string): void => {
    const op = callCount++
    const ops = ledger.get(key) ?? []
    ledger.set(key, ops)
    const appended = rooms.for(key).append(op)
    calls.push(
      appended.then(
        (length) => (ops[length - 1] = op),
        (error) => problems.push(error),
      ),
    )
  }
  let isCalling = true
  const callAll = (): void => {
    if (!isCalling) return
    for (const host of hosts) call(host, HOT_KEYS[callCount % HOT_KEYS.length]!)
    // No later call saves this key, so its change survives only if the handover leads to a save.
    call(hosts[0]!, `once-${callCount}`)
    cluster.world.schedule(CALL_INTERVAL_MS, callAll)
  }
  callAll()
  for (const version of versions)
    for (let count = 0; count < HOST_COUNT; count++) {
      await cluster.wait(300)
      hosts.push(await start(version, hosts[0]))
      await cluster.wait(300)
      const old = hosts.shift()!
      await cluster.finish(Promise.all(old.calls))
      await cluster.finish(old.node.leave())
    }
  isCalling = false
  await cluster.finish(Promise.all(hosts.flatMap(({ calls }) => calls)))
  // The hosts have nothing left to save, so they may as well crash.
  for (const { node } of hosts) cluster.crash(node.name)

  const { load } = await storageOf('today')
  const rows = await cluster.finish(Promise.all(Array.from(ledger.keys(), async (key) => [key, (await load(key)).ops])))
  expect(problems).toEqual([])
  expect(Object.fromEntries(rows)).toEqual(Object.fromEntries(ledger))
  expect([...ledger.values()].flat()).toHaveLength(callCount)
}

const kinds = Object.keys(STORAGES) as (keyof typeof STORAGES)[]

it.each(kinds)('an upgrade under load loses no call with %s', (kind) => deploy(kind, ['today']))

it.each(kinds)('an upgrade and its rollback lose no call with %s', (kind) => deploy(kind, ['today', RELEASE]))

it.each(kinds.flatMap((kind) => ([RELEASE, 'today'] as const).map((from) => [kind, from] as const)))(
  'a deploy that adds %s to hosts of %s without save loses no call',
  (kind, from) => deploy(kind, ['today'], from),
)
