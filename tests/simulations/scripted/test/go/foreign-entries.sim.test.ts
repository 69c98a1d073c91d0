// Goal: hearsay's reconnections carry no entries of other programs into a new cluster, and lose none of its own.
// Method: whole nodes on virtual time, beside stand-ins for dskit members.
import type { KvStore } from '@hearsay/kv'
import {
  PartitionRing,
  PartitionRingDesc,
  PartitionRingEditor,
  PartitionState,
  partitionRingDesc,
  ringDesc,
} from '@hearsay/ring'
import { replicaDesc } from '@hearsay/ring/internal'
import { RING as KEY, PARTITIONS as PARTS } from '@hearsay/test-kit/go/dskit-situations.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { generation, namesIn, Scene, seeds } from './dskit-scene.ts'

/** Time within which the survivors of a crash have declared all servers dead. */
const VERDICTS_MS = 200_000
const ownersIn = ({ kv }: { kv: KvStore }) => partitionRingDesc.names(kv.get(PARTS, partitionRingDesc)!)

async function setUp(seed = 1) {
  const scene = new Scene(seed)
  const old = await scene.servers('old')
  const a = await scene.ours(1)
  const b = await scene.ours(2)
  await scene.wait(5000)
  const crash = () => {
    for (const { process } of old) process.crash()
  }
  return { scene, old, a, b, crash }
}

describe('the entries of a replaced cluster', () => {
  it.each(['new', ...nightlyOnly('old')])('stay out of a successor with %s member names', async (memberPrefix) => {
    const { scene, old, a, b, crash } = await setUp()
    await scene.finish(old[0]!.kv.update('ha', replicaDesc, (held) => ({ ...held, replica: 'x', receivedAt: 1 })))
    await scene.wait(15_000)
    expect(a.kv.keys()).toEqual([KEY, 'ha'])
    crash()
    await scene.wait(150_000)
    const next = await scene.servers('new', memberPrefix)
    // A member that has a peer does not join strangers at a seed's address by itself.
    await scene.finish(a.node.join(seeds))
    await scene.wait(120_000)
    for (const each of [...next, a, b]) expect([each.kv.keys(), namesIn(each)]).toEqual([[KEY], generation('new')])
    expect(
      a.node
        .ring(KEY)
        .instances()
        .map(({ id }) => id),
    ).toEqual(generation('new'))
  })

  it.each([1, ...nightlyOnly(2, 3)])(
    'stay out of a successor that one member finds before the verdicts of another (seed %i)',
    async (seed) => {
      const scene = new Scene(seed)
      const old = await scene.servers('old')
      const join = [...seeds, '10.0.2.1:7946']
      const ours = [await scene.ours(1, { join }), await scene.ours(2, { join })]
      await scene.wait(20_000)
      for (const { process } of old) process.crash()
      const next = await scene.server('new', join[3]!, [])
      await scene.wait(VERDICTS_MS)
      for (const each of [next, ...ours]) expect(namesIn(each)).toEqual(['new'])
    },
  )

  it.each([
    ['stay out of a push/pull with a successor', false],
    ['reach a server that joins', true],
  ])('%s while the old servers are only suspect', async (_, joinsItself) => {
    const scene = new Scene()
    const old = await scene.servers('old')
    const ours = await scene.ours(1)
    await scene.wait(10_000)
    for (const { process } of old) process.crash()
    while (ours.kv.remembered(KEY).length === 0) await scene.wait(1000)
    expect(ours.node.members().map(({ status }) => status)).toContain('suspect')
    const next = await scene.server('new', seeds[0]!, joinsItself ? [ours.node.address] : [])
    // A push/pull with the suspect at this address would deliver this state.
    const state = ours.kv.delegate().localState(false, 'unknown')
    next.kv.delegate().mergeRemoteState(state, false, { from: ours.node.address, channel: 'stream' })
    await scene.finish(ours.node.join([seeds[0]!]))
    await scene.wait(40_000)
    for (const each of [next, ours]) expect(namesIn(each)).toEqual(['new', ...(joinsItself ? generation('old') : [])])
  })

  it('stay readable, are reported once, and reach a server that joins through a later member', async () => {
    const { scene, a, crash } = await setUp()
    crash()
    await scene.wait(150_000)
    expect([namesIn(a), a.kv.remembered(KEY)]).toEqual([generation('old'), generation('old')])
    expect(a.warnings.filter((code) => code === 'HEARSAY_ENTRIES_REMEMBERED')).toHaveLength(1)
    const late = await scene.ours(3, { join: [a.node.address] })
    await scene.wait(90_000)
    expect([late.kv.keys(), late.kv.remembered(KEY)]).toEqual([[KEY], generation('old')])
    expect(namesIn(await scene.server('new', seeds[0]!, [late.node.address]))).toEqual(['new', ...generation('old')])
  })

  it('stay out of a successor that a later member finds, and do not replace what it then remembers', async () => {
    const { scene, a, b, crash } = await setUp()
    crash()
    await scene.wait(VERDICTS_MS)
    const late = await scene.ours(3, { join: [a.node.address] })
    expect(late.kv.remembered(KEY)).toEqual(generation('old'))
    const reply = a.kv.delegate().localState(true)
    await scene.finish(Promise.all([a.node.leave(), b.node.leave()]))
    const next = await scene.server('new', '10.0.2.1:7946', [])
    await scene.finish(late.node.join(['10.0.2.1:7946']))
    await scene.wait(40_000)
    expect(namesIn(next)).toEqual(['new'])
    await scene.finish(next.memberlist.leave())
    late.kv.delegate().mergeRemoteState(reply, true, { from: a.node.address, channel: 'stream' })
    await scene.wait(1000)
    expect(late.kv.remembered(KEY)).toEqual(['new'])
  })

  it('are not passed on from a dataDir, and give way to those that a peer remembers', async () => {
    const { scene, a, b, crash } = await setUp()
    await scene.finish(Promise.all([a.node.leave(), b.node.leave()]))
    crash()
    const restored = await scene.ours(1, { join: [] })
    const late = await scene.ours(3, { join: [restored.node.address] })
    expect(namesIn(late)).toEqual([])
    const peer = await scene.ours(4, { join: [] })
    const next = await scene.server('new', '10.0.2.1:7946', [peer.node.address])
    await scene.wait(5000)
    await scene.finish(next.memberlist.leave())
    const seed = await scene.ours(2, { join: [peer.node.address] })
    expect(namesIn(await scene.server('newer', '10.0.2.2:7946', [seed.node.address]))).toEqual(['new', 'newer'])
  })

  it.each([3600, ...nightlyOnly(10)])('are not sent from a dataDir that is %i s old', async (ageSeconds) => {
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
    const next = await scene.server('new', seeds[0]!, [])
    await scene.wait(10_000)
    expect([namesIn(next), namesIn(ours)]).toEqual([['new'], ['new']])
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

  it("do not become hearsay's by being mirrored from another store", async () => {
    const { scene, a, b, crash } = await setUp()
    const other = await scene.server('other', '10.0.1.9:7946', [])
    await scene.finish(other.parts.own({ partition: 1, instanceId: 'old' }).joined)
    await scene.wait(60_000)
    await scene.finish(a.kv.update(PARTS, partitionRingDesc, () => other.kv.get(PARTS, partitionRingDesc)!))
    crash()
    await scene.wait(VERDICTS_MS)
    for (const { kv } of [a, b]) expect(kv.remembered(PARTS)).toEqual(['1', 'old'])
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
      expect(ours.messages.join()).toContain(restarts ? 'discarded entries' : 'discarded a deletion or an edit')
      for (const each of [next, ours]) expect(namesIn(each)).toContain('old-0')
    },
  )

  it("can be deleted with their key without deleting a successor's namesakes", async () => {
    const { scene, a, b, crash } = await setUp()
    crash()
    // Until ten heartbeat timeouts have passed, the ring counts as in use.
    await scene.wait(610_000)
    await scene.finish(a.kv.delete(KEY))
    const next = await scene.servers('old')
    await scene.finish(a.node.join(seeds))
    await scene.wait(20_000)
    for (const each of [...next, a, b])
      expect([each.kv.entry(KEY)!.deleted, namesIn(each)]).toEqual([false, generation('old')])
    expect(a.warnings).toContain('HEARSAY_ENTRIES_DISCARDED')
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
    await scene.wait(VERDICTS_MS)
    expect(a.kv.remembered(KEY)).toContain('other')
  })

  it.each(['a server', ...nightlyOnly('hearsay')])(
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
      await scene.wait(VERDICTS_MS)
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
    const next = await scene.server('new', seeds[0]!, [])
    await scene.wait(40_000)
    await scene.finish(next.parts.own({ partition: 1, instanceId: 'new' }).joined)
    await scene.wait(60_000)
    for (const each of [next, a])
      expect(each.kv.get(PARTS, partitionRingDesc)!.partitions.get(1)!.state).toBe(PartitionState.Active)
  })

  it.each([true, ...nightlyOnly(false)])(
    "do not merge a partition's lock into the new partition (co-owned: %s)",
    async (isCoOwned) => {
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
    },
  )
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

  it('exclude an instance whose tombstone was purged while this member was cut off', async () => {
    const { scene, old, a, b } = await setUp()
    for (const address of [...seeds, b.node.address]) scene.network.cut(address, a.node.address, 'both')
    await scene.wait(20_000)
    await scene.finish(old[2]!.ring.leave())
    await scene.wait(580_000)
    scene.network.heal()
    await scene.wait(120_000)
    for (const each of [...old, a, b]) expect(namesIn(each)).toEqual(['old-0', 'old-1'])
    expect(a.kv.remembered(KEY)).toEqual([])
  })
})

describe("hearsay's own entries", () => {
  it.each([
    ["a rolling deploy, in the servers' ring", KEY, true],
    ['a rolling deploy', 'workers', true],
    ['a deploy that stops all members first', 'workers', false],
  ])('include a crashed instance after %s, and a restart of the servers', async (_, key, isRolling) => {
    const scene = new Scene()
    const server = await scene.server('server', seeds[0]!, [])
    const start = async (at: number) => {
      const worker = await scene.ours(at, { dataDir: undefined })
      await scene.finish(worker.node.ring(key, { instanceId: `worker-${at}` }).join({ tokens: 4 }))
      return worker
    }
    const [crashed, replaced] = [await start(1), await start(2)]
    await scene.wait(20_000)
    crashed.process.crash()
    await scene.wait(5000)
    if (!isRolling) await scene.finish(replaced.node.leave())
    const deployed = await start(3)
    if (isRolling) await scene.finish(replaced.node.leave())
    await scene.wait(10_000)
    await scene.finish(server.memberlist.leave())
    server.process.crash()
    await scene.wait(5000)
    const next = await scene.server('restarted', seeds[0]!, [], 'server-0000000b')
    await scene.wait(10_000)
    for (const { kv } of [next, deployed])
      expect(
        kv
          .get(key, ringDesc)!
          .names()
          .filter((name) => name !== 'restarted'),
      ).toEqual(['worker-1', 'worker-3'])
  })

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
    await scene.wait(VERDICTS_MS)
    const next = await scene.server('server', seeds[0]!, [], 'restarted')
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
    await scene.wait(VERDICTS_MS)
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
    await scene.ours(3)
    await scene.wait(2000)
    for (const { process } of [a, b]) process.crash()
    crash()
    await scene.wait(VERDICTS_MS)
    const next = await scene.server('new', seeds[0]!, [])
    // The only survivor of six needs five minutes for its verdicts.
    await scene.wait(VERDICTS_MS)
    expect(ownersIn(next)).toEqual(['7', 'mine'])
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
    await scene.wait(VERDICTS_MS)
    const next = await scene.server('next', seeds[0]!, [])
    await scene.wait(60_000)
    const holders = () => [kv, next.kv].map((each) => each.get('parts', partitionRingDesc)!.partitions.has(0))
    return { holders }
  }

  it.each([
    { isLate: true },
    { isNew: true },
    { other: 'host-0', mine: 'host-1' },
    { other: 'host-0', hasForeignOwners: false },
  ])("is the application's with %o", async (options) =>
    expect((await replaceServer(options)).holders()).toEqual([true, true]),
  )

  it.each([{ hasForeignOwners: true }, { other: 'host-0' }])('loses the other entries with %o', async (options) => {
    expect((await replaceServer(options)).holders()).toEqual([false, false])
  })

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
