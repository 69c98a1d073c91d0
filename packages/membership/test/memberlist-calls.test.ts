// Every API call resolves or rejects, and an ignored promise never crashes the process. Runs complete members on
// virtual time. The test runner fails on any unhandled rejection.
import { afterEach, describe, expect, it } from 'vitest'
import type { Memberlist } from '../src/api/memberlist.ts'
import { MAX_QUEUED_ITEMS } from '../src/types/tuning.ts'
import { World } from './virtual-world.ts'

const code = (error: unknown) => (error as { code: unknown }).code
const bytes = (size: number): Uint8Array => new Uint8Array(size)

async function started(names: readonly string[]) {
  const world = new World()
  const members = await world.cluster(names, world.network({ delayMs: 1 }))
  return { world, members: members as [Memberlist, ...Memberlist[]] }
}

it('a failing call whose promise is ignored does not crash the process', async ({ onTestFinished }) => {
  const unhandled: unknown[] = []
  const record = (reason: unknown): void => void unhandled.push(reason)
  process.on('unhandledRejection', record)
  onTestFinished(() => void process.off('unhandledRejection', record))
  const { world, members } = await started(['a', 'b'])
  const [a] = members
  void a.updateMeta(bytes(1))
  void a.ping('b')
  void a.send('b', bytes(1))
  void a.join(['10.9.9.9'])
  void a.leave()
  void a.rejoin()
  const fresh = world.member('fresh', world.network(), {
    incarnationStore: { load: () => new Promise(() => {}), save: async () => {} },
  })
  void fresh.start()
  await world.finish(Promise.all([a.close(), fresh.close()]))
  void a.updateMeta()
  void a.ping('b')
  await world.pass(1000)
  await new Promise((resolve) => setImmediate(resolve))
  expect(unhandled).toEqual([])
})

it.each([
  ['a Uint8Array', Uint8Array.of(1)],
  ['a Buffer', Buffer.of(1)],
])('a payload passed as %s may be modified as soon as the call returns', async (_what, payload) => {
  const { world, members } = await started(['a', 'b'])
  const received: number[] = []
  members[1]!.on('message', (message) => received.push(message.payload[0]!))
  const sent = [members[0].send('b', payload), members[0].send('b', payload, { reliable: false })]
  members[0].broadcast('key', payload)
  payload[0] = 2
  await world.finish(Promise.all(sent))
  await world.pass(1000)
  expect([received.length >= 3, new Set(received)]).toEqual([true, new Set([1])])
})

describe('a pending call', () => {
  it('rejects when the member closes during a join', async () => {
    const world = new World()
    const system = world.system()
    const never = () => new Promise<never>(() => {})
    const member = world.member('a', world.network(), {
      system: { ...system, resolver: { addresses: never, services: never } },
    })
    await world.finish(member.start())
    const joining = member.join(['somewhere.internal']).catch(code)
    await world.finish(member.close())
    expect(await world.finish(joining)).toBe('CLOSED')
  })

  it('rejects when the member closes during startup', async () => {
    const world = new World()
    const member = world.member('a', world.network(), {
      incarnationStore: { load: () => new Promise(() => {}), save: async () => {} },
    })
    const starting = member.start().catch(code)
    await world.finish(member.close())
    expect(await world.finish(starting)).toBe('CLOSED')
  })
})

it('a join fails when another live member has the same name', async () => {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const [first] = await world.cluster(['x', 'y'], network)
  const second = world.member('x', network)
  await world.finish(second.start())
  const { seeds } = await world.finish(second.join([first!.address]))
  expect(seeds).toMatchObject([{ ok: false, nameHolder: first!.address }])
})

describe('an invalid argument', () => {
  it('is rejected with an error code', async () => {
    const { world, members } = await started(['a'])
    const [a] = members
    for (const to of [undefined, null, 7, {}] as never[])
      expect(await world.finish(a.send(to, bytes(1)).catch(code))).toBe('INVALID_ARGUMENT')
    const fresh = world.member('fresh', world.network())
    for (const delegate of [undefined, null, 7] as never[])
      expect(() => fresh.use(delegate)).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }))
  })
})

describe('broadcasts', () => {
  it('that are too large for any member are rejected', async () => {
    const { members } = await started(['a'])
    expect(() => members[0].broadcast('large', bytes(20 * 1024 * 1024 + 1))).toThrow(
      expect.objectContaining({ code: 'TOO_LARGE' }),
    )
  })

  it('that are pruned from a full queue are counted', async () => {
    const { members } = await started(['a'])
    for (let index = 0; index < MAX_QUEUED_ITEMS + 5; index++) members[0].broadcast(`${index}`, bytes(1))
    expect(members[0].metrics().drops).toEqual({ 'broadcast-queue-full': 5 })
  })
})

describe('one abort signal shared by many calls', () => {
  const warnings: Error[] = []
  const warned = (warning: Error): void => void warnings.push(warning)
  afterEach(() => void process.off('warning', warned))

  it('aborts them all without a listener leak warning', async () => {
    process.on('warning', warned)
    const { world, members } = await started(['a'])
    const stop = new AbortController()
    const seeds = Array.from({ length: 30 }, (_, index) => `10.9.9.${index}`)
    const waits = [
      members[0].join(seeds, { signal: stop.signal }).catch(code),
      ...seeds.map(() => members[0].events({ signal: stop.signal }).next()),
    ]
    stop.abort()
    const [joined, ...events] = await world.finish(Promise.all(waits))
    expect(joined).toBe('ABORTED')
    for (const event of events) expect(event).toEqual({ value: undefined, done: true })
    await new Promise((resolve) => setImmediate(resolve))
    expect(warnings).toEqual([])
  })
})
