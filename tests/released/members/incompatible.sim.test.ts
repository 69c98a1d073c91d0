// Goal: a member that is too old to connect is refused with one message, and keeps its sharded keys until it has gone.
// Method: the real code of ac46a89, whose hello lacks a required flag, on virtual time.

import { register } from '@hearsay/node'
import * as today from '@hearsay/sharding'
import { importReleased } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster, type Version } from '../mixed-cluster.ts'

const TOO_OLD = 'ac46a89'

it.each([
  ['a', 'b'],
  ['b', 'a'],
])(
  'member %s is too old for member %s, which names it in one warning and still gossips with it',
  async (oldName, name) => {
    const cluster = new MixedCluster()
    const old = await cluster.start(oldName, TOO_OLD)
    const node = await cluster.start(name, 'today')
    const released = await importReleased<{ register: typeof register }>(TOO_OLD, 'node')
    for (const member of [old, node]) member.handle('ping', () => 'pong')
    for (let round = 0; round < 20; round++) {
      await expect(cluster.finish(node.request(oldName, 'ping'))).rejects.toMatchObject({ code: 'NOT_SUPPORTED' })
      // The old member reports a lost connection if it has just accepted one that the other then closed.
      await expect(cluster.finish(old.request(name, 'ping'))).rejects.toMatchObject({
        code: expect.stringMatching(/^(NOT_SUPPORTED|CONNECTION_LOST)$/),
      })
      await cluster.finish(node.kv.update('round', register, (state) => state.set(round)))
      await cluster.wait(30_000)
      expect(old.kv.get('round', released.register)?.value).toBe(round)
    }
    expect(node.members().map(({ status }) => status)).toEqual(['alive', 'alive'])
    expect(cluster.warningsOf(name)).toMatchObject([{ code: 'HEARSAY_MEMBER_INCOMPATIBLE', member: oldName }])
  },
)

it('no key of a host that is too old is loaded again until that host has left', async () => {
  const cluster = new MixedCluster()
  const keys = Array.from({ length: 20 }, (_, at) => `room-${at}`)
  const rows = new Map<string, { count: number; version: number }>()
  const loads: string[] = []
  const start = async (name: string, version: Version) => {
    const { shardedState } = version === 'today' ? today : await importReleased<typeof today>(version, 'sharding')
    const node = await cluster.start(name, version)
    const starting = shardedState(node, 'rooms', {
      system: cluster.world.system(name),
      logger: false,
      load: (key) => {
        loads.push(name)
        return { count: 0, version: 0, ...rows.get(key) }
      },
      ...(version === 'today' && { version: 'version' as const }),
      save: (key, room) => {
        if (room.version !== (rows.get(key)?.version ?? 0)) return false
        room.version++
        rows.set(key, { ...room })
        return true
      },
      methods: { add: (room) => ++room.count },
    })
    return { node, rooms: await cluster.finish(starting) }
  }
  const old = await start('old', TOO_OLD)
  await cluster.finish(Promise.all(keys.map((key) => old.rooms.for(key).add())))
  const current = await start('current', 'today')
  for (let round = 0; round < 3; round++) {
    const outcomes = await cluster.finish(Promise.allSettled(keys.map((key) => current.rooms.for(key).add())))
    expect(outcomes.filter(({ status }) => status === 'fulfilled')).toEqual([])
    await cluster.wait(60_000)
  }
  expect(loads).not.toContain('current')
  await cluster.finish(old.node.leave(), 600_000)
  await cluster.wait(60_000)
  expect(await cluster.finish(Promise.all(keys.map((key) => current.rooms.for(key).add())))).toEqual(keys.map(() => 2))
})
