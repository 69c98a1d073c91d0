// Goal: entries of other programs are sent only during unbroken contact with their members, and hearsay's own always.
// Method: whole nodes on virtual time, beside plain stores with low incarnations that stand in for dskit members.
import { KvStore } from '@hearsay/kv'
import { Memberlist, mimir } from '@hearsay/membership'
import { createNode, type NodeOptions } from '@hearsay/node'
import {
  PartitionRing,
  PartitionRingDesc,
  PartitionRingEditor,
  PartitionState,
  partitionRingDesc,
  Ring,
  replicaDesc,
  ringDesc,
} from '@hearsay/ring'
import { Host } from '@hearsay/simulator'
import { describe, expect, it } from 'vitest'
import { nightlyOnly } from '../../../vitest.runs.ts'
import { Cluster, upTo } from './topic-cluster.ts'

const KEY = 'collectors/ring'
const PARTS = 'ingester-partitions'
const seeds = upTo(3).map((at) => `10.0.1.${at + 1}:7946`)
const generation = (prefix: string) => upTo(3).map((at) => `${prefix}-${at}`)
const namesIn = ({ kv }: { kv: KvStore }) => kv.get(KEY, ringDesc)?.names() ?? []
const ownersIn = ({ kv }: { kv: KvStore }) => partitionRingDesc.names(kv.get(PARTS, partitionRingDesc)!)

class Scene extends Cluster {
  readonly #hosts = new Map<string, Host>()

  #spawn(address: string) {
    if (!this.#hosts.has(address)) this.#hosts.set(address, new Host(this.world, this.network, address))
    return this.#hosts.get(address)!.spawn()
  }

  async server(id: string, address: string, join: string[], name = id) {
    const process = this.#spawn(address)
    const { system } = process.options
    const kv = new KvStore({ types: [ringDesc, partitionRingDesc, replicaDesc], system })
    const tuning = { ...mimir, rejoin: { ...mimir.rejoin, intervalMs: 0 } }
    const memberlist = new Memberlist({ name, tuning, initialIncarnation: 1, logger: false, ...process.options })
    await this.finish(memberlist.use(kv.delegate()).start())
    if (join.length > 0) await this.finish(memberlist.join(join).then(() => kv.idle()))
    const ring = new Ring({ key: KEY, store: kv, instance: { id, address }, system })
    await this.finish(ring.join())
    return { kv, process, memberlist, ring, parts: new PartitionRing({ key: PARTS, store: kv, system }) }
  }

  async servers(prefix: string, memberPrefix = prefix) {
    const all = []
    for (const [at, id] of generation(prefix).entries())
      all.push(await this.server(id, seeds[at]!, seeds.slice(0, at), `${memberPrefix}-${at}`))
    return all
  }

  async ours(at: number, options: NodeOptions = {}) {
    const process = this.#spawn(`10.0.0.${at}:7946`)
    // These counters identify dskit's transport.
    Object.assign(process.options.transport, { carriedPackets: { sent() {}, received() {} } })
    const warnings: unknown[] = []
    const messages: string[] = []
    const warn = (message: string, fields?: Record<string, unknown>) => {
      messages.push(message)
      warnings.push(fields?.code)
    }
    const logger = { debug() {}, info() {}, warn, error: warn }
    const settings = { name: `ours-${at}`, profile: 'mimir', join: seeds, dataDir: '/data', logger } as const
    const node = await this.finish(createNode({ ...settings, ...process.options, ...options }))
    return { node, kv: node.kv, process, warnings, messages }
  }
}

async function setUp(seed = 1) {
  const scene = new Scene(seed)
  const old = await scene.servers('old')
  const a = await scene.ours(1)
  const b = await scene.ours(2)
  await scene.wait(42_500)
  const crash = () => {
    for (const { process } of old) process.crash()
  }
  return { scene, old, a, b, crash }
}

describe('the entries of a replaced cluster', () => {
  it.each(
    [1, 4, 25, 150, ...nightlyOnly(2, 3, 10, 60, 600)].flatMap((gap) => [[gap, 'new'] as const, [gap, 'old'] as const]),
  )('stay out of a successor that starts after %i s with %s member names', async (gapSeconds, memberPrefix) => {
    const { scene, old, a, b, crash } = await setUp(gapSeconds)
    await scene.finish(old[0]!.kv.update('ha', replicaDesc, (held) => ({ ...held, replica: 'x', receivedAt: 1 })))
    await scene.wait(15_000)
    expect(a.kv.keys()).toEqual([KEY, 'ha'])
    // Only the member that first reaches such a successor can tell it from its predecessor.
    const survivors = gapSeconds < 4 && memberPrefix === 'old' ? [a] : [a, b]
    if (survivors.length === 1) b.process.crash()
    crash()
    await scene.wait(gapSeconds * 1000)
    const next = await scene.servers('new', memberPrefix)
    // A member that has a peer does not join strangers at a seed's address by itself.
    await scene.finish(a.node.join(seeds))
    await scene.wait(120_000)
    for (const each of [...next, ...survivors])
      expect([each.kv.keys(), namesIn(each)]).toEqual([[KEY], generation('new')])
    expect(
      a.node
        .ring(KEY)
        .instances()
        .map(({ id }) => id),
    ).toEqual(generation('new'))
  })

  it('stay readable, are reported once, and reach neither a server nor a hearsay member that joins', async () => {
    const { scene, a, crash } = await setUp()
    crash()
    await scene.wait(150_000)
    expect([namesIn(a), a.kv.remembered(KEY)]).toEqual([generation('old'), generation('old')])
    expect(a.warnings.filter((code) => code === 'HEARSAY_ENTRIES_REMEMBERED')).toHaveLength(1)
    const late = await scene.ours(3, { join: [a.node.address] })
    await scene.wait(90_000)
    expect(namesIn(late)).toEqual([])
    expect(namesIn(await scene.server('new', seeds[0]!, [a.node.address]))).toEqual(['new'])
  })

  it.each([10, 3600])('are not sent from a dataDir that is %i s old', async (ageSeconds) => {
    const { scene, a, b, crash } = await setUp()
    await scene.finish(Promise.all([a.node.leave(), b.node.leave()]))
    crash()
    await scene.wait(ageSeconds * 1000)
    const first = await scene.ours(1)
    await scene.ours(2, { join: [first.node.address] })
    await scene.wait(90_000)
    expect(first.kv.remembered(KEY)).toEqual(generation('old'))
    const next = await scene.servers('new')
    await scene.wait(90_000)
    for (const each of [...next, first]) expect(namesIn(each)).toEqual(generation('new'))
  })

  it('are not sent from a gossip queue that had no recipient', async () => {
    const scene = new Scene()
    const old = await scene.server('old', seeds[0]!, [])
    const ours = await scene.ours(1)
    await scene.finish(old.memberlist.leave())
    old.process.crash()
    await scene.wait(60_000)
    const next = await scene.server('new', seeds[0]!, [ours.node.address])
    await scene.wait(10_000)
    expect(namesIn(next)).toEqual(['new'])
  })

  it('are not brought over by a surviving server that only hearsay would connect to the successor', async () => {
    const { scene, crash } = await setUp()
    await scene.server('survivor', '10.0.1.9:7946', seeds)
    await scene.wait(10_000)
    crash()
    await scene.wait(150_000)
    const next = await scene.server('new', seeds[0]!, [])
    await scene.wait(120_000)
    expect(namesIn(next)).toEqual(['new'])
  })

  it('are not taken for current when they waited in the sockets of a paused member', async () => {
    const { scene, a, crash } = await setUp()
    a.process.pause(20_000)
    const late = await scene.server('late', '10.0.1.9:7946', seeds)
    await scene.wait(5000)
    late.process.crash()
    crash()
    await scene.wait(10_000)
    const next = await scene.servers('new')
    await scene.finish(a.node.join(seeds))
    await scene.wait(90_000)
    expect(namesIn(next[0]!)).toEqual(generation('new'))
  })

  it("do not become hearsay's by being mirrored from another store", async () => {
    const { scene, a, b, crash } = await setUp()
    const other = await scene.server('other', '10.0.1.9:7946', [])
    await scene.finish(other.parts.own({ partition: 1, instanceId: 'old' }).joined)
    await scene.wait(60_000)
    await scene.finish(a.kv.update(PARTS, partitionRingDesc, () => other.kv.get(PARTS, partitionRingDesc)!))
    crash()
    await scene.wait(10_000)
    for (const { kv } of [a, b]) expect(kv.remembered(PARTS)).toEqual(['1', 'old'])
  })

  it.each([1, 2, 3])('stay with a surviving server, which a member rejoins after isolation (seed %i)', async (seed) => {
    const { scene, a, b, crash } = await setUp(seed)
    await scene.server('survivor', '10.0.1.9:7946', seeds)
    await scene.wait(10_000)
    b.process.crash()
    for (const address of [...seeds, '10.0.1.9:7946']) scene.network.cut(address, a.node.address, 'both')
    crash()
    await scene.wait(400_000)
    const next = await scene.servers('new')
    scene.network.heal()
    await scene.wait(90_000)
    expect([a.node.member('survivor')?.status, namesIn(next[0]!)]).toEqual(['alive', generation('new')])
  })

  it.each([1, 2, 3])('stay with a server that is paused while hearsay joins the successor (seed %i)', async (seed) => {
    const scene = new Scene(seed)
    const old = await scene.servers('old')
    const survivor = await scene.server('survivor', '10.0.1.9:7946', seeds)
    const join = [...seeds, '10.0.2.1:7946']
    const ours = [await scene.ours(1, { join }), await scene.ours(2, { join })]
    await scene.wait(40_000)
    survivor.process.pause(300_000)
    for (const { process } of old) process.crash()
    const next = await scene.server('new', join[3]!, [])
    await scene.wait(420_000)
    for (const each of [next, ...ours]) expect(namesIn(each)).toEqual(['new'])
    survivor.process.crash()
    await scene.server('restarted', '10.0.1.9:7946', [join[3]!])
    await scene.wait(60_000)
    for (const { node } of ours) expect(node.member('restarted')?.status).toBe('alive')
  })

  it.each([
    [3, ['new']],
    [1, ['new', ...generation('old'), 'survivor']],
  ])('reach a restarted hearsay seed only while most instances run (%i stopped)', async (stoppedCount, expected) => {
    const { scene, old, a, b } = await setUp()
    b.process.crash()
    await scene.server('survivor', '10.0.1.9:7946', seeds)
    await scene.ours(3, { join: [a.node.address] })
    await scene.wait(10_000)
    for (const { process } of [a, ...old.slice(0, stoppedCount)]) process.crash()
    await scene.wait(200_000)
    await scene.ours(1, { join: [] })
    await scene.wait(60_000)
    const next = await scene.server('new', '10.0.2.1:7946', [a.node.address])
    await scene.wait(60_000)
    expect(namesIn(next)).toEqual(expected)
  })

  it('stay with a server and a hearsay member that are paused together', async () => {
    const scene = new Scene()
    const old = await scene.servers('old')
    const survivor = await scene.server('survivor', '10.0.1.9:7946', seeds)
    const join = [...seeds, '10.0.2.1:7946']
    const [running, paused] = [await scene.ours(1, { join }), await scene.ours(2, { join })]
    await scene.wait(40_000)
    for (const { process } of [survivor, paused]) process.pause(400_000)
    for (const { process } of old) process.crash()
    const next = await scene.server('new', join[3]!, [])
    await scene.wait(600_000)
    for (const each of [next, running]) expect(namesIn(each)).toEqual(['new'])
  })

  it('are not exchanged by two unknown groups that an isolated member finds at once', async () => {
    const { scene, a, b, crash } = await setUp()
    b.process.crash()
    for (const address of seeds) scene.network.cut(address, a.node.address, 'both')
    crash()
    await scene.wait(400_000)
    const groups = [await scene.server('x', seeds[0]!, []), await scene.server('y', seeds[1]!, [])]
    scene.network.heal()
    scene.network.cut(seeds[2]!, a.node.address, 'both')
    await scene.wait(120_000)
    expect([...groups.map(namesIn), namesIn(a).length]).toEqual([['x'], ['y'], 1])
  })

  it.each([false, true])(
    'can be forgotten without removing a namesake in the successor (restart: %s)',
    async (restarts) => {
      const { scene, a, b, crash } = await setUp()
      crash()
      await scene.wait(200_000)
      const next = await scene.server('new', '10.0.2.1:7946', [])
      // This entry has no heartbeats, which would hide its removal.
      await scene.finish(next.kv.update(KEY, ringDesc, (ring) => ring.with([['old-0', ring.get('new')]])))
      await scene.wait(1500)
      await scene.finish(a.kv.update(KEY, ringDesc, (ring) => ring.with([['old-0', undefined]])))
      await scene.wait(500)
      expect(namesIn(b)).toEqual(['old-1', 'old-2'])
      if (restarts) await scene.finish(a.node.close())
      const ours = restarts ? await scene.ours(1, { join: [] }) : a
      await scene.finish(ours.node.join(['10.0.2.1:7946']))
      await scene.wait(6000)
      expect(ours.messages.join()).toContain('discarded a deletion or an edit')
      for (const each of [next, ours]) expect(namesIn(each)).toContain('old-0')
    },
  )

  it.each(['old', 'new'])("can be deleted with their key without deleting a successor's %s names", async (prefix) => {
    const { scene, a, b, crash } = await setUp()
    crash()
    await scene.wait(10_000)
    await scene.finish(a.kv.delete(KEY))
    const outcome = a.kv.whenPropagated(KEY).catch((error) => error.code)
    const next = await scene.servers(prefix)
    await scene.finish(a.node.join(seeds))
    await scene.wait(20_000)
    for (const each of [...next, a, b])
      expect([each.kv.entry(KEY)!.deleted, namesIn(each)]).toEqual([false, generation(prefix)])
    expect(a.warnings).toContain('HEARSAY_ENTRIES_DISCARDED')
    expect(await Promise.race([outcome, 'pending'])).toBe('NOT_PROPAGATED')
  })

  it('include a partition whose owner has a namesake in the successor, until it is decided', async () => {
    const { scene, old, a, crash } = await setUp()
    await scene.finish(old[0]!.parts.own({ partition: 1, instanceId: 'owner' }).joined)
    const next = await scene.server('new', '10.0.2.1:7946', [])
    await scene.finish(next.parts.own({ partition: 1, instanceId: 'owner' }).joined)
    await scene.wait(40_000)
    await scene.finish(old[0]!.parts.editor.changeState(1, 'Inactive'))
    await scene.wait(10_000)
    crash()
    await scene.wait(60_000)
    await scene.finish(a.node.join(['10.0.2.1:7946']))
    await scene.server('querier', '10.0.2.2:7946', [a.node.address])
    await scene.wait(60_000)
    for (const { kv } of [next, a])
      expect(kv.get(PARTS, partitionRingDesc)!.partitions.get(1)!.state).toBe(PartitionState.Active)
  })

  it('are not claimed by a partition owner that starts during the break', async () => {
    const { scene, old, a, crash } = await setUp()
    const theirs = new PartitionRing({ key: 'parts', store: old[0]!.kv, system: old[0]!.process.options.system })
    await scene.finish(theirs.own({ partition: 0, instanceId: 'consumer' }).joined)
    await scene.wait(40_000)
    crash()
    await scene.wait(10_000)
    await scene.finish(a.node.partitionRing('parts').own({ partition: 3, instanceId: 'mine' }).joined)
    expect(a.kv.remembered('parts')).toEqual(['0', 'consumer'])
  })

  it("do not become hearsay's when a recent heartbeat is mirrored beside a removal", async () => {
    const { scene, a, crash } = await setUp()
    const other = await scene.server('other', '10.0.1.9:7946', [])
    const copy = other.kv.get(KEY, ringDesc)!.get('other')
    await scene.finish(
      a.kv.update(KEY, ringDesc, (ring) =>
        ring.with([
          ['old-0', undefined],
          ['other', copy],
        ]),
      ),
    )
    crash()
    await scene.wait(10_000)
    expect(a.kv.remembered(KEY)).toContain('other')
  })

  it.each(['a server', 'hearsay'])(
    'do not retire their namesakes in an older successor, if %s retired them',
    async (writer) => {
      const { scene, old, a, crash } = await setUp()
      const next = await scene.server('new', '10.0.2.1:7946', [])
      for (const { parts } of [next, old[0]!])
        await scene.finish(parts.own({ partition: 1, instanceId: 'owner' }).joined)
      await scene.wait(40_000)
      const { kv, process } = writer === 'hearsay' ? a : old[0]!
      await scene.finish(
        new PartitionRingEditor({ key: PARTS, store: kv, system: process.options.system }).changeState(1, 'Inactive'),
      )
      await scene.finish(
        kv.update(PARTS, partitionRingDesc, (ring) => new PartitionRingDesc(ring.partitions, new Map())),
      )
      await scene.wait(10_000)
      crash()
      await scene.wait(60_000)
      await scene.finish(a.node.join(['10.0.2.1:7946']))
      await scene.wait(120_000)
      for (const each of [next, a])
        expect([ownersIn(each), each.kv.get(PARTS, partitionRingDesc)!.partitions.get(1)!.state]).toEqual([
          ['1', 'owner'],
          PartitionState.Active,
        ])
    },
  )

  it('do not make a co-owned partition Inactive in the successor', async () => {
    const { scene, old, a, crash } = await setUp()
    const { kv, parts, process } = old[0]!
    await scene.finish(parts.own({ partition: 1, instanceId: 'old' }).joined)
    await scene.wait(40_000)
    await scene.finish(a.node.partitionRing(PARTS).own({ partition: 1, instanceId: 'mine' }).joined)
    const editor = new PartitionRingEditor({ key: PARTS, store: kv, system: process.options.system })
    await scene.finish(editor.changeState(1, 'Inactive'))
    await scene.wait(40_000)
    crash()
    await scene.wait(150_000)
    const next = await scene.server('new', seeds[0]!, [a.node.address])
    await scene.wait(40_000)
    await scene.finish(next.parts.own({ partition: 1, instanceId: 'new' }).joined)
    await scene.wait(60_000)
    for (const each of [next, a])
      expect(each.kv.get(PARTS, partitionRingDesc)!.partitions.get(1)!.state).toBe(PartitionState.Active)
  })

  it.each([false, true])("do not merge a partition's lock into the new partition (co-owned: %s)", async (isCoOwned) => {
    const { scene, old, a, crash } = await setUp()
    await scene.finish(old[0]!.parts.own({ partition: 1, instanceId: 'old' }).joined)
    await scene.wait(40_000)
    if (isCoOwned) await scene.finish(a.node.partitionRing(PARTS).own({ partition: 1, instanceId: 'mine' }).joined)
    await scene.finish(
      new PartitionRingEditor({
        key: PARTS,
        store: old[0]!.kv,
        system: old[0]!.process.options.system,
      }).setStateChangeLock(1, true),
    )
    await scene.wait(40_000)
    crash()
    await scene.wait(150_000)
    const next = await scene.server('new', seeds[0]!, [])
    await scene.finish(next.parts.own({ partition: 1, instanceId: 'new' }).joined)
    await scene.wait(90_000)
    for (const { kv } of [next, a])
      expect(kv.get(PARTS, partitionRingDesc)!.partitions.get(1)!.stateChangeLocked).toBe(false)
  })
})

describe('the entries of a running cluster', () => {
  it('remain current through a rolling restart, and reach each server that joins through hearsay', async () => {
    const { scene, old, a } = await setUp()
    for (const [at, { process }] of old.entries()) {
      process.crash()
      await scene.wait(5000)
      expect(a.kv.remembered(KEY)).toEqual([])
      const next = await scene.server(`old-${at}`, seeds[at]!, [a.node.address], `restarted-${at}`)
      expect(namesIn(next)).toEqual(generation('old'))
      await scene.wait(60_000)
    }
  })

  it.each(upTo(12))('reach a server that joins through a member that is paused (seed %i)', async (seed) => {
    const { scene, a } = await setUp(seed)
    a.process.pause(4500)
    await scene.wait(4000)
    expect(namesIn(await scene.server('joiner', '10.0.1.9:7946', [a.node.address]))).toEqual([
      'joiner',
      ...generation('old'),
    ])
  })

  it('reach a server that joined through hearsay while the only other one was paused', async () => {
    const scene = new Scene()
    const paused = await scene.server('paused', seeds[0]!, [])
    await scene.finish(paused.parts.own({ partition: 1, instanceId: 'other' }).joined)
    const { node } = await scene.ours(1)
    paused.process.pause(60_000)
    await scene.wait(50_000)
    const joiner = await scene.server('joiner', '10.0.1.9:7946', [node.address])
    await scene.wait(90_000)
    expect(namesIn(joiner)).toEqual(['joiner', 'paused'])
  })

  it.each([1, 2, 3])('reach a server as soon as hearsay has joined it to the cluster (seed %i)', async (seed) => {
    const { scene, old, a } = await setUp(seed)
    old[0]!.parts.own({ partition: 1, instanceId: 'old-0' })
    await scene.wait(40_000)
    const lone = await scene.server('lone', '10.0.1.9:7946', [])
    await scene.finish(a.node.join(['10.0.1.9:7946']))
    await scene.wait(200)
    expect([namesIn(lone), ownersIn(lone)]).toEqual([
      ['lone', ...generation('old')],
      ['1', 'old-0'],
    ])
  })

  it('reach an empty seed that has answered first', async () => {
    const scene = new Scene()
    const [lone, server] = [await scene.server('lone', seeds[0]!, []), await scene.server('server', seeds[1]!, [])]
    server.parts.own({ partition: 1, instanceId: 'server' })
    await scene.server('peer', seeds[2]!, [seeds[1]!])
    await scene.wait(40_000)
    const { node } = await scene.ours(1, { join: [seeds[0]!], tuning: { gossip: { intervalMs: 60_000 } } })
    await scene.finish(node.join([seeds[1]!]))
    await scene.wait(200)
    expect(ownersIn(lone)).toEqual(['1', 'server'])
  })

  it('are forwarded once confirmed, if they arrived just after a break', async () => {
    const scene = new Scene()
    const [from, to] = [await scene.server('from', seeds[0]!, []), await scene.server('to', seeds[1]!, [seeds[0]!])]
    const { kv, process } = await scene.ours(1)
    await scene.wait(10_000)
    process.pause(5000)
    await scene.wait(8000)
    scene.network.cut(seeds[0]!, seeds[1]!, 'both')
    from.parts.own({ partition: 1, instanceId: 'from' })
    while (!kv.entry(PARTS) || kv.remembered(PARTS).length > 0) await scene.wait(10)
    await scene.wait(500)
    expect(ownersIn(to)).toEqual(['1', 'from'])
  })

  it('are not removed automatically during a break', async () => {
    const { scene, old, a, b } = await setUp()
    const { parts } = old[0]!
    const owner = parts.own({ partition: 1, instanceId: 'old-0', removeOwnerOnLeave: true })
    await scene.wait(20_000)
    await scene.finish(Promise.all([owner.leave(), parts.editor.changeState(1, 'Inactive')]))
    await scene.wait(2000)
    a.node.partitionRing(PARTS).own({ partition: 2, instanceId: 'mine', deleteInactiveAfterMs: 60_000 })
    await scene.finish(a.node.ring(KEY, { instanceId: 'mine', autoForgetAfterMs: 120_000 }).join())
    b.process.crash()
    for (const address of seeds) scene.network.cut(address, a.node.address, 'both')
    await scene.finish(parts.editor.changeState(1, 'Active'))
    await scene.wait(240_000)
    expect.soft(namesIn(a)).toEqual(['mine', ...generation('old')])
    scene.network.heal()
    await scene.wait(90_000)
    for (const { kv } of [old[1]!, a])
      expect(kv.get(PARTS, partitionRingDesc)!.partitions.get(1)?.state).toBe(PartitionState.Active)
  })

  it('are deleted with their key once a break has ended', async () => {
    const { scene, old, a, b } = await setUp()
    for (const address of [...seeds, b.node.address]) scene.network.cut(address, a.node.address, 'both')
    b.process.crash()
    await scene.wait(5000)
    await scene.finish(a.kv.delete(KEY))
    await scene.wait(8000)
    scene.network.heal()
    await scene.wait(10_000)
    expect([old[0]!.kv.entry(KEY)!.deleted, a.warnings]).toEqual([true, []])
  })

  it('keep a removal that only hearsay has seen before a break', async () => {
    const scene = new Scene()
    const staying = await scene.server('staying', seeds[0]!, [])
    const leaving = await scene.server('leaving', seeds[1]!, [seeds[0]!])
    const ours = await scene.ours(1)
    await scene.wait(10_000)
    for (const address of [seeds[1]!, ours.node.address]) scene.network.cut(seeds[0]!, address, 'both')
    await scene.finish(leaving.ring.leave())
    await scene.wait(2000)
    leaving.process.crash()
    await scene.wait(8000)
    scene.network.heal()
    await scene.wait(120_000)
    expect([namesIn(staying), namesIn(ours)]).toEqual([['staying'], ['staying']])
  })

  it.each(['the servers seem dead', 'the member restarts'])('keep a removal from a break in which %s', async (what) => {
    const { scene, old, a, b } = await setUp()
    for (const { process } of [b, old[2]!]) process.crash()
    for (const address of seeds) scene.network.cut(address, a.node.address, 'both')
    await scene.wait(10_000)
    await scene.finish(a.kv.update(KEY, ringDesc, (ring) => ring.with([['old-2', undefined]])))
    const restarts = what === 'the member restarts'
    await (restarts ? scene.finish(a.node.close()) : scene.wait(120_000))
    scene.network.heal()
    const ours = restarts ? await scene.ours(1) : a
    await scene.wait(170_000)
    for (const each of [old[0]!, ours]) expect(namesIn(each)).toEqual(['old-0', 'old-1'])
  })

  it('keep a new registration when a lagging server has the earlier one and shares other instances', async () => {
    const { scene, old, a, b } = await setUp()
    b.process.crash()
    for (const address of [seeds[1]!, seeds[2]!, a.node.address]) scene.network.cut(seeds[0]!, address, 'both')
    await scene.finish(old[2]!.ring.leave())
    await scene.wait(5000)
    old[2]!.process.crash()
    const again = await scene.server('old-2', seeds[2]!, [seeds[1]!], 'again')
    await scene.wait(200_000)
    const registrationIn = ({ kv }: { kv: KvStore }) => kv.get(KEY, ringDesc)!.get('old-2')!.registeredTimestamp
    expect(registrationIn(old[0]!)).toBeLessThan(registrationIn(again))
    for (const { process } of [old[1]!, again]) process.crash()
    await scene.wait(5000)
    scene.network.heal()
    await scene.finish(a.node.join([seeds[0]!]))
    await scene.wait(10_000)
    expect(registrationIn(a)).toBe(registrationIn(again))
  })

  it('keep a removal while the only reachable server has restarted with an empty ring', async () => {
    const { scene, old, a, b } = await setUp()
    for (const { process } of [b, old[1]!, old[2]!]) process.crash()
    for (const address of [seeds[1]!, a.node.address]) scene.network.cut(seeds[0]!, address, 'both')
    await scene.wait(5000)
    await scene.finish(a.kv.update(KEY, ringDesc, (ring) => ring.with([['old-2', undefined]])))
    await scene.server('old-1', seeds[1]!, [a.node.address])
    await scene.wait(10_000)
    scene.network.heal()
    await scene.wait(120_000)
    for (const each of [old[0]!, a]) expect(namesIn(each)).toEqual(['old-0', 'old-1'])
  })

  it('keep the removal of an entry that arrived just after a break', async () => {
    const { scene, old, a, b } = await setUp()
    b.process.crash()
    a.process.pause(5000)
    await scene.wait(15_000)
    old[0]!.parts.own({ partition: 1, instanceId: 'owner' })
    while (!a.kv.get(PARTS, partitionRingDesc)?.owners.size) await scene.wait(10)
    expect(a.kv.remembered(PARTS)).toContain('owner')
    await scene.finish(
      a.kv.update(PARTS, partitionRingDesc, (ring) => new PartitionRingDesc(ring.partitions, new Map())),
    )
    await scene.wait(120_000)
    for (const each of [old[1]!, a]) expect(ownersIn(each)).toEqual(['1'])
  })

  it.each(['pause', 'partition'])('exclude an instance whose tombstone was purged during a %s', async (absence) => {
    const { scene, old, a, b } = await setUp()
    if (absence === 'pause') a.process.pause(600_000)
    else for (const address of [...seeds, b.node.address]) scene.network.cut(address, a.node.address, 'both')
    await scene.wait(20_000)
    await scene.finish(old[2]!.ring.leave())
    await scene.wait(580_000)
    scene.network.heal()
    await scene.wait(120_000)
    for (const each of [...old, a, b]) expect(namesIn(each)).toEqual(['old-0', 'old-1'])
    expect(a.kv.remembered(KEY)).toEqual([])
  })
})

describe("an edit of a server's entry during a cut", () => {
  async function editInCut(afterMs: number) {
    const { scene, old, a, b } = await setUp()
    for (const { process } of [b, old[2]!]) process.crash()
    for (const address of seeds) scene.network.cut(address, a.node.address, 'both')
    await scene.wait(afterMs)
    await scene.finish(a.kv.update(KEY, ringDesc, (ring) => ring.with([['old-2', undefined]])))
    await scene.wait(6000 - afterMs)
    return { scene, a, server: old[0]! }
  }

  it.each([100, 5000])('is delivered before its writer leaves (%i ms into the cut)', async (afterMs) => {
    const { scene, a, server } = await editInCut(afterMs)
    scene.network.heal()
    await scene.finish(a.node.leave())
    await scene.wait(2000)
    expect([namesIn(server), a.warnings]).toEqual([['old-0', 'old-1'], []])
  })

  it('is reported if its writer leaves during the cut', async () => {
    const { scene, a } = await editInCut(5000)
    await scene.finish(a.node.leave())
    expect(a.messages.join()).toContain('repeat the edit')
  })

  it.each([8, 90])('applies to a partition after %i s, although a new server has joined', async (seconds) => {
    const { scene, old, a, b } = await setUp()
    await scene.finish(old[0]!.parts.own({ partition: 1, instanceId: 'old-0' }).joined)
    await scene.wait(40_000)
    b.process.crash()
    for (const address of seeds) scene.network.cut(address, a.node.address, 'both')
    await scene.wait(seconds * 1000)
    await scene.finish(a.node.partitionRing(PARTS).editor.changeState(1, 'Inactive'))
    scene.network.heal()
    await scene.server('querier', '10.0.1.9:7946', seeds)
    await scene.wait(90_000)
    expect(old[1]!.kv.get(PARTS, partitionRingDesc)!.partitions.get(1)!.state).toBe(PartitionState.Inactive)
  })

  it('is delivered without a shared instance, if a server with a random name suffix still responds', async () => {
    const scene = new Scene()
    const server = await scene.server('server', seeds[0]!, [], 'server-0123abcd')
    await scene.finish(server.parts.own({ partition: 1, instanceId: 'server' }).joined)
    await scene.finish(server.ring.leave())
    // Lets the instance's tombstone expire, which would identify the cluster too.
    await scene.wait(700_000)
    const { node } = await scene.ours(1)
    await scene.wait(10_000)
    scene.network.cut(seeds[0]!, node.address, 'both')
    await scene.wait(6000)
    await scene.finish(node.partitionRing(PARTS).editor.changeState(1, 'Inactive'))
    scene.network.heal()
    await scene.wait(20_000)
    expect(server.kv.get(PARTS, partitionRingDesc)!.partitions.get(1)!.state).toBe(PartitionState.Inactive)
  })

  it('is awaited by whenPropagated', async () => {
    const { scene, a, server } = await editInCut(5000)
    const seen = a.kv.whenPropagated(KEY, { fraction: 0.5 }).then(() => namesIn(server))
    scene.network.heal()
    expect(await scene.finish(seen)).toEqual(['old-0', 'old-1'])
  })
})

describe("hearsay's own entries", () => {
  it('keep locks and a stopped replica when the application restarts without dataDir, and then the server', async () => {
    const scene = new Scene()
    const server = await scene.server('server', seeds[0]!, [])
    const start = async (partition: number) => {
      const worker = await scene.ours(partition, { dataDir: undefined })
      const parts = worker.node.partitionRing('parts')
      await scene.finish(parts.own({ partition, instanceId: `worker-${'-ab'[partition]}` }).joined)
      await scene.wait(40_000)
      return { ...worker, editor: parts.editor }
    }
    const workers = [await start(1), await start(2)]
    await scene.finish(workers[0]!.editor.changeState(2, 'Inactive'))
    await scene.finish(workers[0]!.editor.setStateChangeLock(1, true))
    for (const { node } of workers) await scene.finish(node.leave())
    const restarted = await start(1)
    server.process.crash()
    await scene.wait(8000)
    const next = await scene.server('server', seeds[0]!, [restarted.node.address], 'restarted')
    await scene.wait(60_000)
    for (const { kv } of [next, restarted]) {
      const { partitions } = kv.get('parts', partitionRingDesc)!
      expect([partitions.get(1)?.stateChangeLocked, partitions.get(2)?.state]).toEqual([true, PartitionState.Inactive])
    }
  })

  it('exclude the owners of a ring that a server takes part in', async () => {
    const { scene, old, a, crash } = await setUp()
    await scene.finish(
      new PartitionRing({ key: 'parts', store: old[0]!.kv, system: old[0]!.process.options.system }).own({
        partition: 0,
        instanceId: 'old-0',
      }).joined,
    )
    await scene.wait(40_000)
    await scene.finish(a.node.partitionRing('parts').own({ partition: 3, instanceId: 'old-3' }).joined)
    crash()
    await scene.wait(10_000)
    expect(a.kv.remembered('parts')).toEqual(['0', 'old-0'])
  })

  it('reach the successor of a cluster, even those that a restarted owner did not write again', async () => {
    const { scene, a, b, crash } = await setUp()
    const own = ({ node }: typeof a) => node.partitionRing(PARTS).own({ partition: 7, instanceId: 'mine' }).joined
    await scene.finish(own(a))
    await scene.wait(40_000)
    a.process.crash()
    const restarted = await scene.ours(1, { dataDir: undefined })
    await scene.finish(own(restarted))
    await scene.finish(restarted.node.ring(KEY, { instanceId: 'mine' }).join())
    await scene.wait(20_000)
    crash()
    await scene.wait(150_000)
    expect(b.kv.remembered(KEY)).toEqual(generation('old'))
    b.process.crash()
    const next = await scene.servers('new')
    await scene.wait(120_000)
    expect([namesIn(next[0]!), ownersIn(next[0]!)]).toEqual([
      ['mine', ...generation('new')],
      ['7', 'mine'],
    ])
  })

  it('outlive their writer and the servers on a member that got them from a server', async () => {
    const { scene, a, b, crash } = await setUp()
    await scene.finish(a.node.partitionRing(PARTS).own({ partition: 7, instanceId: 'mine' }).joined)
    await scene.wait(40_000)
    const late = await scene.ours(3)
    await scene.wait(2000)
    for (const { process } of [a, b]) process.crash()
    crash()
    await scene.wait(60_000)
    expect(ownersIn(await scene.server('new', seeds[0]!, [late.node.address]))).toEqual(['7', 'mine'])
  })

  it('outlive their writer and a restart, and reach the first server of the cluster', async () => {
    const scene = new Scene()
    const writer = await scene.ours(1, { join: [] })
    await scene.finish(writer.node.partitionRing(PARTS).own({ partition: 7, instanceId: 'mine' }).joined)
    const holder = await scene.ours(2, { join: [writer.node.address] })
    writer.process.crash()
    await scene.finish(holder.node.close())
    const { node } = await scene.ours(2, { join: [] })
    expect(ownersIn(await scene.server('first', seeds[0]!, [node.address]))).toEqual(['7', 'mine'])
  })
})

describe('a partition ring that a restarted owner gets from a server', () => {
  /** The server stores both owners, as it does whichever program wrote them. It is replaced after ours has started. */
  async function replaceServer({ other = 'other', mine = 'mine', isLate = false, isNew = false, ...options }) {
    const scene = new Scene()
    const server = await scene.server('host-0', seeds[0]!, [])
    const second = await scene.server('host-1', seeds[1]!, [seeds[0]!])
    const ownOn = ({ kv, process }: typeof server, partition: number, instanceId: string) =>
      new PartitionRing({ key: 'parts', store: kv, system: process.options.system }).own({ partition, instanceId })
    ownOn(server, 0, other)
    if (!isNew) ownOn(server, 1, mine)
    await scene.wait(40_000)
    const { node, kv } = await scene.ours(1, { dataDir: undefined, join: isLate ? [] : seeds })
    await scene.finish(node.partitionRing('parts').own({ partition: 1, instanceId: mine, ...options }).joined)
    await scene.finish(node.join(seeds))
    await scene.wait(10_000)
    for (const { process } of [server, second]) process.crash()
    await scene.wait(8000)
    const next = await scene.server('next', seeds[0]!, [node.address])
    await scene.wait(60_000)
    const holders = () => [kv, next.kv].map((each) => each.get('parts', partitionRingDesc)!.partitions.has(0))
    return { scene, holders, addForeignOwner: () => ownOn(next, 2, 'next') }
  }

  it.each([{ isLate: true }, { other: 'host-0', mine: 'host-1' }, { other: 'host-0', hasForeignOwners: false }])(
    "is the application's with %o",
    async (options) => expect((await replaceServer(options)).holders()).toEqual([true, true]),
  )

  it('loses the other entries with hasForeignOwners', async () => {
    expect((await replaceServer({ hasForeignOwners: true })).holders()).toEqual([false, false])
  })

  it.each([{ other: 'host-0' }, { other: 'host-0', isLate: true }, { isNew: true }])(
    'is neither sent nor discarded until a foreign owner appears, with %o',
    async (options) => {
      const { scene, holders, addForeignOwner } = await replaceServer(options)
      expect(holders()).toEqual([true, false])
      addForeignOwner()
      await scene.wait(60_000)
      expect(holders()).toEqual([false, false])
    },
  )

  it('rejects a hasForeignOwners that is not a boolean', async () => {
    await expect(replaceServer({ hasForeignOwners: 'false' })).rejects.toMatchObject({ code: 'OPTION_INVALID' })
  })
})

it('entries from an earlier release, whose writer is unknown, reach hearsay members but no server', async () => {
  const scene = new Scene()
  const writer = await scene.server('unknown', seeds[0]!, [])
  writer.process.crash()
  const upgraded = await scene.ours(1, { join: [] })
  upgraded.kv.restore(writer.kv.snapshot())
  const peer = await scene.ours(2, { join: [upgraded.node.address] })
  expect(namesIn(peer)).toEqual(['unknown'])
  await scene.wait(30_000)
  expect([...upgraded.warnings, ...peer.warnings]).toEqual([])
  const server = await scene.server('new', seeds[1]!, [peer.node.address])
  await scene.wait(90_000)
  expect(namesIn(server)).toEqual(['new'])
  expect(peer.warnings).toEqual(['HEARSAY_ENTRIES_DISCARDED'])
})

describe('a reconnection with another group of servers', () => {
  async function setUpGroup() {
    const scene = new Scene()
    const server = await scene.server('old', seeds[0]!, [])
    const { kv, node } = await scene.ours(1)
    const { mayBridge } = kv.delegate()
    /** Checks twice, as successive retries do. */
    const isApproved = async (state: Uint8Array = new Uint8Array()) => {
      mayBridge(state, true)
      await scene.wait(16_000)
      return mayBridge(state, true)
    }
    return { scene, server, node, isApproved }
  }

  it("may spread a running instance, its partition and hearsay's, but not a stopped owner's", async () => {
    const { scene, server, node, isApproved } = await setUpGroup()
    await scene.finish(node.partitionRing(PARTS).own({ partition: 7, instanceId: 'mine' }).joined)
    expect(await isApproved()).toBe(true)
    await scene.finish(server.parts.own({ partition: 1, instanceId: 'old' }).joined)
    expect(await isApproved()).toBe(true)
    await scene.finish(server.parts.own({ partition: 2, instanceId: 'stopped' }).joined)
    expect(await isApproved()).toBe(false)
  })

  it('may spread instances whose heartbeats are two minutes apart', async () => {
    const { scene, server, isApproved } = await setUpGroup()
    for (const id of ['slow-0', 'slow-1']) {
      const instance = { id, address: seeds[0]! }
      await scene.finish(
        new Ring({
          key: 'slow',
          heartbeatPeriodMs: 120_000,
          heartbeatTimeoutMs: 600_000,
          store: server.kv,
          instance,
          system: server.process.options.system,
        }).join(),
      )
      await scene.wait(50_000)
    }
    const answers = []
    for (const _ of upTo(10)) answers.push(await isApproved())
    expect([answers[0], answers.includes(true)]).toEqual([false, true])
  })

  it("does not remove the other group's partition", async () => {
    const { scene, server, isApproved } = await setUpGroup()
    const other = await scene.server('old', '10.0.1.9:7946', [], 'other')
    for (const { parts } of [server, other]) await scene.finish(parts.own({ partition: 0, instanceId: 'old' }).joined)
    await scene.wait(40_000)
    await scene.finish(server.kv.update(PARTS, partitionRingDesc, () => partitionRingDesc.empty()))
    expect(await isApproved(other.kv.delegate().localState(false))).toBe(false)
  })

  it('with hearsay members alone is not prevented by a stopped compactor', async () => {
    const { scene, server, node } = await setUpGroup()
    await scene.finish(server.kv.update('collectors/compactor', ringDesc, () => server.kv.get(KEY, ringDesc)!))
    await scene.wait(60_000)
    expect(node.kv.delegate().mayBridge(undefined, true)).toBe(true)
  })

  it('does not remove an instance that may be running, although the other group has forgotten it', async () => {
    const { scene, server, node } = await setUpGroup()
    const other = await scene.server('old', '10.0.1.9:7946', [], 'other')
    await scene.finish(other.ring.leave())
    const isApproved = () => node.kv.delegate().mayBridge(other.kv.delegate().localState(false), true)
    expect(isApproved()).toBe(false)
    server.process.crash()
    await scene.wait(160_000)
    expect(isApproved()).toBe(true)
  })

  it('does not spread an instance that has just crashed', async () => {
    const { server, isApproved } = await setUpGroup()
    server.process.crash()
    expect(await isApproved()).toBe(false)
  })

  it('does not revive an instance that crashed after the other group had forgotten it', async () => {
    const { scene, server, isApproved } = await setUpGroup()
    const other = await scene.server('old', '10.0.1.9:7946', [], 'other')
    await scene.finish(other.ring.leave())
    await scene.wait(40_000)
    server.process.crash()
    await scene.wait(30_000)
    expect(await isApproved(other.kv.delegate().localState(false))).toBe(false)
  })
})

it('gossip that arrives just after a break is not forwarded, because it may have been buffered', async () => {
  const { scene, old, a } = await setUp()
  const gone = await scene.server('gone', '10.0.1.9:7946', [])
  const buffered = gone.kv.delegate().localState(false).subarray(4) // The only pair, without its length prefix.
  a.process.pause(5000)
  await scene.wait(8000)
  expect(a.kv.remembered(KEY)).toEqual([])
  a.kv.delegate().onMessage(buffered, { from: seeds[0]!, channel: 'packet', member: 'old-0' })
  await scene.wait(100)
  expect(a.kv.remembered(KEY)).toEqual(['gone'])
  // It may also be from a server that has not been asked yet.
  await scene.wait(15_000)
  expect(a.kv.remembered(KEY)).toEqual(['gone'])
  await scene.wait(60_000)
  for (const each of [...old, a]) expect(namesIn(each)).toEqual(generation('old'))
})
