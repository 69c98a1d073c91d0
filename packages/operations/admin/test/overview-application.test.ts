// Tests the application's figures in the overview: their schema, the percentile, and the polling of hosts.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createNode, memoryNetwork } from '@hearsay/node'
import type { NodeActivity } from '@hearsay/runtime/internal'
import { shardedState } from '@hearsay/sharding'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createAdmin, type MessagingCounters } from '../src/index.ts'
import type { OverviewJson } from '../src/overview/overview.ts'
import { Rate } from '../src/overview/recent.ts'
import { recentRequests } from '../src/overview/requests.ts'
import { MAX_HOST_POLLS, MAX_SHOWN_HOSTS, MAX_SHOWN_STATES, ShardedStates } from '../src/overview/sharded-states.ts'
import { apiToken, caller } from './fake-node.ts'
import { ManualSystem } from './manual-system.ts'

it('the overview of a member that uses every feature matches the OpenAPI document', async () => {
  const node = await createNode({ name: 'a', transport: memoryNetwork() })
  onTestFinished(() => node.close())
  const system = new ManualSystem()
  const call = caller(createAdmin(node, { apiToken, system }))
  const read = async () => ((await (await call('/api/v1/overview')).json()) as OverviewJson).application!
  expect(await read()).toEqual({})
  await shardedState(node, 'rooms', { load: () => ({}), methods: { touch() {} } })
  await node.topic('news').subscribe(() => {})
  node.presence('lobby').track('guest-1', {})
  node.handle('search', () => {})
  await node.request('a', 'search', 1)
  system.pass(1000)
  expect(Object.keys(await read())).toEqual(['shardedStates', 'topics', 'presence', 'requests'])
})

it.each([
  [[99, 99], { aboveMs: 0, atMostMs: 1 }],
  [[98, 100], { aboveMs: 1, atMostMs: 10 }],
  [[0, 98], { aboveMs: 10, atMostMs: null }],
])('the p99 of 100 requests in the buckets %j ignores earlier requests', (added, p99) => {
  const reading = (count: number, buckets: number[]) =>
    ({
      sentByName: new Map([['search', { count, buckets, bucketsS: [0.001, 0.01], errors: 0 }]]),
      handledByName: new Map(),
    }) as unknown as MessagingCounters
  const buckets = added.map((count) => 9000 + count)
  expect(recentRequests(reading(9000, [9000, 9000]), reading(9100, buckets), 1000)[0]!.p99).toEqual(p99)
})

it('a rate starts again after its counter restarts or the clock jumps back', () => {
  const rate = new Rate()
  expect([rate.add(5000, 100), rate.add(6000, 110)]).toEqual([null, 10])
  expect([rate.add(7000, 2), rate.add(8000, 5)]).toEqual([null, 3])
  expect([rate.add(1000, 6), rate.add(2000, 10)]).toEqual([null, 4])
})

const figures = { keys: 1, unsavedKeys: 0, calls: 0, failedCalls: 0, shardsIn: 0, shardsOut: 0 }

function polling(stateCount: number, hosts: string[], readHost: NodeActivity['readHost']) {
  const source = { hosts: () => hosts, local: () => figures }
  const shardedStates: NodeActivity['shardedStates'] = new Map(
    Array.from({ length: stateCount }, (_, at) => [`state-${at}`, source]),
  )
  const states = new ShardedStates('self', { shardedStates, readHost } as NodeActivity, new ManualSystem())
  return async () => nextTurn(states.take())
}

it('a host that stops responding loses its figures, and slow or unsupported hosts are not polled every tick', async () => {
  const polls: string[] = []
  const tick = polling(1, ['failing', 'old', 'slow'], async (member) => {
    polls.push(member)
    if (member === 'slow') return new Promise(() => {})
    if (member === 'old') return undefined
    if (polls.length > 3) throw new Error('timeout')
    return figures
  })
  await tick()
  expect((await tick())[0]!.hosts.map(({ status }) => status)).toEqual(['ok', 'unsupported', 'pending'])
  expect((await tick())[0]!.hosts[0]).toEqual({ name: 'failing', status: 'unreachable' })
  expect(polls).toEqual(['failing', 'old', 'slow', 'failing', 'failing'])
})

it('the hosts of a large cluster are polled in turn, at a bounded rate', async () => {
  const readHost = vi.fn(async () => figures)
  const names = Array.from({ length: 150 }, (_, at) => `host-${at}`)
  const tick = polling(20, names, readHost)
  const shown = MAX_SHOWN_STATES * MAX_SHOWN_HOSTS
  for (let polled = 0; polled < shown; polled += MAX_HOST_POLLS) await tick()
  expect(readHost).toHaveBeenCalledTimes(shown)
  const states = await tick()
  expect(states[0]!.hostCount).toBe(150)
  expect(states.flatMap(({ hosts }) => hosts.map(({ status }) => status))).toEqual(Array(shown).fill('ok'))
})

it('the overview has the errors and p99 of local sharded calls', async () => {
  const node = await createNode({ name: 'a', transport: memoryNetwork() })
  onTestFinished(() => node.close())
  const load = (): Promise<{ posts: number }> => Promise.reject(new Error('the database is down'))
  const rooms = await shardedState(node, 'rooms', { load, logger: false, methods: { touch() {} } })
  const system = new ManualSystem()
  const call = caller(createAdmin(node, { apiToken, system }))
  await call('/api/v1/overview')
  await expect(rooms.for('lobby').touch()).rejects.toMatchObject({ code: 'LOAD_FAILED' })
  system.pass(1000)
  const { shardedStates, requests } = ((await (await call('/api/v1/overview')).json()) as OverviewJson).application!
  expect(shardedStates!.rows[0]!.hosts[0]!.figures!.errors).toBe(1)
  expect(requests!.rows[0]).toMatchObject({ name: 'sharding/rooms/call', errors: 1, p99: expect.any(Object) })
})
