// Goal: joining continues after the first round as configured.
// Method: nodes on a memory network.

import { SeedJoiner } from '@hearsay/discovery'
import { Memberlist } from '@hearsay/membership'
import { backoff } from '@hearsay/runtime/internal'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import type { NodeError } from '../src/errors.ts'
import { failure, soon, start, statuses } from './nodes.ts'

const network = () => {
  const made = memoryNetwork()
  return { at: (host: number) => made.transport(`10.0.0.${host}:7946`), seed: (host: number) => `10.0.0.${host}:7946` }
}

describe('the first join round', () => {
  const twenty = Array.from({ length: 20 }, (_, index) => 31 + index)

  it('joins the only running seed out of twenty', async () => {
    const { at, seed } = network()
    await start({ name: 'b', transport: at(40) })
    const a = await start({ name: 'a', transport: at(1), join: twenty.map(seed), requireJoin: true })
    expect(statuses(a)).toEqual({ a: 'alive', b: 'alive' })
    expect(a.seeds().filter(({ outcome }) => outcome === 'failed')).toHaveLength(19)
  })

  it('fails and closes the port when two members are required but only one is reachable', async () => {
    const { at, seed } = network()
    await start({ name: 'b', transport: at(40) })
    const options = { name: 'a', join: twenty.map(seed), requireJoin: true, joinMinNodes: 2 }
    const error = await failure({ ...options, transport: at(1) })
    expect(error).toMatchObject({ code: 'JOIN_FAILED', message: expect.stringContaining('fewer than 2 members') })
    expect(error.seeds.find(({ seed }) => seed === '10.0.0.40:7946')?.outcome).toBe('joined')
    await start({ name: 'c', transport: at(41) })
    await start({ ...options, name: 'a', transport: at(1) })
  })

  it('counts the node itself as joined, without a warning, when it is a seed', async () => {
    const { at, seed } = network()
    const warnings: string[] = []
    const logger = { debug() {}, info() {}, warn: (text: string) => warnings.push(text), error: console.error }
    const a = await start({ name: 'a', transport: at(1), join: [seed(1)], requireJoin: true, logger })
    expect(a.joined).toBe(true)
    expect(a.seeds()).toEqual([{ seed: seed(1), outcome: 'joined' }])
    expect(warnings).toEqual([])
    expect(
      await failure({ name: 'b', transport: at(2), join: [seed(2), seed(3)], requireJoin: true, joinMinNodes: 2 }),
    ).toMatchObject({ code: 'JOIN_FAILED' })
  })

  it('does not count a node as joined if it reaches only itself among several seeds, until another member contacts it', async () => {
    const { at, seed } = network()
    const errors: NodeError[] = []
    const options = { joinRetry: { minBackoffMs: 1, maxBackoffMs: 2, maxRetries: 2 }, rejoinIntervalMs: 20 }
    const onJoinFailed = (error: NodeError) => errors.push(error)
    const join = [seed(1), seed(2)]
    const a = await start({ name: 'a', transport: at(1), join, requireJoin: true, onJoinFailed, ...options })
    expect(a.joined).toBe(false)
    await new Promise((resolve) => setTimeout(resolve, 50))
    await start({ name: 'c', transport: at(3), join: [seed(1)] })
    await soon(() => expect(a.joined).toBe(true))
    expect(errors).toEqual([])
  })
})

describe('a seed that started later', () => {
  it('counts as joined once it is a live member', async () => {
    const { at, seed } = network()
    await start({ name: 'b', transport: at(2) })
    const a = await start({ name: 'a', transport: at(1), join: [seed(2), seed(3)] })
    expect(a.seeds()).toMatchObject([{ outcome: 'joined' }, { outcome: 'failed' }])
    await start({ name: 'c', transport: at(3), join: [seed(2)] })
    const joined = [2, 3].map((host) => ({ seed: seed(host), outcome: 'joined' }))
    await soon(() => expect(a.seeds()).toEqual(joined))
  })
})

describe('later join rounds', () => {
  it('call onJoinFailed once after the last retry, and keep retrying', async () => {
    const { at, seed } = network()
    const errors: NodeError[] = []
    const a = await start({
      name: 'a',
      transport: at(1),
      join: [seed(2)],
      joinRetry: { minBackoffMs: 1, maxBackoffMs: 2, maxRetries: 3 },
      rejoinIntervalMs: 20,
      onJoinFailed: (error) => errors.push(error),
    })
    await soon(() => expect(errors).toHaveLength(1))
    expect(errors[0]).toMatchObject({ code: 'JOIN_FAILED', seeds: [{ seed: seed(2), outcome: 'failed' }] })
    await start({ name: 'b', transport: at(2) })
    await soon(() => expect(a.joined).toBe(true))
    expect(errors).toHaveLength(1)
  })

  it('never call onJoinFailed with maxRetries 0', async () => {
    const { at, seed } = network()
    const errors: NodeError[] = []
    const joinRetry = { minBackoffMs: 1, maxBackoffMs: 1, maxRetries: 0 }
    const onJoinFailed = (error: NodeError) => errors.push(error)
    const a = await start({ name: 'a', transport: at(1), join: [seed(2)], joinRetry, onJoinFailed })
    await new Promise((resolve) => setTimeout(resolve, 50))
    await start({ name: 'b', transport: at(2) })
    await soon(() => expect(a.joined).toBe(true))
    expect(errors).toEqual([])
  })

  it('contact rejoinSeeds every rejoinEveryMs, even when other members are known or an earlier attempt failed', async () => {
    const { at, seed } = network()
    await start({ name: 'b', transport: at(2) })
    const a = await start({
      name: 'a',
      transport: at(1),
      join: [seed(2)],
      rejoinSeeds: [seed(3)],
      rejoinEveryMs: 20,
    })
    expect(statuses(a)).toEqual({ a: 'alive', b: 'alive' })
    await new Promise((resolve) => setTimeout(resolve, 60))
    await start({ name: 'c', transport: at(3) })
    await soon(() => expect(statuses(a)).toEqual({ a: 'alive', b: 'alive', c: 'alive' }))
    expect(a.seeds()).toEqual([{ seed: seed(2), outcome: 'joined' }])
  })
})

describe('a seed function whose result changes', () => {
  it('is called again even though other members are known', async () => {
    const { at, seed } = network()
    const seeds = [seed(2)]
    for (const host of [2, 3]) await start({ name: `m${host}`, transport: at(host) })
    const a = await start({ name: 'a', transport: at(1), join: [() => seeds], rejoinIntervalMs: 20 })
    expect(statuses(a)).toEqual({ a: 'alive', m2: 'alive' })
    seeds.push(seed(3))
    await soon(() => expect(statuses(a)).toEqual({ a: 'alive', m2: 'alive', m3: 'alive' }))
  })
})

describe('invalid join options', () => {
  it.each([
    [{ joinMinNodes: 0, rejoinSeeds: [''], rejoinEveryMs: -1 }, ['joinMinNodes', 'rejoinEveryMs', 'rejoinSeeds']],
    [{ joinRetry: { minBackoffMs: 0, maxRetries: 0.5, pause: 1 } }, ['pause', 'minBackoffMs', 'maxRetries']],
    [{ joinRetry: { minBackoffMs: 9, maxBackoffMs: 8 } }, ['minBackoffMs']],
    [{ joinRetry: 3, onJoinFailed: 'no' }, ['joinRetry', 'onJoinFailed']],
  ])('%j are rejected with their paths', async (options, paths) => {
    const error = await failure({ transport: memoryNetwork(), ...options } as never)
    expect(error.problems.map(({ path }) => path.replace('joinRetry.', ''))).toEqual(paths)
  })
})

describe('join retry delays', () => {
  const bounds = (minMs: number, maxMs: number, count: number) => {
    const [low, high] = [backoff(minMs, maxMs, () => 0), backoff(minMs, maxMs, () => 1)]
    return Array.from({ length: count }, () => [low(), high()])
  }

  it('are jittered and double up to the maximum', () => {
    expect(bounds(1, 60, 7)).toEqual([
      [1, 2],
      [2, 4],
      [4, 8],
      [8, 16],
      [16, 32],
      [32, 60],
      [32, 60],
    ])
    expect(bounds(5, 5, 2)).toEqual([
      [5, 5],
      [5, 5],
    ])
  })
})

it('resolves the IP addresses of seeds from every kind of source before the first round', async () => {
  const join = [
    '10.0.0.1:7000',
    '[fd00::1]:7946',
    () => ['10.0.0.2'],
    () => ['no port:x'],
    () => Promise.reject(new Error('no')),
  ]
  const joiner = new SeedJoiner(new Memberlist({ transport: memoryNetwork() }), { join, logger: false })
  expect([...(await joiner.ips())].sort()).toEqual(['10.0.0.1', '10.0.0.2', 'fd00::1'])
  // A provider that never responds does not block startup.
  const slow = new SeedJoiner(new Memberlist({ transport: memoryNetwork() }), {
    join: [() => new Promise(() => {})],
    joinTimeoutMs: 10,
    logger: false,
  })
  expect(await slow.ips()).toEqual([])
})
