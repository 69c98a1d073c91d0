// Goal: leave() finishes a store transfer that is making progress, or reports the loss. Method: whole nodes on virtual
// time. The old replica's store takes 13 s to cross its link, which is longer than every default timeout.

import { randomBytes } from 'node:crypto'
import { KvStore } from '@hearsay/kv'
import { MAX_COMPARED_KEYS } from '@hearsay/kv/src/anti-entropy/anti-entropy.ts'
import { bucketOf, placeOf } from '@hearsay/kv/src/replica/digests.ts'
import { lan, Memberlist } from '@hearsay/membership'
import { lastWriterMap, type NodeOptions, register } from '@hearsay/node'
import { Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { runs } from '@hearsay/vitest-config/runs'
import { expect, it } from 'vitest'

const KEYS = 160
const VALUE_BYTES = 10_000
const TRANSFER_MS = 13_000
/** The time without progress after which leave() gives up: "Handing over the store" in docs/reference/delivery.md. */
const STALL_MS = 10_000
/** Recorded for a rejected leave too: which of the two reports applies depends on who wrote the data. */
const LOSS = 'HEARSAY_STORE_NOT_TRANSFERRED'

async function leaveOf({ node, warnings }: Member, options?: { timeoutMs?: number | undefined }): Promise<void> {
  if (await losesWrites(node.leave(options))) warnings.push(LOSS)
}

async function setUp(options: NodeOptions = {}) {
  const cluster = new Cluster()
  const sidecar = new Sidecar()
  sidecar.bytesPerMs = (KEYS * VALUE_BYTES) / TRANSFER_MS
  const old = await cluster.start('old', undefined, { sidecar, ...options })
  const fill = async (): Promise<void> => {
    const value = (): Uint8Array => new Uint8Array(randomBytes(VALUE_BYTES))
    const write = (key: number) => old.node.kv.update(`key-${key}`, register, (held) => held.set(value()))
    await cluster.finish(Promise.all(upTo(KEYS).map(write)))
  }
  /** Returns how long the leave took. */
  const leave = async (timeoutMs?: number): Promise<number> => {
    const startedAtMs = cluster.world.now
    await cluster.finish(leaveOf(old, { timeoutMs }), 200_000)
    old.process.crash()
    return cluster.world.now - startedAtMs
  }
  const keyCount = async (joining: Member | Promise<Member>): Promise<number> => {
    await cluster.wait(100)
    return (await cluster.finish(Promise.resolve(joining))).node.kv.keys().length
  }
  return { cluster, sidecar, old, fill, leave, keyCount }
}

async function filled(options?: NodeOptions) {
  const stage = await setUp(options)
  await stage.fill()
  // Recent changes are sent to a new member separately.
  await stage.cluster.wait(10_000)
  return stage
}

it.each([0, 2000, 11_000])(
  'a replica that leaves %i ms after a joiner has appeared transfers its store',
  async (ms) => {
    const { cluster, old, leave, keyCount } = await filled()
    const joining = cluster.spawn('new', old)
    while (old.node.members().length === 1) await cluster.wait(0.2)
    await cluster.wait(ms)
    expect(await leave()).toBeLessThan(TRANSFER_MS + 3000 - ms)
    expect([await keyCount(joining), old.warnings]).toEqual([KEYS, []])
  },
)

it.each([5, 100, 800])(
  'a lone replica transfers its store to a joiner whose request arrives %i ms after its connection',
  async (ms) => {
    const { cluster, old, leave, keyCount } = await filled()
    const sidecar = new Sidecar()
    sidecar.bytesPerMs = 150 / ms
    const joining = cluster.spawn('new', old, { sidecar })
    await cluster.wait(4)
    expect(old.node.members()).toHaveLength(1)
    sidecar.bytesPerMs = Number.POSITIVE_INFINITY
    await leave()
    expect([await keyCount(joining), old.warnings]).toEqual([KEYS, []])
  },
)

it('a connection that sends nothing delays the leave of a lone replica by at most two seconds', async () => {
  const { cluster, old, leave } = await filled()
  const { transport } = cluster.hosts.add('10.0.1.1:7946').spawn().options
  await cluster.finish(transport.listen({ onPacket() {}, onStream() {}, onDrop() {} }))
  await cluster.finish(transport.dial(old.node.address, { timeoutMs: 1000 }))
  await cluster.wait(10)
  expect(await leave()).toBeLessThan(2100)
  expect(old.warnings).toEqual([])
})

it('a replica transfers its store to a joiner that appears while it waits for a handler', async () => {
  const { cluster, old, leave, keyCount } = await filled()
  old.node.handle('slow', () => new Promise<void>((resolve) => old.process.options.system.arm(1000, resolve)))
  void old.node.request('old', 'slow')
  await cluster.wait(10)
  const joining = cluster.spawn('new', old)
  await leave()
  expect([await keyCount(joining), old.warnings]).toEqual([KEYS, []])
})

it('two joiners that share the link both receive the store, although each gets less than 0.8 Mbit/s', async () => {
  const { cluster, old, leave, keyCount } = await filled()
  const [first, second] = [cluster.spawn('first', old), cluster.spawn('second', old)]
  await cluster.wait(1000)
  expect(await leave()).toBeLessThan(2 * TRANSFER_MS + 3000)
  expect([await keyCount(first), await keyCount(second), old.warnings]).toEqual([KEYS, KEYS, []])
})

it('a replica finishes the upload of its store to a member that it joins', async () => {
  const { cluster, old, leave, keyCount } = await filled()
  const other = await cluster.start('new')
  void old.node.join([other.node.address])
  await cluster.wait(1000)
  await leave()
  expect([await keyCount(other), old.warnings]).toEqual([KEYS, []])
})

it('a replica finishes sending a burst of writes that outlasts the default flushTimeoutMs', async () => {
  const { cluster, old, fill, leave, keyCount } = await setUp()
  const other = await cluster.start('new', old)
  await cluster.wait(5000)
  await fill()
  await leave()
  expect([await keyCount(other), old.warnings.includes(LOSS)]).toEqual([KEYS, false])
})

it('a replica repairs a joiner whose transfer was reset', async () => {
  const { cluster, sidecar, old, leave, keyCount } = await filled()
  const joining = cluster.spawn('new', old)
  await cluster.wait(2000)
  sidecar.stop('refused', true)
  sidecar.start()
  await leave()
  expect([await keyCount(joining), old.warnings.includes(LOSS)]).toEqual([KEYS, false])
})

it.each([
  { limit: 'timeoutMs', options: {}, timeoutMs: 3000 },
  { limit: 'flushTimeoutMs', options: { flushTimeoutMs: 2000 }, timeoutMs: undefined },
])('leave() keeps to a $limit that the user has set, and reports the loss', async ({ options, timeoutMs }) => {
  const { cluster, old, leave, keyCount } = await filled(options)
  const joining = cluster.spawn('new', old)
  await cluster.wait(1000)
  expect(await leave(timeoutMs)).toBeLessThan(3500)
  expect(old.warnings).toContain(LOSS)
  expect(await keyCount(joining)).toBeLessThan(KEYS)
})

it.each([
  { streams: 'dropped', passesPackets: true },
  { streams: 'dropped', passesPackets: false },
  { streams: 'refused', passesPackets: true },
] as const)('leave() reports the loss if streams are $streams (packets: $passesPackets)', async (fault) => {
  const { cluster, sidecar, old, leave } = await filled()
  void cluster.spawn('new', old)
  await cluster.wait(2000)
  sidecar.stop(fault.streams, fault.passesPackets)
  // The push/pull in flight times out first. Announcing the leave then takes up to a second.
  expect(await leave()).toBeLessThan(lan.streamTimeoutMs + STALL_MS + 1000)
  expect(old.warnings).toContain(LOSS)
})

it('a member that is alone leaves at once, without a warning', async () => {
  const { old, leave } = await filled()
  expect([await leave(), old.warnings]).toEqual([expect.closeTo(0, -2), []])
})

it('the members of a cluster that shuts down right after a join log no warning', async () => {
  const { cluster, sidecar, old, leave } = await filled()
  sidecar.bytesPerMs = Number.POSITIVE_INFINITY
  const other = await cluster.start('new', old)
  const left = leaveOf(other)
  expect(await leave()).toBeLessThan(2000)
  await cluster.finish(left)
  expect([old.warnings, other.warnings]).toEqual([[], []])
})

it('a replica transfers its store to a joiner that appears while the leave is being announced', async () => {
  const { cluster, old, leave, keyCount } = await filled()
  await cluster.start('without-store', old, { kvTraffic: false })
  await cluster.wait(30_000)
  void leaveOf(old)
  while (old.node.member('old')?.status !== 'left') await cluster.wait(10)
  const joining = cluster.spawn('new', old)
  await leave()
  expect(await keyCount(joining)).toBe(KEYS)
})

it('a replica raises no false alarm if one of its peers cannot be flushed to, but another has the store', async () => {
  const { cluster, sidecar, old, fill, leave, keyCount } = await setUp()
  sidecar.bytesPerMs = Number.POSITIVE_INFINITY
  const broken = new Sidecar()
  const healthy = await cluster.start('healthy', old)
  await cluster.start('broken', old, { sidecar: broken })
  await cluster.wait(5000)
  broken.stop('dropped', true)
  await fill()
  await leave(500)
  expect([await keyCount(healthy), old.warnings.includes(LOSS)]).toEqual([KEYS, false])
})

it('a replica that leaves right after a join does not wait for the periodic comparison of stores', async () => {
  const { cluster, sidecar, old } = await filled()
  sidecar.bytesPerMs = Number.POSITIVE_INFINITY
  await cluster.start('new', old)
  void leaveOf(old)
  await cluster.wait(500)
  expect(old.node.member('old')?.status).toBe('left')
})

it.each([9999, 10_000, 10_001])('a flushTimeoutMs of %i limits a transfer', async (flushTimeoutMs) => {
  const { cluster, old, leave } = await filled({ flushTimeoutMs })
  void cluster.spawn('new', old)
  await cluster.wait(1000)
  expect(await leave()).toBeLessThan(flushTimeoutMs + 1000)
  expect(old.warnings).toContain(LOSS)
})

it('a replica raises no false alarm if the joiner restarts during the transfer', async () => {
  const { cluster, old, leave, keyCount } = await filled()
  void cluster.spawn('new', old)
  await cluster.wait(1000)
  void leaveOf(old)
  await cluster.wait(2000)
  cluster.crash('new')
  await cluster.wait(1000)
  const joining = cluster.spawn('new', old)
  await leave()
  expect([await keyCount(joining), old.warnings]).toEqual([KEYS, []])
})

/** Starts `count` members that have `keys` keys, each behind its own sidecar. */
async function replicas(count: number, keys: number, valueBytes = VALUE_BYTES) {
  const cluster = new Cluster()
  const sidecars = upTo(count).map(() => new Sidecar())
  const olds: Member[] = []
  for (const sidecar of sidecars) olds.push(await cluster.start(`old-${olds.length}`, olds[0], { sidecar }))
  const first = olds[0]!
  const write = (key: string) =>
    first.node.kv.update(key, register, (held) => held.set(new Uint8Array(randomBytes(valueBytes))))
  await cluster.finish(Promise.all(upTo(keys).map((key) => write(`key-${key}`))))
  // Long enough for a periodic comparison, after which each member knows another that has the store.
  await cluster.wait(40_000)
  const throttle = (bytesPerMs: number): void => {
    for (const sidecar of sidecars) sidecar.bytesPerMs = bytesPerMs
  }
  /** Returns how long the slowest leave took. */
  const leave = async (members: readonly Member[]): Promise<number> => {
    const startedAtMs = cluster.world.now
    const left = members.map((each) => leaveOf(each).then(() => each.process.crash()))
    await cluster.finish(Promise.all(left), 200_000)
    return cluster.world.now - startedAtMs
  }
  const losses = (): string[] => olds.flatMap(({ node, warnings }) => (warnings.includes(LOSS) ? [node.name] : []))
  return { cluster, sidecars, olds, first, write, throttle, leave, losses }
}

it.each([2, 3, 5].slice(0, runs(3, 2)).flatMap((count) => [0, 8000, 90_000].map((ms) => ({ count, ms }))))(
  'one of $count members that has been cut off for $ms ms reports the writes that nobody has acknowledged',
  async ({ count, ms }) => {
    const { cluster, olds, first, write, leave, losses } = await replicas(count, 1)
    cluster.isolate(first, olds.slice(1))
    await cluster.finish(write('late'))
    await cluster.wait(ms)
    // The waits before and after the leave message share one timeout. The message itself waits 1.5 s for a peer.
    expect(await leave([first])).toBeLessThan(STALL_MS + 1500 + 500)
    expect(losses()).toEqual(['old-0'])
  },
)

it.each([2, 3, 5])('one of %i members whose sidecar has ended reports its last writes', async (count) => {
  const { cluster, sidecars, first, write, leave, losses } = await replicas(count, 1)
  sidecars[0]!.stop('refused', false)
  await cluster.finish(write('late'))
  await leave([first])
  expect(losses()).toEqual(['old-0'])
})

it('a member whose peer has left logs no loss', async () => {
  const { cluster, olds, first, write, leave, losses } = await replicas(2, 1)
  await leave(olds.slice(1))
  await cluster.finish(write('late'))
  await cluster.wait(20_000)
  await leave([first])
  expect(losses()).toEqual([])
})

it.each([0, 1000, 30_000])(
  'a member whose only peer crashed %i ms ago reports that it has the last copy',
  async (ms) => {
    const { cluster, olds, first, leave, losses } = await replicas(2, 1)
    olds[1]!.process.crash()
    await cluster.wait(ms)
    await leave([first])
    expect(losses()).toEqual(['old-0'])
  },
)

it.each([3, 5])('one of %i members leaves quickly and quietly right after another has crashed', async (count) => {
  const { olds, first, leave, losses } = await replicas(count, 1)
  olds[1]!.process.crash()
  expect(await leave([first])).toBeLessThan(5000)
  expect(losses()).toEqual([])
})

it.each([
  { count: 3, ms: 1000, how: 'together' },
  { count: 3, ms: 45_000, how: 'together' },
  { count: 3, ms: 1000, how: 'in turn' },
  { count: 3, ms: 15_000, how: 'in turn' },
  { count: 3, ms: 1000, how: 'by a crash and a leave' },
  { count: 5, ms: 3000, how: 'together' },
])('two of $count members, cut off for $ms ms, report their writes if they go $how', async ({ count, ms, how }) => {
  const { cluster, olds, first, write, leave, losses } = await replicas(count, 1)
  const pair = olds.slice(0, 2)
  for (const member of pair) cluster.isolate(member, olds.slice(2))
  await cluster.finish(write('late'))
  await cluster.wait(ms)
  if (how === 'in turn') await leave([first])
  else if (how !== 'together') first.process.crash()
  await leave(how === 'together' ? pair : pair.slice(1))
  expect(losses()).not.toEqual([])
})

it.each([2, 3])('one of %i members that is cut off during its leave reports the writes since', async (count) => {
  const { cluster, olds, first, write, leave, losses } = await replicas(count, 1)
  void leaveOf(first)
  await cluster.wait(20)
  cluster.isolate(first, olds.slice(1))
  await cluster.finish(write('late'))
  await leave([first])
  expect(losses()).toEqual(['old-0'])
})

it.each([2, 3, 4].slice(0, runs(3, 2)))(
  'one of %i distant members delivers every write that resolves during its leave',
  async (count) => {
    const cluster = new Cluster(count, 40)
    const first = await cluster.start('first')
    const others: Member[] = []
    for (const index of upTo(count - 1)) others.push(await cluster.start(`other-${index}`, first))
    await cluster.wait(11_000)
    const written: string[] = []
    const keepWriting = (): void => {
      const key = `key-${cluster.world.now}`
      const update = first.node.kv.update(key, register, (held) => held.set(new Uint8Array(1)))
      update.then(() => written.push(key)).catch(() => {})
      first.process.options.system.arm(7, keepWriting)
    }
    keepWriting()
    await cluster.wait(200)
    await cluster.finish(leaveOf(first), 15_000)
    first.process.crash()
    await cluster.wait(1000)
    expect([others[0]!.node.kv.keys().length, first.warnings]).toEqual([written.length, []])
  },
)

it.each([2, 3])('%i replicas that leave together repair a joiner whose transfer was reset', async (count) => {
  const { cluster, olds, first, throttle, leave, losses } = await replicas(count, KEYS)
  throttle(125)
  const sidecar = new Sidecar()
  const joining = cluster.spawn('new', first, { sidecar })
  await cluster.wait(2000)
  sidecar.stop('refused', true)
  sidecar.start()
  await cluster.wait(20)
  await leave(olds)
  expect([(await cluster.finish(joining)).node.kv.keys().length, losses()]).toEqual([KEYS, []])
})

it.each([2, 3])('%i replicas that leave together serve a member that joined without the store', async (count) => {
  const { cluster, olds, first, throttle, leave, losses } = await replicas(count, 40)
  const seed = await cluster.start('seed', first, { kvTraffic: false })
  await cluster.wait(20_000)
  throttle(125)
  const joiner = await cluster.start('new', seed)
  await cluster.wait(1000)
  await leave(olds)
  expect([joiner.node.kv.keys().length, losses()]).toEqual([40, []])
})

it('replicas that leave together finish the transfer of a small store on a slow link', async () => {
  const { cluster, olds, first, throttle, leave, losses } = await replicas(2, 50, 1000)
  throttle(20)
  const joining = cluster.spawn('new', first)
  await cluster.wait(100)
  await leave(olds)
  expect([(await cluster.finish(joining)).node.kv.keys().length, losses()]).toEqual([50, []])
})

it('a joiner whose host vanishes does not hold up its seed while other members have the store', async () => {
  const { cluster, olds, first, throttle, leave, losses } = await replicas(3, 300)
  throttle(625)
  void cluster.spawn('new', first)
  await cluster.wait(300)
  for (const { node } of olds) cluster.network.cut(node.address, '10.0.0.4:7946', 'both')
  expect(await leave([first])).toBeLessThan(STALL_MS)
  expect(losses()).toEqual([])
})

it.each([runs(20, 12)])('members of a cluster of %i leave quickly and quietly, alone or all at once', async (count) => {
  const { olds, first, leave, losses } = await replicas(count, 5, 100)
  expect(await leave([first])).toBeLessThan(2000)
  expect(await leave(olds.slice(1))).toBeLessThan(5000)
  expect(losses()).toEqual([])
})

it('a member without a store does not delay a leave', async () => {
  const { cluster, first, leave, losses } = await replicas(2, 1)
  await cluster.start('without-store', first, { kvTraffic: false })
  await cluster.wait(5000)
  expect(await leave([first])).toBeLessThan(2000)
  expect(losses()).toEqual([])
})

it('a replica whose timeout interrupts a transfer reports it, because the holder may be leaving too', async () => {
  const { cluster, olds, first, throttle, losses } = await replicas(2, 80)
  throttle(125)
  void cluster.spawn('new', first)
  await cluster.wait(1000)
  await cluster.finish(Promise.all(olds.map((each) => leaveOf(each, { timeoutMs: 3000 }))))
  expect(losses()).toContain('old-0')
})

it.each(['its timeout', 'the end of its sidecar'])(
  'a member reports a repair of the keys of a crashed writer that is interrupted by %s',
  async (cause) => {
    const { cluster, sidecars, olds, first, write, throttle, losses } = await replicas(3, 1)
    const [leaver, stayer] = [olds[1]!, olds[2]!]
    await cluster.wait(120_000)
    cluster.isolate(first, [stayer])
    await cluster.finish(Promise.all(upTo(KEYS).map((key) => write(`late-${key}`))))
    await cluster.wait(100)
    first.process.crash()
    throttle(125)
    const left = leaveOf(leaver, { timeoutMs: cause === 'its timeout' ? 3000 : undefined })
    await cluster.wait(2000)
    if (cause !== 'its timeout') sidecars[1]!.stop('refused', true)
    await cluster.finish(left, 200_000)
    expect(stayer.node.kv.keys().length).toBeLessThan(KEYS)
    expect(losses()).toEqual(['old-1'])
  },
)

it.each([2, 3])('one of %i members that writes and then leaves within 100 ms logs no loss', async (count) => {
  const { cluster, olds, first, write, losses } = await replicas(count, 1)
  await cluster.wait(120_000)
  cluster.isolate(first, olds.slice(2))
  await cluster.finish(write('late').then(() => leaveOf(first, { timeoutMs: 100 })))
  expect(losses()).toEqual([])
})

const writeOne = (cluster: Cluster, { node }: Member, type = { ...register }) =>
  cluster.finish(node.kv.update(type.codecId, type, (held) => held.set(new Uint8Array(1))))

it('the last of two members reports its writes if the third was cut off nine minutes ago', async () => {
  const { cluster, olds, first, write, leave, losses } = await replicas(3, 1)
  cluster.isolate(olds[2]!, olds.slice(0, 2))
  await cluster.finish(write('late'))
  await cluster.wait(540_000)
  await leave([first])
  await leave([olds[1]!])
  expect(losses()).toEqual(['old-1'])
})

it.each([50, 300])('two holders that leave within %i ms report what the unreachable third lacks', async (timeoutMs) => {
  const { cluster, olds, write, losses } = await replicas(3, 1)
  const pair = olds.slice(0, 2)
  cluster.isolate(olds[2]!, pair)
  await cluster.finish(write('late'))
  await cluster.wait(100)
  await cluster.finish(Promise.all(pair.map((each) => leaveOf(each, { timeoutMs }))))
  expect(losses()).toEqual(['old-0', 'old-1'])
})

it('a new cluster that stops within 50 ms logs no loss', async () => {
  const cluster = new Cluster()
  const members: Member[] = []
  for (const index of upTo(5)) members.push(await cluster.start(`member-${index}`, members[0]))
  await cluster.wait(700)
  await writeOne(cluster, members[0]!)
  await cluster.finish(Promise.all(members.map((each) => leaveOf(each, { timeoutMs: 50 }))))
  expect(members.flatMap(({ warnings }) => warnings)).toEqual([])
})

const [red, blue] = [
  { ...register, codecId: 'red' },
  { ...register, codecId: 'blue' },
]

it.each(
  [
    { have: 'no store', peers: [{ kvTraffic: false }], isLost: true },
    { have: 'one of its two value types', peers: [{ values: [red] }], isLost: true },
    { have: 'both of its value types', peers: [{ values: [red, blue] }], isLost: false },
    { have: 'one of its value types each', peers: [{ values: [red] }, { values: [blue] }], isLost: false },
  ].flatMap((row) => [0, 5000].map((ms) => ({ ...row, ms }))),
)('a member whose peers joined $ms ms ago and have $have reports a loss: $isLost', async ({ peers, isLost, ms }) => {
  const { cluster, old, leave } = await setUp({ values: [red, blue, { ...register, codecId: 'unused' }] })
  for (const type of [red, blue]) await writeOne(cluster, old, type)
  for (const [index, options] of peers.entries()) await cluster.start(`peer-${index}`, old, options)
  await cluster.wait(ms)
  expect(await leave()).toBeLessThan(4000)
  expect(old.warnings.includes(LOSS)).toBe(isLost)
})

it('a member without kvTraffic reports nothing about its values', async () => {
  const { cluster, old, leave } = await setUp({ kvTraffic: false })
  await cluster.start('peer', old)
  await cluster.finish(old.node.kv.update('own', register, (held) => held.set(1)))
  await leave()
  expect(old.warnings).not.toContain(LOSS)
})

/** Starts a member and `count` peers that replicate only by gossip and push/pull, as Go members do. */
async function amongGoMembers(count: number) {
  const stage = await setUp()
  const { cluster, old } = stage
  const peers = []
  for (const index of upTo(count)) {
    const process = cluster.hosts.add(`10.0.1.${index + 1}:7946`).spawn()
    const logger = { debug() {}, info() {}, warn() {}, error() {} }
    const store = new KvStore({ system: process.options.system, logger })
    const memberlist = new Memberlist({ name: `go-${index}`, logger, ...process.options }).use(store.delegate())
    await cluster.finish(memberlist.start().then(() => memberlist.join([old.node.address])))
    peers.push({ process, store, address: memberlist.address })
  }
  await cluster.wait(5000)
  return { ...stage, peers }
}

it('a member reports its writes if its only peer has no connections, and has just crashed', async () => {
  const { cluster, old, peers, leave } = await amongGoMembers(1)
  await writeOne(cluster, old)
  await cluster.wait(2000)
  peers[0]!.process.crash()
  // The leave waits for the verdict, so that it can resolve.
  expect(await leave()).toBeLessThan(STALL_MS)
  expect([old.node.member('go-0')?.status, old.warnings.includes(LOSS)]).toEqual(['dead', true])
})

it.each([0, 1])('a member hands its store to the other Go member if go-%i is unreachable', async (index) => {
  const { cluster, old, peers, leave } = await amongGoMembers(2)
  cluster.network.cut(old.node.address, peers[index]!.address, 'both')
  await writeOne(cluster, old)
  expect(await leave()).toBeLessThan(6000)
  expect([peers[1 - index]!.store.keys().length, old.warnings]).toEqual([1, []])
})

it.each([300, undefined])('a leave with timeoutMs %s repairs a Go member that has missed gossip', async (timeoutMs) => {
  const { cluster, sidecar, old, peers, leave } = await amongGoMembers(1)
  sidecar.stop('dropped', false)
  await writeOne(cluster, old)
  await cluster.wait(1000)
  sidecar.start()
  await leave(timeoutMs)
  expect([peers[0]!.store.keys().length, old.warnings]).toEqual([1, []])
})

it.each([false, true])('a write during a leave reaches a Go member or is reported (cut off: %s)', async (isCutOff) => {
  const { cluster, sidecar, old, peers, leave } = await amongGoMembers(1)
  await writeOne(cluster, old)
  await cluster.wait(2000)
  old.node.handle('late', async () => {
    await new Promise<void>((resolve) => cluster.world.schedule(500, resolve))
    if (isCutOff) sidecar.stop('refused', false)
    await old.node.kv.update('late', register, (held) => held.set(1))
  })
  void old.node.request('old', 'late')
  await cluster.wait(5)
  await leave()
  expect([peers[0]!.store.keys().includes('late'), old.warnings.includes(LOSS)]).toEqual([!isCutOff, isCutOff])
})

/** Returns a key in one of four buckets, so that few differences make a comparison exceed its key limit. */
function crowded(name: string): string {
  for (let suffix = 0; ; suffix++) if (bucketOf(placeOf(`${name}-${suffix}`)) < 4) return `${name}-${suffix}`
}

it.each([
  ['a key that keeps changing on the peer', 0, (): string => 'busy'],
  [
    'a store that takes several rounds to compare',
    runs(60_000, MAX_COMPARED_KEYS),
    (at: number): string => crowded(`new-${at}`),
  ],
])("a leaving member hands over a crashed writer's changes to %s", async (_, otherKeys, keyOf) => {
  const { cluster, a, b, c } = await trio()
  const put = ({ node }: Member, key: string, at: number, text = '') =>
    node.kv.update(key, lastWriterMap, (map) => map.set(String(at), text))
  await cluster.finish(Promise.all(upTo(otherKeys).map((at) => put(a, crowded(`old-${at}`), 0))))
  const keepWriting = (): void => {
    void put(b, 'busy', -1, String(cluster.world.now))
    cluster.world.schedule(200, keepWriting)
  }
  keepWriting()
  await cluster.wait(10_000)
  cluster.isolate(c, [b])
  await cluster.finish(Promise.all(upTo(150).map((at) => put(c, keyOf(at), at, 'x'.repeat(4000)))))
  await cluster.wait(300)
  c.process.crash()
  await cluster.finish(leaveOf(a))
  expect(upTo(150).filter((at) => b.node.kv.get(keyOf(at), lastWriterMap)?.has(String(at)))).toHaveLength(150)
  expect(a.warnings).not.toContain(LOSS)
})

it('a member reports the values that its successor rejects because their clocks are two hours apart', async () => {
  const { cluster, old, leave, keyCount } = await setUp()
  cluster.hostOf(old).jumpClock(7_200_000)
  await writeOne(cluster, old)
  const successor = await cluster.start('new', old)
  await cluster.wait(5000)
  expect(await leave()).toBeLessThan(3000)
  expect([await keyCount(successor), old.warnings.includes(LOSS)]).toEqual([0, true])
})

it('a member reports a write that its peer rejects after it has confirmed the store', async () => {
  const { cluster, old, leave } = await setUp({ values: [red] })
  let problem: string | undefined
  await writeOne(cluster, old, red)
  await cluster.start('strict', old, { values: [{ ...red, tooLarge: () => problem }] })
  await cluster.wait(5000)
  void leaveOf(old)
  await cluster.wait(100)
  problem = 'over the limit'
  await cluster.finish(old.node.kv.update('late', red, (held) => held.set(new Uint8Array(1))))
  await leave()
  expect(old.warnings).toContain(LOSS)
})

it.each([false, true])(
  'a member whose peer rejects a value is silent only if another has it (%s)',
  async (hasOther) => {
    const { cluster, old, leave } = await setUp({ values: [red] })
    await writeOne(cluster, old, red)
    await cluster.start('strict', old, { values: [{ ...red, tooLarge: () => 'over the limit' }] })
    if (hasOther) await cluster.start('other', old, { values: [red] })
    expect(await leave()).toBeLessThan(3000)
    expect(old.warnings.includes(LOSS)).toBe(!hasOther)
  },
)

it('a member reports a deletion that its peer rejects, even after the tombstone has been purged', async () => {
  const { cluster, old, leave, keyCount } = await setUp({ values: [red] })
  let problem: string | undefined
  await writeOne(cluster, old, red)
  const strict = await cluster.start('strict', old, { values: [{ ...red, tooLarge: () => problem }] })
  await cluster.wait(1000)
  problem = 'over the limit'
  await cluster.finish(old.node.kv.delete('red'))
  await cluster.wait(400_000)
  await leave()
  expect([await keyCount(strict), old.warnings.includes(LOSS)]).toEqual([1, true])
})

it.each([500, 400_000])('the last holder reports the deletion of the only key, %i ms ago', async (ms) => {
  const { cluster, sidecars, olds, first, leave, losses } = await replicas(3, 1)
  sidecars[2]!.stop('refused', false)
  await cluster.finish(first.node.kv.delete('key-0'))
  await cluster.wait(ms)
  await leave([first])
  await leave([olds[1]!])
  expect(losses()).toEqual(['old-1'])
})

it.each([3, 5])('one of %i members leaves quickly and quietly right after another has vanished', async (count) => {
  const { cluster, olds, first, leave, losses } = await replicas(count, 1)
  cluster.isolate(olds.at(-1)!, olds.slice(0, -1))
  expect(await leave([first])).toBeLessThan(2500)
  expect(losses()).toEqual([])
})
