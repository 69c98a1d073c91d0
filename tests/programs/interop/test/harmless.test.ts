// Goal: by default, hearsay changes nothing that another program created. Method: real dskit peers, etcd and Consul;
// what dskit reads and logs afterwards is what counts.
import { writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { compressSnappy, FieldWriter } from '@hearsay/encoding'
import { PartitionRing, type RingStore, ringDesc } from '@hearsay/ring'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { StorePeer } from '@hearsay/test-kit/go/store-peer.ts'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { ringServers } from '@hearsay/test-kit/servers/ring-servers.ts'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { hearsay } from '../src/hearsay-command.ts'
import { ourNode } from '../src/our-node.ts'
import { closedAfterTest, KEY, ringOn, startDaemon, useServerFolders } from '../src/ring-store-scene.ts'

useServerFolders()

/** Longer than the default of ten heartbeat timeouts. */
const DOWN_SECONDS = 11 * 60
const inRing = ['-profile=lan', `-ring.key=${KEY}`, '-ring.heartbeat-period=200ms']

const backdate = (store: RingStore, id: string): Promise<unknown> =>
  store.update(KEY, ringDesc, (ring) => {
    const entry = ring.get(id)!
    return ring.with([[id, entry.with({ timestamp: Number(entry.timestamp) - DOWN_SECONDS })]])
  })

const forgottenIn = (log: string): string[] =>
  log
    .split('\n')
    .flatMap((line) => (line.includes('HEARSAY_RING_INSTANCE_FORGOTTEN') ? [/[a-z]+-down/.exec(line)![0]] : []))

/** A stored ring whose map in `field` has one entry, with these integer fields. */
function storedEntry(field: number, name: string, integers: Readonly<Record<number, number>>): Uint8Array {
  const message = new FieldWriter()
  message.message(field, (pair) => {
    pair.text(1, name)
    pair.message(2, (value) => {
      for (const [number, integer] of Object.entries(integers)) value.uint(Number(number), integer)
    })
  })
  return compressSnappy(message.finish())
}

describe.each(['etcd', 'consul'] as const)('a ring in %s', (name) => {
  it("removes hearsay's own stale instances, removes dskit's only on request, and logs each removal", async () => {
    await using server = await ringServers[name]()
    const flags = [`-ingester.ring.store=${name}`, ...server.flags]
    await using go = await StorePeer.start(flags)
    await using down = await StorePeer.start(flags)
    const store = closedAfterTest(server.open())
    await using crashed = await ourNode('ours-down', { ringStore: closedAfterTest(server.open()) })
    await Promise.all([go.join('ring', 'go'), down.join('ring', 'go-down'), crashed.ring(KEY).join()])
    await Promise.all([down.kill(), crashed.close()])
    for (const id of ['go-down', 'ours-down']) await backdate(store, id)
    const before = (await go.ring('ring'))['go-down']
    expect(before?.tokens).toHaveLength(16)

    const ours = [...inRing, `-ring.store=${name}`, ...server.flags.map((flag) => flag.replace('-ingester.ring.', '-'))]
    const usual = await startDaemon(...ours, '-ring.instance-id=usual')
    await waitFor('it logs a removal', () => forgottenIn(usual.log()).length > 0, { view: usual.log })
    expect(await go.ring('ring')).not.toHaveProperty('ours-down')
    expect((await go.ring('ring'))['go-down']).toEqual(before)

    const asked = await startDaemon(...ours, '-ring.instance-id=asked', '-ring.auto-forget-unhealthy-periods=10')
    await waitFor('it logs a removal', () => forgottenIn(asked.log()).length > 0, { view: asked.log })
    expect(await go.ring('ring')).not.toHaveProperty('go-down')
    expect([forgottenIn(usual.log()), forgottenIn(asked.log())]).toEqual([['ours-down'], ['go-down']])
    await Promise.all([usual.stop(), asked.stop()])
  })

  it("keeps a server's entry when hearsayd defaults to the same instance id", async () => {
    await using server = await ringServers[name]()
    await using go = await StorePeer.start([`-ingester.ring.store=${name}`, ...server.flags])
    await go.join('ring', hostname())
    const before = (await go.ring('ring'))[hostname()]!
    const flags = server.flags.map((flag) => flag.replace('-ingester.ring.', '-'))
    const daemon = await startDaemon(...inRing, `-ring.store=${name}`, ...flags)
    await expect(daemon.failed).rejects.toMatchObject({ cause: { code: 'INSTANCE_ID_TAKEN' } })
    await daemon.stop()
    expect(await go.ring('ring')).toEqual({ [hostname()]: { ...before, timestamp: expect.anything() } })
  })

  it('preserves entries with timestamp 0 and entries in the state LEFT when hearsay writes to it', async () => {
    await using server = await ringServers[name]()
    await using go = await StorePeer.start([`-ingester.ring.store=${name}`, ...server.flags])
    const store = closedAfterTest(server.open())
    // Field 2 of an instance is its timestamp, and field 3 its state.
    for (const [key, fields] of Object.entries({ undated: { 3: 1 }, left: { 2: 1000, 3: 4 } })) {
      await server.put(`collectors/${key}`, storedEntry(1, 'theirs', fields))
      const before = await go.ring(key)
      expect(Object.keys(before)).toEqual(['theirs'])
      const ring = ringOn(store, 'ours', { key: `collectors/${key}` })
      await ring.join({ tokens: 4 })
      await ring.setReadOnly(true)
      expect(await go.ring(key)).toEqual({ ...before, ours: expect.anything() })
      await ring.leave()
      expect(await go.ring(key)).toEqual(before)
    }

    await server.put('collectors/partitions', storedEntry(2, 'theirs', { 1: 7, 2: 1 }))
    const { owners } = (await go.partitions('partitions'))!
    expect(Object.keys(owners)).toEqual(['theirs'])
    const partitions = new PartitionRing({ key: 'collectors/partitions', store })
    await closedAfterTest(partitions.own({ partition: 1, instanceId: 'ours' })).joined
    expect((await go.partitions('partitions'))?.owners).toEqual({ ...owners, ours: expect.anything() })
  })
})

describe('a ring that dskit gossips', () => {
  it('keeps a dskit instance with a stale heartbeat, even if hearsayd joins without the mimir profile', async () => {
    await using go = await DskitPeer.start('go')
    await go.register(KEY, 'go', [1])
    await go.register(KEY, 'go-down', [2], { heartbeatAge: DOWN_SECONDS })
    const daemon = await startDaemon(
      ...inRing,
      '-memberlist.transport=tcp',
      `-memberlist.join=${go.address}`,
      '-ring.instance-id=ours',
    )
    await waitFor('five heartbeats', () => daemon.node.ring(KEY).lifecyclerMetrics()!.heartbeats >= 5)
    await waitFor('dskit has our instance', async () => (await go.ring(KEY))?.ours)
    expect(
      daemon.node
        .ring(KEY)
        .instances()
        .map(({ id }) => id),
    ).toEqual(['go', 'go-down', 'ours'])
    expect(await go.ring(KEY)).toHaveProperty('go-down')
    await daemon.stop()
  })

  it('requires force to forget a stale instance whose member is alive, through a seed, the daemon, the API or the page', async () => {
    await using go = await DskitPeer.start('ingester-0123abcd')
    const ways = ['seed', 'daemon', 'api', 'page'] as const
    for (const way of ways) {
      await go.register(way, 'ingester', [1], { heartbeatAge: 90 })
      await go.register(way, 'gone', [2], { heartbeatAge: 90 })
    }
    const daemon = await startDaemon(`-memberlist.join=${go.address}`)
    const { http } = daemon.ready
    const command = async (force: boolean, ...argv: string[]) =>
      (await hearsay('forget', ...argv, ...(force ? ['--force'] : []))).status
    const post = async (path: string, body: string, type: string) =>
      (await fetchApi(http + path, { method: 'POST', body, headers: { 'content-type': type }, redirect: 'manual' }))
        .status
    const forget: Record<(typeof ways)[number], (instance: string, force: boolean) => Promise<number>> = {
      seed: (instance, force) => command(force, 'seed', instance, go.address),
      daemon: (instance, force) => command(force, 'daemon', instance, '--http', http),
      api: (instance, force) =>
        post('/api/v1/rings/api/forget', JSON.stringify({ instance, force }), 'application/json'),
      page: (instance, force) =>
        post('/rings/page', `forget=${instance}&force=${force}`, 'application/x-www-form-urlencoded'),
    }
    const statuses = { seed: [4, 0], daemon: [4, 0], api: [409, 204], page: [409, 302] }
    for (const way of ways) {
      const [refused, removed] = statuses[way]
      const hasOnly = (ids: string) =>
        waitFor(`${way} has only "${ids}"`, async () => Object.keys((await go.ring(way)) ?? {}).join() === ids)
      expect([await forget[way]('ingester', false), await forget[way]('gone', false)], way).toEqual([refused, removed])
      await hasOnly('ingester')
      expect(await forget[way]('ingester', true), way).toBe(removed)
      await hasOnly('')
    }
    expect(daemon.log().match(/removed an instance from the ring on request/g)).toHaveLength(6)
    await daemon.stop()
  })
})

describe('forgetting an instance of dskit', () => {
  /** Sets the clock of this process, and so that of the command and the daemon, ahead of the Go peers' clocks. */
  function setClockAhead(seconds: number): void {
    const now = Date.now
    const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + seconds * 1000)
    onTestFinished(() => clock.mockRestore())
  }
  const isGone = (go: DskitPeer) => waitFor('it is gone', async () => !(await go.ring(KEY))?.gone)

  it.each([
    ['a seed', 90],
    ['a seed', 600],
    ['the daemon', 90],
  ])('through %s lets it start again although our clock is %i s ahead', async (way, seconds) => {
    await using go = await DskitPeer.start('running')
    await using other = await DskitPeer.start('other')
    await go.register(KEY, 'running', [1], { heartbeatAge: 2 })
    await go.register(KEY, 'gone', [2], { heartbeatAge: 900 })
    await other.join(go.address)
    setClockAhead(seconds)
    const daemon = way === 'the daemon' ? await startDaemon(`-memberlist.join=${go.address}`) : undefined
    const target = daemon ? ['--http', daemon.ready.http] : [go.address]
    expect(await hearsay('forget', KEY, 'gone', ...target)).toMatchObject({ status: 0 })
    await Promise.all([isGone(go), isGone(other)])
    await other.takePart(KEY, 'gone', { zone: '', port: 9095, tokens: 4 })
    await waitFor('it is back', async () => (await go.ring(KEY))?.gone)
    await daemon?.stop()
  })

  it('is refused by a daemon whose clock is so far ahead that it would drop the tombstone', async () => {
    await using go = await DskitPeer.start('running')
    await go.register(KEY, 'running', [1])
    await go.register(KEY, 'gone', [2], { heartbeatAge: 900 })
    setClockAhead(900)
    const daemon = await startDaemon(`-memberlist.join=${go.address}`)
    const answer = await hearsay('forget', KEY, 'gone', '--http', daemon.ready.http)
    expect(answer).toMatchObject({ status: 4, err: expect.stringContaining('clock') })
    await daemon.stop()
  })

  it.each([
    ['a seed', 800],
    ['the daemon', 800],
    ['the daemon', 120],
  ])('through %s leaves a tombstone although the newest heartbeat is %i s old', async (way, heartbeatAge) => {
    await using go = await DskitPeer.start('go')
    await using late = await DskitPeer.start('late')
    await go.register(KEY, 'down', [1], { heartbeatAge })
    for (const peer of [go, late]) await peer.register(KEY, 'gone', [2], { heartbeatAge: 900 })
    const flags = [`-memberlist.join=${go.address}`, '-memberlist.left-ingesters-timeout=1m']
    const daemon = way === 'the daemon' ? await startDaemon(...flags) : undefined
    const target = daemon ? ['--http', daemon.ready.http] : [go.address]
    expect(await hearsay('forget', KEY, 'gone', ...target)).toMatchObject({ status: 0 })
    await isGone(go)
    await late.join(go.address)
    await isGone(late)
    await daemon?.stop()
  })
})

describe("hearsayd with a server's file that fixes the member name", () => {
  const startWith = (seed: string, nameLine: string) => {
    const file = join(temporaryFolder(), 'loki.yaml')
    writeFileSync(
      file,
      `ingester: {}\nmemberlist:\n  randomize_node_name: false\n  join_members: ['${seed}']\n  ${nameLine}\n`,
    )
    return startDaemon(`-config.file=${file}`)
  }

  it.each([
    ['loki-1', 'node_name: loki-1'],
    [hostname(), ''],
  ])(
    'picks a different name from the server %s before it announces itself, and logs the change',
    async (name, nameLine) => {
      await using server = await DskitPeer.start(name)
      await using seed = await DskitPeer.start('loki-2')
      await server.join(seed.address)
      const daemon = await startWith(seed.address, nameLine)
      expect(daemon.node.name).toMatch(/^hearsay-/)
      expect(daemon.log()).toContain('HEARSAY_NAME_REPLACED')
      for (const go of [server, seed])
        await waitFor('three members', async () => (await go.metric('memberlist_client_cluster_members_count')) === 3)
      expect([...server.complaints(), ...seed.complaints()]).toEqual([])
      await daemon.stop()
    },
  )

  it('keeps a name that no member uses, but replaces it if no seed responds', async () => {
    await using seed = await DskitPeer.start('loki-2')
    const confirmed = await startWith(seed.address, 'node_name: watcher')
    expect(confirmed.node.name).toBe('watcher')
    await confirmed.stop()
    await seed.kill()
    expect((await startWith(seed.address, 'node_name: watcher')).node.name).toMatch(/^hearsay-/)
  })
})
