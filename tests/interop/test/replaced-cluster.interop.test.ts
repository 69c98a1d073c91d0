// Goal: a hearsay member never brings the entries of a former dskit cluster into its replacement. Method: real dskit
// processes run each sequence twice, once with a dskit member in hearsay's place; dskit's ring client judges the
// writes.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { partitionRingDesc, ringDesc } from '@hearsay/ring'
import { describe, it, type TestContext } from 'vitest'
import { freePort } from '../../../scripts/free-port.mjs'
import { DskitPeer } from '../src/dskit-peer.ts'
import type { GoPeer } from '../src/go-peer.ts'
import { daemonReports } from '../src/health-reports.ts'
import { hearsay } from '../src/hearsay-command.ts'
import { NodeProcess } from '../src/nodes/node-process.ts'
import { keptLog, ourNode } from '../src/our-node.ts'
import { startDaemon } from '../src/ring-store-scene.ts'
import { waitFor } from '../src/wait-for.ts'

const KEY = 'collectors/ring'
const PUSH_PULL_MS = 500
const flags = { 'pullpush-interval': `${PUSH_PULL_MS}ms` }
const namesIn = async (member: DskitPeer | NodeProcess) => Object.keys((await member.ring(KEY)) ?? {}).sort()
const generation = (prefix: string) => [0, 1, 2].map((at) => `${prefix}-${at}`)

interface Sequence {
  /** The time for which no ingester runs. */
  readonly gapMs: number
  readonly absence?: 'pause' | 'restart'
  readonly survivorCount?: number
  readonly keepsMemberNames?: boolean
}

/** Replaces three ingesters beside the survivors, and returns the state of the new cluster. */
async function replace(kind: 'hearsay' | 'dskit', sequence: Sequence, { onTestFinished }: TestContext) {
  const { gapMs, absence, survivorCount = 1, keepsMemberNames } = sequence
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-replaced-'))
  const started: GoPeer[] = []
  onTestFinished(async () => {
    await Promise.all(started.map((each) => each.kill()))
    rmSync(folder, { recursive: true })
  })
  const startIngesters = async (prefix: string, addresses: readonly string[] = []) => {
    const peers: DskitPeer[] = []
    for (const [at, id] of generation(prefix).entries()) {
      const port = addresses[at]?.split(':')[1] ?? 0
      const peer = await DskitPeer.start(keepsMemberNames ? `member-${at}` : id, {
        ...flags,
        'memberlist.bind-port': port,
      })
      started.push(peer)
      if (peers[0]) await peer.join(peers[0].address)
      // Backdating the old heartbeats stands for an outage that is longer than the heartbeat timeout.
      const [token, heartbeatAge] = prefix === 'old' ? [2e9, 150] : [4e9, 0]
      await peer.register(KEY, id, [token + at], { zone: `zone-${at}`, addr: `127.0.0.1:${9000 + at}`, heartbeatAge })
      peers.push(peer)
    }
    return peers
  }
  const old = await startIngesters('old')
  const seeds = old.map(({ address }) => address)
  const startSurvivor = async (name: string) => {
    const tuning = { pushPull: { intervalMs: PUSH_PULL_MS } }
    const options = { profile: 'mimir', join: seeds, dataDir: join(folder, name), tuning } as const
    const survivor = await (kind === 'dskit' ? DskitPeer.start(name, flags) : NodeProcess.start(name, 'today', options))
    started.push(survivor)
    if (kind === 'dskit') await survivor.join(seeds[0]!)
    return survivor
  }
  const startSurvivors = () => Promise.all(generation('survivor').slice(0, survivorCount).map(startSurvivor))
  let survivors = await startSurvivors()
  for (const each of survivors) await waitFor('it has the old ring', async () => (await namesIn(each)).length === 3)
  // Lets the gossip about the registrations end.
  await sleep(2000)

  for (const each of survivors) {
    if (absence === 'pause') process.kill(each.pid, 'SIGSTOP')
    if (absence === 'restart') await (each instanceof NodeProcess ? each.leave() : each.stop())
  }
  await Promise.all(old.map((each) => each.kill()))
  await sleep(gapMs)
  const peers = await startIngesters('new', seeds)
  if (absence === 'pause') for (const { pid } of survivors) process.kill(pid, 'SIGCONT')
  if (absence === 'restart') survivors = await startSurvivors()
  if (kind === 'hearsay')
    for (const each of survivors) {
      await each.join(seeds[0]!)
      await waitFor('it has the new ring', async () => (await namesIn(each)).includes('new-2'))
    }
  await sleep(8 * PUSH_PULL_MS)

  const rings = await Promise.all(peers.map(namesIn))
  await peers[0]!.watch(KEY)
  const keys = Array.from({ length: 30 }, (_, at) => at * 1e8)
  const writes = await Promise.allSettled(keys.map((key) => peers[0]!.pick([key], 'write')))
  const revived = [...new Set(rings.flat())].filter((name) => name.startsWith('old'))
  return { revived, failedWrites: writes.filter(({ status }) => status === 'rejected').length, survivors }
}

describe('a dskit cluster that is replaced at the same addresses', () => {
  it.for<[string, Sequence]>([
    ['immediately', { gapMs: 0 }],
    ['beside two survivors', { gapMs: 4000, survivorCount: 2 }],
    [
      'under the same member names, while the survivor is paused',
      { gapMs: 4000, absence: 'pause', keepsMemberNames: true },
    ],
    ['while the survivor is stopped with its dataDir', { gapMs: 0, absence: 'restart' }],
  ])('%s gets no old entry from hearsay, and fails no more writes than beside dskit', async ([, sequence], context) => {
    const { expect } = context
    const [ours, theirs] = await Promise.all([
      replace('hearsay', sequence, context),
      replace('dskit', sequence, context),
    ])
    expect(ours).toMatchObject({ revived: [], failedWrites: 0 })
    // Shows that the judge notices revived entries, which a surviving dskit member does send.
    expect(theirs.failedWrites > 0).toBe(theirs.revived.length > 0)
    for (const each of ours.survivors)
      await waitFor('hearsay has only the new ring', async () => `${await namesIn(each)}` === `${generation('new')}`)
  })
})

it.for(['hearsay', 'dskit'])(
  'a paused server does not reach the replacement through a %s member',
  async (kind, { expect }) => {
    await using paused = await DskitPeer.start('querier', flags)
    await paused.register(KEY, 'old', [1], { heartbeatAge: 150 })
    const port = await freePort()
    const tuning = { probe: { intervalMs: 300, timeoutMs: 150 }, rejoin: { intervalMs: 500 }, streamTimeoutMs: 1000 }
    const options = { profile: 'mimir', join: [paused.address, `127.0.0.1:${port}`], tuning } as const
    await using member = await (kind === 'dskit'
      ? DskitPeer.start('member', flags)
      : NodeProcess.start('member', 'today', options))
    await member.join(paused.address)
    process.kill(paused.pid, 'SIGSTOP')
    await using next = await DskitPeer.start('next', { ...flags, 'memberlist.bind-port': port })
    try {
      await next.register(KEY, 'new', [2])
      if (kind === 'hearsay') await waitFor('it has reconnected', async () => (await namesIn(member)).includes('new'))
    } finally {
      process.kill(paused.pid, 'SIGCONT')
    }
    await sleep(8 * PUSH_PULL_MS)
    expect([await namesIn(next), await namesIn(paused)]).toEqual([['new'], ['old']])
  },
)

it.for([
  ['joins a restarted server if all instances are running', 0, 'seed-0000000b', false],
  ['declines, with a warning, to merge another deployment', 0, 'other', true],
  ["declines, with a warning, a server's namesake at another address", 0, 'survivor-0000000b', true],
  ['declines, with a warning, to bring a stopped instance to a restarted server', 150, 'seed-0000000b', true],
] as const)('a seed retry %s', async ([, heartbeatAge, name, shouldDecline], { expect }) => {
  await using survivor = await DskitPeer.start('survivor', flags)
  if (heartbeatAge > 0) await survivor.register(KEY, 'old', [1], { heartbeatAge })
  else await survivor.takePart(KEY, 'old', { zone: '', port: 9000, tokens: 1 })
  const port = await freePort()
  await using before = await DskitPeer.start('seed-0000000a', { ...flags, 'memberlist.bind-port': port })
  await before.join(survivor.address)
  const { logger, lines } = keptLog()
  await using node = await ourNode('ours', {
    profile: 'mimir',
    join: [survivor.address, `127.0.0.1:${port}`],
    tuning: { rejoin: { intervalMs: 1000 } },
    logger,
  })
  await before.stop()
  await waitFor('the seed has left', () => node.member('seed-0000000a')?.status === 'left')
  await using seed = await DskitPeer.start(name, { ...flags, 'memberlist.bind-port': port })
  const isDeclined = () => lines.some(({ fields }) => fields.code === 'HEARSAY_REJOIN_DECLINED')
  await waitFor('the seed is retried', async () => isDeclined() || (await namesIn(seed)).includes('old'))
  expect([isDeclined(), node.member(name) === undefined]).toEqual([shouldDecline, shouldDecline])
})

it.for([
  ['is joined if neither group has a ring', false],
  ['is declined if only one group has a stopped instance', true],
] as const)("a provider's new seed %s", async ([, shouldDecline], { expect }) => {
  await using near = await DskitPeer.start('near', flags)
  await using far = await DskitPeer.start('far', flags)
  if (shouldDecline) await near.register(KEY, 'stopped', [2], { heartbeatAge: 100 })
  const { logger, lines } = keptLog()
  const seeds = [near.address]
  await using node = await ourNode('ours', {
    profile: 'mimir',
    join: [{ name: 'list', seeds: () => [...seeds] }],
    rejoinIntervalMs: 200,
    logger,
  })
  seeds.push(far.address)
  const isDeclined = () => lines.some(({ fields }) => fields.code === 'HEARSAY_REJOIN_DECLINED')
  await waitFor('the seed is tried', () => isDeclined() || node.member('far'))
  expect([isDeclined(), node.member('far') === undefined]).toEqual([shouldDecline, shouldDecline])
})

it.for([
  ['removes that instance from its own cluster', 1000, ['other']],
  ['spares a namesake in a replacement', 2000, ['ingester', 'other']],
] as const)('a removal during a break %s', async ([, registeredAt, expected], { expect }) => {
  await using before = await DskitPeer.start('before', flags)
  await using after = await DskitPeer.start('after', flags)
  const instance = { addr: '127.0.0.1:9000', heartbeatAge: 100 }
  await before.register(KEY, 'ingester', [1], { ...instance, registeredAt: 1000 })
  await after.register(KEY, 'ingester', [1], { ...instance, registeredAt })
  await after.register(KEY, 'other', [2])
  await using node = await ourNode('ours', { profile: 'mimir', join: [before.address], logger: false })
  await before.stop()
  await waitFor('contact has ended', () => node.kv.remembered(KEY).length > 0)
  await node.kv.update(KEY, ringDesc, (ring) => ring.with([['ingester', undefined]]))
  await node.join([after.address])
  await sleep(8 * PUSH_PULL_MS)
  await waitFor('both agree', async () => `${await namesIn(after)}` === `${node.kv.get(KEY, ringDesc)?.names()}`)
  expect(await namesIn(after)).toEqual(expected)
})

it.for([
  [true, [1]],
  [false, [0, 1]],
] as const)(
  'with hasForeignOwners: %s, a replacement gets the partitions %j',
  async ([hasForeignOwners, ids], { expect }) => {
    await using before = await DskitPeer.start('before', flags)
    await using after = await DskitPeer.start('after', flags)
    await before.ownPartition('parts', 'consumer', 0, 1)
    await using node = await ourNode('ours', { profile: 'mimir', join: [before.address], logger: false })
    await node.partitionRing('parts').own({ partition: 1, instanceId: 'worker', hasForeignOwners }).joined
    await before.kill()
    await node.join([after.address])
    await sleep(4 * PUSH_PULL_MS)
    await node.close()
    await using reader = await ourNode('reader', { profile: 'mimir', join: [after.address], logger: false })
    expect([...reader.kv.get('parts', partitionRingDesc)!.partitions.keys()].sort()).toEqual(ids)
  },
)

it('returns to its running servers after it has met only a restarted seed', async ({ expect }) => {
  const quiet = { 'pullpush-interval': '1h' }
  await using ingester = await DskitPeer.start('ingester', quiet)
  await ingester.takePart(KEY, 'ingester', { zone: '', port: 9000, tokens: 1 })
  const atPort = { ...quiet, 'memberlist.bind-port': await freePort() }
  await using before = await DskitPeer.start('seed-0000000a', atPort)
  await before.join(ingester.address)
  const tuning = { probe: { intervalMs: 300, timeoutMs: 150 }, rejoin: { intervalMs: 500 }, streamTimeoutMs: 1000 }
  const join = [before.address, ingester.address]
  await using node = await ourNode('ours', { profile: 'mimir', join, tuning, logger: false })
  await before.stop()
  process.kill(ingester.pid, 'SIGSTOP')
  const resume = () => void process.kill(ingester.pid, 'SIGCONT')
  using _ = { [Symbol.dispose]: resume }
  await waitFor('the ingester is lost', () => node.member('ingester')?.status === 'dead')
  await using seed = await DskitPeer.start('seed-0000000b', atPort)
  await waitFor('the seed is joined', () => node.member('seed-0000000b'))
  resume()
  await waitFor('the seed has a ring', async () => (await namesIn(seed)).length > 0)
  expect(await namesIn(seed)).toEqual(['ingester'])
})

it('gives the ring to a server that it brings into the cluster', async ({ expect }) => {
  const quiet = { 'pullpush-interval': '1h', 'gossip-interval': '1h' }
  await using ingester = await DskitPeer.start('ingester', quiet)
  await using seed = await DskitPeer.start('seed', quiet)
  await ingester.register(KEY, 'ingester', [1])
  await using node = await ourNode('ours', { profile: 'mimir', join: [ingester.address], logger: false })
  await node.join([seed.address])
  await waitFor('the seed has a ring', async () => (await namesIn(seed)).length > 0)
  expect(await namesIn(seed)).toEqual(['ingester'])
})

it('delivers a removal from a break before it leaves', async ({ expect }) => {
  await using go = await DskitPeer.start('loki', { 'pullpush-interval': '1h' })
  await go.register(KEY, 'dead', [1], { heartbeatAge: 900 })
  await using node = await ourNode('ours', { profile: 'mimir', join: [go.address], logger: false })
  process.kill(go.pid, 'SIGSTOP')
  try {
    await waitFor('contact has ended', () => node.kv.remembered(KEY).length > 0)
    await node.kv.update(KEY, ringDesc, (ring) => ring.with([['dead', undefined]]))
  } finally {
    process.kill(go.pid, 'SIGCONT')
  }
  await node.leave()
  expect(await namesIn(go)).toEqual([])
})

it('marks a ring as old in `ring`, `lookup` and the live page once its servers are gone', async ({ expect }) => {
  await using go = await DskitPeer.start('loki')
  await go.register(KEY, 'ingester', [1])
  const { ready } = await startDaemon(`-memberlist.join=${go.address}`)
  const run = async (...argv: string[]) => (await hearsay(...argv, `--http=${ready.http}`)).out
  expect(await run('ring', KEY)).not.toContain('old')
  await go.kill()
  await waitFor('the entry is marked', async () => /^ingester .* old$/m.test(await run('ring', KEY)))
  expect(await run('lookup', KEY, '--token=0', '--rf=1')).toContain('lost contact')
  expect((await daemonReports(ready.http!)).findings[0]).toMatchObject({ code: 'RING_REMEMBERED', ring: KEY })
})

it("logs no warning about the seed of the servers' usage reports", async ({ expect }) => {
  await using go = await DskitPeer.start('loki')
  await go.ask('setUsageSeed', { key: 'collectors/usagestats_token' })
  const { logger, lines } = keptLog()
  await using node = await ourNode('ours', { profile: 'mimir', join: [go.address], logger })
  expect(node.kv.undeclared().map(({ key }) => key)).toEqual(['collectors/usagestats_token'])
  expect(lines.filter(({ level }) => level === 'warn')).toEqual([])
})
