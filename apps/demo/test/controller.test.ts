// Tests what the demo reports about faults. The member processes are fakes, whose notices the tests send.
import { EventEmitter } from 'node:events'
import { expect, it, onTestFinished } from 'vitest'
import { describe } from '../page/opinions.ts'
import type { Action } from '../src/actions.ts'
import type { Launcher } from '../src/cluster.ts'
import { Controller } from '../src/controller.ts'
import type { MemberProcess } from '../src/member-process.ts'

const names = ['ada', 'bob', 'cleo', 'dan']
const processes = new Map<string, EventEmitter>()

const launch: Launcher = ({ name }) => {
  const answer = async () => ({ report: { address: name, members: names.map((name) => ({ name, status: 'alive' })) } })
  const process = Object.assign(new EventEmitter(), {
    next: answer,
    request: answer,
    end: answer,
    store: { inspect: async () => undefined },
    send() {},
    onExit() {},
  })
  processes.set(name, process)
  return process as unknown as MemberProcess
}

const see = (observers: readonly string[], others: readonly string[], status: string): void => {
  for (const observer of observers)
    for (const name of others) processes.get(observer)!.emit('member', { event: 'update', name, status })
}
const store = (members: readonly string[], timestamp: number, readOnly: boolean): void => {
  for (const name of members)
    processes.get(name)!.emit('ring-stored', { at: 0, route: 'gossip', entries: { ada: { timestamp, readOnly } } })
}

async function setUp() {
  const controller = new Controller(
    { replication: 'gossip', gossipIntervalMs: 0, gossipNodes: 0, pushPullIntervalMs: 0 },
    { host: '127.0.0.1', apiToken: '' },
    launch,
  )
  onTestFinished(() => controller.close())
  await controller.cluster.start(names.length)
  store(names, 1, false)
  const perform = async (...actions: readonly Action[]): Promise<void> => {
    for (const action of actions) await controller.perform(action)
  }
  return { controller, perform, log: () => controller.log.lines.map(({ text }) => text).join('\n') }
}

const [near, far] = [names.slice(0, 2), names.slice(2)]
const killFarSide = far.map((member): Action => ({ do: 'kill', member }))
const change: Action = { do: 'change-ring', member: 'ada' }

it('logs that the sides are apart only when both have declared the other dead', async () => {
  const { perform, log } = await setUp()
  await perform({ do: 'split' }, { do: 'stall', member: 'cleo' }, { do: 'stall', member: 'dan' })
  see(near, far, 'dead')
  expect(log()).not.toContain('each side')
  see(far, near, 'dead')
  expect(log()).toContain('each side has declared the other dead')
})

it.each([
  ['each side has declared', []],
  ['its side has colour = blue', [{ do: 'write', member: 'dan', key: 'colour', value: 'blue' }]],
  ['has merged again', [{ do: 'heal' }]],
] as const)('does not log "%s" after the far side is killed', async (text, actions) => {
  const { perform, log } = await setUp()
  await perform({ do: 'split' })
  see(near, far, 'suspect')
  await perform(...actions, ...killFarSide)
  see(near, far, 'dead')
  expect(log()).toContain('all members have declared dan dead')
  expect(log()).not.toContain(text)
})

it.each(['kill', 'restart'] as const)('logs a ring change as lost after a %s of its only holder', async (action) => {
  const { perform, log } = await setUp()
  await perform(change)
  store(['ada'], 2, true)
  await perform({ do: action, member: 'ada' })
  expect(log()).toContain('the ring change is lost')
})

it.each([
  ['', [change]],
  [' (during a partition)', [{ do: 'split' }, change]],
  [' (during a partition)', [change, { do: 'split' }, { do: 'heal' }]],
  [' (during a stall)', [{ do: 'stall', member: 'bob' }, change]],
  [' (during a stall)', [change, { do: 'stall', member: 'bob' }]],
  [' (during a kill)', [{ do: 'kill', member: 'bob' }, change]],
  [' (during a kill)', [change, { do: 'kill', member: 'bob' }]],
] as const)('labels an earlier ring change with "%s" (case %#)', async (label, actions) => {
  const { controller, perform } = await setUp()
  await perform(...actions)
  store(names, 2, true)
  await perform(change)
  expect(controller.earlierSpreads).toMatchObject([{ conditions: `gossip off, push/pull off${label}` }])
})

it('a row counts the members that no longer list its member', () => {
  expect(describe(['alive', 'alive', 'unknown', 'unknown', 'dead'])).toBe('1 sees it dead, 2 unreachable, 2 alive')
})

it('a row does not call a member that has ended unreachable', () => {
  expect(describe(['left', 'unknown', 'unknown'], true)).toBe('1 sees it left, 2 gone')
})
