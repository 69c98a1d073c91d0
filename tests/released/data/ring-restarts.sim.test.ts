// Goal: the tokens files and the rings that each earlier commit saved serve today's restarts, and a rollback.
// Method: their real nodes write them.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as today from '@hearsay/node'
import { DATA_WRITERS, importReleased, RELEASE, writersSince } from '@hearsay/test-kit/releases.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { Version } from '../mixed-cluster.ts'

const KEY = 'workers'
const addressOf = (host: number): string => `10.0.0.${host + 1}:7946`
const tokensById = (ring: today.Ring) =>
  Object.fromEntries(ring.instances().map(({ id, tokens }) => [id, tokens.join()]))

class Hosts extends Simulation {
  /** Starts a member in the ring, with the options that `hearsayd` has on a host named `id`. */
  async start(version: Version, host: number, id: string, options: today.RingOptions = {}, keepOnLeave = false) {
    const { createNode } = version === 'today' ? today : await importReleased<typeof today>(version, 'node')
    const process = this.hosts.at(addressOf(host)).spawn()
    const seeds = host === 0 ? [] : [addressOf(0)]
    const node = await this.finish(
      createNode({ ...process.options, name: id, join: seeds, dataDir: '/data', logger: false }),
    )
    const ring = node.ring(KEY, { instanceId: id, ...(version === 'today' && { hasHostId: true }), ...options })
    await this.finish(ring.join({ tokens: 16, lifecycler: 'classic', keepOnLeave }))
    await this.wait(6000)
    const leave = () => this.finish(node.leave().then(() => process.crash()))
    return { ring, leave, crash: async () => process.crash() }
  }
}

it.each(DATA_WRITERS)('a new host name gets the tokens from the files of %s', async (release) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'hearsay-'))
  onTestFinished(() => rm(dataDir, { recursive: true }))
  const run = async ({ createNode }: typeof today, name: string, options: today.RingOptions) => {
    const node = await createNode({ name, bindAddress: '127.0.0.1', bindPort: 0, dataDir })
    const rings = [node.ring(KEY, options), node.ring('other', { ...options, tokensFile: join(dataDir, 'file') })]
    for (const ring of rings) await ring.join()
    const tokens = rings.map((ring) => tokensById(ring)[name])
    await node.leave()
    return tokens
  }
  const before = await run(await importReleased<typeof today>(release, 'node'), 'old', {})
  expect(before.join().split(',')).toHaveLength(256)
  expect(await run(today, 'new', { hasHostId: true })).toEqual(before)
})

// The first two commits cannot run on virtual time. 09d4d519 added the mark "kept", and 0606ba66 the settings.
const WRITERS = writersSince('addca39').flatMap((writer) =>
  ['09d4d519', '0606ba66', RELEASE].includes(writer) ? [writer] : nightlyOnly(writer),
)

describe.each(WRITERS)('after an upgrade from %s', (release) => {
  it.each([
    ['leave', {}],
    ['crash', {}],
    ['leave', { tokensFile: '/tokens' }],
    ['crash', { tokensFile: '/tokens' }],
  ] as const)('a new host name gets the tokens after a %s, and keeps them in a rollback: %o', async (end, options) => {
    const hosts = new Hosts()
    const seed = await hosts.start(release, 0, 'seed')
    // Each container of a release left a file of its own in the dataDir.
    if (!('tokensFile' in options)) for (const id of ['a', 'z']) await (await hosts.start(release, 1, id)).leave()
    const old = await hosts.start(release, 1, 'old', options)
    const before = tokensById(seed.ring)
    await old[end]()
    for (const version of ['today', RELEASE, 'today'] as const) {
      const { leave } = await hosts.start(version, 1, 'new', options)
      await hosts.wait(20_000)
      expect(tokensById(seed.ring)).toEqual({ seed: before.seed, new: before.old })
      await leave()
    }
  })

  it('a host that keeps its name keeps its tokens, although a later file exists', async () => {
    const hosts = new Hosts()
    const first = await hosts.start(release, 0, 'host')
    const before = tokensById(first.ring)
    await first.leave()
    await (await hosts.start(release, 0, 'other')).leave()
    expect(tokensById((await hosts.start('today', 0, 'host')).ring)).toEqual(before)
  })

  it('its snapshot restores a kept entry, and not that of a member which left later', async () => {
    const hosts = new Hosts()
    const [first, later] = [await hosts.start(release, 0, 'first'), await hosts.start(release, 1, 'later')]
    const kept = await hosts.start(release, 2, 'kept', {}, true)
    const before = tokensById(first.ring)
    for (const { leave } of [kept, first, later]) await leave().then(() => hosts.wait(1500))
    const { ring } = await hosts.start('today', 0, 'first')
    expect(tokensById(ring)).toEqual({ first: before.first, kept: before.kept })
  })
})

it.each([...writersSince('0606ba66').map((writer) => [writer, 'today'] as const), ['today', RELEASE] as const])(
  'the ring settings that %s has saved are read by %s',
  async (writer, reader) => {
    const settings = { replicationFactor: 2, zoneAwareness: true, heartbeatTimeoutMs: 45_000 }
    const hosts = new Hosts()
    await (await hosts.start(writer, 0, 'kept', { ...settings, zone: 'a' }, true)).leave()
    // With `hasHostId`, the new instance would replace the saved one.
    const other = { ...settings, replicationFactor: 3, zone: 'b', hasHostId: false }
    const { ring } = await hosts.start(reader, 0, 'next', other, true)
    expect(ring.instances().find(({ id }) => id === 'kept')?.settings).toEqual(settings)
  },
)

it.each(writersSince('0606ba66'))(
  'the kept entries of %s outlast a full stop, and a forgotten one does not return',
  async (writer) => {
    const hosts = new Hosts()
    const start = (version: Version, host: number) => hosts.start(version, host, `m${host}`, {}, true)
    const idsOf = ({ ring }: { ring: today.Ring }) => Object.keys(tokensById(ring))
    for (const member of [await start(writer, 0), await start(writer, 1), await start(writer, 2)]) await member.crash()
    await hosts.wait(600_000)
    const seed = await start('today', 0)
    const upgraded = await start('today', 1)
    expect(idsOf(seed)).toEqual(['m0', 'm1', 'm2'])
    await upgraded.crash()
    await hosts.finish(seed.ring.forget('m2'))
    await hosts.wait(600_000)
    const rolledBack = await start(RELEASE, 1)
    await hosts.wait(120_000)
    for (const member of [seed, rolledBack]) expect(idsOf(member)).toEqual(['m0', 'm1'])
  },
)
