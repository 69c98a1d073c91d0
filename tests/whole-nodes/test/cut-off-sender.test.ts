// Goal: a message whose call resolved is delivered, or its receiver gets a gap, or its sender a warning. Method: whole
// nodes on virtual time, with a proxy in front of the sender.
import { describe, expect, it } from 'vitest'
import { runs } from '../../../vitest.runs.ts'
import { Sidecar } from './sidecar.ts'
import { Cluster, type Member, upTo } from './topic-cluster.ts'

const UNDELIVERED = 'HEARSAY_MESSAGES_UNDELIVERED'
const UNACKNOWLEDGED = 'HEARSAY_MESSAGES_UNACKNOWLEDGED'

async function setUp(size: number, { hasPublished = true } = {}) {
  const cluster = new Cluster()
  const sidecar = new Sidecar()
  const warned: Record<string, unknown>[] = []
  const warn = (_: string, fields: Record<string, unknown> = {}) => void warned.push(fields)
  const a = await cluster.start('a')
  const sender = await cluster.start('sender', a, { sidecar, logger: { debug() {}, info() {}, warn, error: warn } })
  const receivers = size === 2 ? [a] : [a, await cluster.start('b', a)]
  const heard: unknown[][] = []
  for (const receiver of receivers) heard.push(await cluster.listen(receiver, 'news'))
  await cluster.wait(5000)
  if (hasPublished) await cluster.publish(sender, 'news', 'before')
  for (const each of heard) each.length = 0
  const send = async (): Promise<void> => {
    await cluster.finish(Promise.all([1, 2].map((body) => sender.node.topic('news').publish(body))))
    await cluster.finish(sender.node.broadcast(3, { to: 'all' }))
  }
  const stop = async (how: string): Promise<void> => {
    if (how.startsWith('leaves')) await cluster.finish(sender.node.leave())
    if (how.startsWith('closes')) await cluster.finish(sender.node.close())
    sender.process.crash()
    if (how.endsWith('restarts')) await cluster.start('sender', a)
  }
  const warningsOf = (code: string) => warned.filter((fields) => fields.code === code)
  const gaps = receivers.map(() => ['gap of sender'])
  return { cluster, sidecar, a, sender, receivers, heard, gaps, send, stop, warningsOf }
}

describe.each([2, 3])('in a cluster of %i', (size) => {
  const lacking = size === 2 ? { members: 'a (3)', count: 3 } : { members: 'a (3), b (3)', count: 6 }

  describe.each(['refused', 'dropped'] as const)('whose sender has its connections %s', (fault) => {
    it.each(['leaves', 'closes', 'leaves and restarts'])(
      'the receivers get a gap and the sender a warning if packets pass and the sender %s',
      async (how) => {
        const { cluster, sidecar, heard, gaps, send, stop, warningsOf } = await setUp(size)
        sidecar.stop(fault, true)
        await send()
        await stop(how)
        await cluster.wait(1000)
        expect(heard).toEqual(gaps)
        expect(warningsOf(UNDELIVERED)).toMatchObject([lacking])
      },
    )

    it.each(['leaves', 'closes', 'crashes'])('the sender is warned if no packet passes and it %s', async (how) => {
      const { sidecar, send, stop, warningsOf } = await setUp(size)
      sidecar.stop(fault, false)
      await send()
      await stop(how)
      expect(warningsOf(UNACKNOWLEDGED)).toHaveLength(1)
      expect(warningsOf(UNDELIVERED)).toMatchObject(how === 'crashes' ? [] : [lacking])
    })
  })

  it.each(['crashes', 'crashes and restarts'])(
    'the receivers get a gap if the sender outlives its connections and then %s',
    async (how) => {
      const { cluster, sidecar, heard, gaps, send, stop } = await setUp(size)
      sidecar.stop('refused', true)
      await send()
      await cluster.wait(2000)
      await stop(how)
      await cluster.wait(20_000)
      expect(heard).toEqual(gaps)
    },
  )

  it('the receivers get a gap if the sender publishes for the first time after its proxy has stopped', async () => {
    const { cluster, sidecar, heard, gaps, send, stop, warningsOf } = await setUp(size, { hasPublished: false })
    await cluster.wait(70_000)
    sidecar.stop('refused', true)
    await send()
    await stop('leaves')
    await cluster.wait(1000)
    expect(heard).toEqual(gaps)
    expect(warningsOf(UNDELIVERED)).toMatchObject([lacking])
  })

  it('the receivers get a gap if a leave follows the end of the connection without a confirmation', async () => {
    const { cluster, sidecar, heard, gaps, stop } = await setUp(size)
    sidecar.stop('refused', true)
    await cluster.wait(5)
    await stop('leaves')
    await cluster.wait(1000)
    expect(heard).toEqual(gaps)
  })

  it.each(['refused', 'dropped'] as const)('the sender is warned before a %s publish resolves', async (fault) => {
    const { cluster, sidecar, sender, warningsOf } = await setUp(size)
    sidecar.stop(fault, false)
    await cluster.wait(200)
    const published = sender.node.topic('news').publish(1)
    expect(await cluster.finish(published.then(() => warningsOf(UNACKNOWLEDGED)))).toHaveLength(1)
  })

  it('the sender is warned again after an earlier stall that ended without a new connection', async () => {
    const { cluster, sidecar, receivers, send, warningsOf } = await setUp(size)
    for (const { process } of receivers) process.pause(3200)
    await send()
    for (const _ of upTo(2)) await cluster.wait(10_000).then(send)
    expect(warningsOf(UNACKNOWLEDGED)).toHaveLength(1)
    sidecar.stop('refused', false)
    await send()
    await cluster.wait(1000)
    expect(warningsOf(UNACKNOWLEDGED)).toHaveLength(2)
  })

  it('the sender is warned if it publishes after it has declared all others dead', async () => {
    const { cluster, sidecar, sender, stop, warningsOf } = await setUp(size)
    sidecar.stop('refused', false)
    await cluster.wait(120_000)
    await cluster.publish(sender, 'news', 1)
    await cluster.wait(10)
    await stop('leaves')
    for (const code of [UNACKNOWLEDGED, UNDELIVERED]) expect(warningsOf(code)).toMatchObject([{ count: size - 1 }])
  })

  it.each([true, false])('a proxy that restarts causes no gap and no loss (messages meanwhile: %s)', async (sends) => {
    const { cluster, sidecar, heard, send, stop, warningsOf } = await setUp(size)
    sidecar.stop('refused', true)
    if (sends) await send()
    await cluster.wait(2000)
    sidecar.start()
    await cluster.wait(5000)
    await stop('leaves')
    await cluster.wait(20_000)
    expect([heard, warningsOf(UNDELIVERED)]).toEqual([heard.map(() => (sends ? [1, 2] : [])), []])
  })

  it.each(['leaves', 'closes', 'crashes', 'crashes and restarts'])(
    'there is no gap and no warning if a connected sender %s',
    async (how) => {
      const { cluster, heard, send, stop, warningsOf } = await setUp(size)
      await send()
      await stop(how)
      await cluster.wait(20_000)
      expect([heard, warningsOf(UNDELIVERED), warningsOf(UNACKNOWLEDGED)]).toEqual([heard.map(() => [1, 2]), [], []])
    },
  )
})

it.each(['crashes', 'crashes and restarts'])(
  'a receiver without a witness gets a gap if the sender %s while the receiver is paused',
  async (how) => {
    const { cluster, a, sidecar, sender, heard, gaps, stop } = await setUp(2)
    a.process.pause(4000)
    // The socket buffers of a paused process fill up.
    sidecar.stop('dropped', true)
    await cluster.publish(sender, 'news', 1)
    await stop(how)
    await cluster.wait(20_000)
    expect(heard).toEqual(gaps)
  },
)

it('a sender is not warned of a member that crashed long ago while others were alive', async () => {
  const { cluster, a, send, stop, warningsOf } = await setUp(3)
  a.process.crash()
  await send()
  await cluster.wait(90_000)
  await send()
  await stop('leaves')
  expect([warningsOf(UNDELIVERED), warningsOf(UNACKNOWLEDGED)]).toEqual([[], []])
})

describe('a sender in a cluster of four', () => {
  async function four() {
    const cluster = new Cluster()
    const sidecars = upTo(4).map(() => new Sidecar())
    const members: Member[] = []
    for (const sidecar of sidecars) members.push(await cluster.start(`m${members.length}`, members[0], { sidecar }))
    for (const member of members) await cluster.listen(member, 'news')
    await cluster.wait(12_000)
    for (const member of members) await cluster.publish(member, 'news', 'before')
    const [near, far] = [members.slice(0, 2), members.slice(2)]
    const split = (): void => {
      for (const [index, sidecar] of sidecars.entries())
        sidecar.refuse((index < 2 ? far : near).map(({ node }) => node.address))
    }
    return { cluster, sender: near[0]!, neighbor: near[1]!, far, split }
  }

  describe.each(['publish', 'broadcast'])('that is cut off with a neighbor and calls %s', (call) => {
    it.each([200, 100_000, 30_000].slice(0, runs(3, 2)))(
      'after %i ms is warned at once, and when it leaves last',
      async (ms) => {
        const { cluster, sender, neighbor, split } = await four()
        const { node, warnings } = sender
        split()
        await cluster.wait(ms)
        const sent = call === 'publish' ? node.topic('news').publish(1) : node.broadcast(1, { to: 'all' })
        expect(await cluster.finish(sent.then(() => [...warnings]))).toContain(UNACKNOWLEDGED)
        await cluster.wait(100_000)
        await cluster.finish(neighbor.node.leave())
        await cluster.finish(node.leave())
        expect(warnings).toContain(UNDELIVERED)
      },
    )
  })

  it('is not warned of two members that crash one after the other', async () => {
    const { cluster, sender, far } = await four()
    for (const { process } of far) {
      process.crash()
      await cluster.publish(sender, 'news', 1)
      await cluster.wait(20_000)
    }
    await cluster.wait(70_000)
    await cluster.publish(sender, 'news', 2)
    await cluster.finish(sender.node.leave())
    expect(sender.warnings).toEqual([])
  })
})

describe('a sender with a third member', () => {
  async function withBystander() {
    const scene = await setUp(2)
    const bystander = await scene.cluster.start('bystander', scene.a)
    await scene.cluster.wait(2000)
    await scene.cluster.finish(scene.sender.node.send('bystander', 0))
    return { ...scene, bystander }
  }

  it('is not warned of a receiver that is paused for 4 s, which gets the messages', async () => {
    const { cluster, a, heard, send, warningsOf } = await withBystander()
    a.process.pause(4000)
    await send()
    expect(heard).toEqual([[]])
    await cluster.wait(5000)
    expect([heard, warningsOf(UNACKNOWLEDGED)]).toEqual([[[1, 2]], []])
  })

  it.each([true, false])('causes a gap if it crashes while its proxy hangs (packets pass: %s)', async (packetsPass) => {
    const { cluster, sidecar, sender, heard, gaps, stop } = await withBystander()
    sidecar.stop('dropped', packetsPass)
    await cluster.publish(sender, 'news', 1)
    await stop('crashes')
    await cluster.wait(140_000)
    expect(heard).toEqual(gaps)
  })

  it('is warned only once its proxy stops, after the crash of that member', async () => {
    const { cluster, sidecar, sender, bystander, warningsOf } = await withBystander()
    await cluster.listen(bystander, 'news')
    bystander.process.crash()
    await cluster.wait(50)
    await cluster.publish(sender, 'news', 1)
    await cluster.wait(1100)
    expect(warningsOf(UNACKNOWLEDGED)).toEqual([])
    sidecar.stop('refused', false)
    await cluster.publish(sender, 'news', 2)
    await cluster.wait(10)
    expect(warningsOf(UNACKNOWLEDGED)).toHaveLength(1)
  })
})

it('a graceful leave causes no gap at paused members whose idle connections have been closed', async () => {
  const cluster = new Cluster()
  const members = [await cluster.start('m0')]
  while (members.length < 8) members.push(await cluster.start(`m${members.length}`, members[0]))
  const leaver = members.pop()!
  const gaps: string[] = []
  for (const { node } of members) {
    node.on('gap', () => gaps.push(node.name))
    node.handle('echo', () => 1)
    await cluster.finish(leaver.node.request(node.name, 'echo', 1))
  }
  await cluster.wait(150_000)
  for (const { process } of members.slice(0, 4)) process.pause(2500)
  await cluster.wait(500)
  await cluster.finish(leaver.node.leave())
  await cluster.wait(10_000)
  expect(gaps).toEqual([])
})

describe('a receiver behind a proxy', () => {
  async function withWitness(idleMs = 5000) {
    const cluster = new Cluster()
    const sidecar = new Sidecar()
    const sender = await cluster.start('sender')
    const witness = await cluster.start('witness', sender)
    const heard = await cluster.listen(await cluster.start('receiver', sender, { sidecar }), 'news')
    await cluster.wait(idleMs)
    await cluster.publish(sender, 'news', 'before')
    const recoverAfter = async (ms: number): Promise<void> => {
      await cluster.wait(ms)
      sidecar.start()
      await cluster.wait(30_000)
    }
    return { cluster, sidecar, sender, witness, heard, recoverAfter }
  }

  it.each([50, 900])('gets a gap if the sender crashes %i ms after the proxy stops', async (ms) => {
    const { cluster, sidecar, sender, heard, recoverAfter } = await withWitness()
    sidecar.stop('refused', false)
    await cluster.publish(sender, 'news', 'lost')
    await cluster.wait(ms)
    sender.process.crash()
    await recoverAfter(3000)
    expect(heard).toEqual(['before', 'gap of sender'])
  })

  it('gets a gap if the sender crashes while only its connections are stalled', async () => {
    const { cluster, sidecar, sender, heard, recoverAfter } = await withWitness()
    sidecar.stop('dropped', true)
    await cluster.publish(sender, 'news', 'lost')
    await cluster.wait(15_000)
    sender.process.crash()
    await recoverAfter(200)
    expect(heard).toEqual(['before', 'gap of sender'])
  })

  it('gets the message and no gap if all keep running, although it has declared the others dead', async () => {
    const { cluster, sidecar, sender, heard, recoverAfter } = await withWitness()
    sidecar.stop('refused', false)
    await cluster.publish(sender, 'news', 'late')
    await recoverAfter(20_000)
    expect(heard).toEqual(['before', 'late'])
  })

  describe.each([5000, 150_000])('that has not talked to the only witness for %i ms', (idleMs) => {
    it.each(['crash', 'restart'])('gets a gap if sender and witness %s while the proxy is down', async (how) => {
      const { cluster, sidecar, sender, witness, heard, recoverAfter } = await withWitness(idleMs)
      sidecar.stop('refused', false)
      await cluster.publish(sender, 'news', 'lost')
      await cluster.wait(700)
      for (const { process } of [sender, witness]) process.crash()
      if (how === 'restart') await cluster.start('witness', await cluster.start('sender'))
      await recoverAfter(1000)
      // Members that do not return may still be running behind the fault, until they have been silent for 120 s.
      if (how === 'crash') await cluster.wait(120_000)
      expect(heard).toContain('gap of sender')
    })

    it('gets no gap if the sender crashes while the proxy works', async () => {
      const { cluster, sender, heard } = await withWitness(idleMs)
      sender.process.crash()
      await cluster.wait(30_000)
      expect(heard).toEqual(['before'])
    })
  })
})

describe('a subscription that the publisher cannot learn of', () => {
  it.each([
    { who: 'a member', ms: 0 },
    { who: 'a joiner', ms: 0 },
    { who: 'a joiner', ms: 20_000 },
  ])('causes warnings if $who makes it $ms ms into the outage', async ({ who, ms }) => {
    const { cluster, sidecar, a, sender, stop, warningsOf } = await setUp(3)
    // The second call caches the recipients.
    for (const body of upTo(2)) await cluster.publish(sender, 'other', body)
    // Messages from just before an outage would count too.
    await cluster.wait(10_000)
    sidecar.stop('refused', false)
    await cluster.wait(ms)
    await cluster.listen(who === 'a member' ? a : await cluster.start('joiner', a), 'other')
    const published = sender.node.topic('other').publish('lost')
    expect(await cluster.finish(published.then(() => warningsOf(UNACKNOWLEDGED)))).toHaveLength(1)
    await stop('leaves')
    expect(warningsOf(UNDELIVERED)).toMatchObject([{ members: 'a (1), b (1)' }])
  })

  it('gets a gap once the outage ends, after which the publisher leaves silently', async () => {
    const { cluster, sidecar, a, sender, stop, warningsOf } = await setUp(3)
    sidecar.stop('refused', false)
    const heard = await cluster.listen(a, 'other')
    await cluster.publish(sender, 'other', 'lost')
    sidecar.start()
    await cluster.wait(2000)
    await stop('leaves')
    expect([heard, warningsOf(UNDELIVERED)]).toEqual([['gap of sender'], []])
  })

  it('is not assumed of a crashed member while the publisher has a majority', async () => {
    const { cluster, a, sender, stop, warningsOf } = await setUp(3)
    a.process.crash()
    await cluster.wait(100)
    await cluster.publish(sender, 'other', 1)
    await stop('leaves')
    expect([warningsOf(UNACKNOWLEDGED), warningsOf(UNDELIVERED)]).toEqual([[], []])
  })
})

describe('a receiver that keeps a neighbor', () => {
  async function sides(size: number, farCount: number) {
    const cluster = new Cluster()
    const sidecars = upTo(size).map(() => new Sidecar())
    const members: Member[] = []
    for (const sidecar of sidecars) members.push(await cluster.start(`m${members.length}`, members[0], { sidecar }))
    const [far, near] = [members.slice(0, farCount), members.slice(farCount)]
    const heard = await cluster.listen(near[0]!, 'news')
    await cluster.wait(3000)
    await cluster.publish(far[0]!, 'news', 'before')
    return { cluster, sidecars, far, near, heard }
  }

  it.each([
    { size: 5, farCount: 3, ms: 500, successor: undefined },
    { size: 5, farCount: 3, ms: 150_000, successor: 'new' },
    { size: runs(11, 7), farCount: runs(6, 4), ms: 500, successor: 'm0' },
  ])(
    'gets a gap if $farCount of $size members are refused for $ms ms and then crash (successor: $successor)',
    async ({ size, farCount, ms, successor }) => {
      const { cluster, sidecars, far, near, heard } = await sides(size, farCount)
      for (const [index, sidecar] of sidecars.entries())
        sidecar.refuse((index < farCount ? near : far).map(({ node }) => node.address))
      await cluster.wait(ms)
      heard.length = 0
      await cluster.publish(far[0]!, 'news', 'lost')
      for (const { process } of far) process.crash()
      for (const sidecar of sidecars) sidecar.start()
      if (successor) await cluster.start(successor, near[0])
      await cluster.wait(successor ? 12_000 : 140_000)
      expect(heard).toContain('gap of m0')
    },
  )

  it('gets no gap if a minority crashes at once', async () => {
    const { cluster, far, heard } = await sides(5, 2)
    for (const { process } of far) process.crash()
    await cluster.wait(140_000)
    expect(heard).toEqual(['before'])
  })
})

it('a sender whose packets are dropped warns while it still lists most members as alive', async () => {
  const cluster = new Cluster()
  const sender = await cluster.start('sender')
  const others: Member[] = []
  for (const at of upTo(7)) others.push(await cluster.start(`member-${at}`, sender))
  await cluster.publish(sender, 'news', 'before')
  await cluster.wait(3000)
  cluster.isolate(sender, others)
  await cluster.wait(7000)
  await cluster.publish(sender, 'news', 'for a subscriber that has joined meanwhile')
  expect(sender.warnings).toContain(UNACKNOWLEDGED)
})

it('a sender warns of a message without known subscribers once it notices that it was rejected', async () => {
  const { cluster, a, sender, warningsOf } = await setUp(2)
  await cluster.wait(12_000)
  cluster.hostOf(a).reject(sender.node.address)
  cluster.hostOf(sender).reject(a.node.address)
  await cluster.listen(a, 'late')
  await cluster.publish(sender, 'late', 1)
  await cluster.wait(5000)
  expect(warningsOf(UNACKNOWLEDGED)).toHaveLength(1)
})

it('a crash causes no gap for a subscription that is in flight', async () => {
  const { cluster, a, sender } = await setUp(3)
  sender.process.crash()
  const heard = await cluster.listen(a, 'late')
  await cluster.wait(20_000)
  expect(heard).toEqual([])
})

it('a member of a pair gets a gap if a sender came and went in its absence, and the witness was replaced', async () => {
  const cluster = new Cluster()
  const sidecar = new Sidecar()
  const absent = await cluster.start('absent', undefined, { sidecar })
  const witness = await cluster.start('witness', absent)
  const heard = await cluster.listen(absent, 'news')
  await cluster.wait(5000)
  sidecar.stop('refused', false)
  await cluster.wait(15_000)
  const job = await cluster.start('job', witness)
  await cluster.publish(job, 'news', 1)
  await cluster.finish(job.node.leave())
  const successor = await cluster.start('successor', witness)
  await cluster.wait(2000)
  await cluster.finish(witness.node.leave())
  sidecar.start()
  await cluster.finish(absent.node.join([successor.node.address]))
  await cluster.wait(15_000)
  expect(heard).toEqual(['gap of witness', 'gap of job'])
})

it('a publish without subscribers causes no warning after peers have closed their connections to a leaving member', async () => {
  const { cluster, sender, warningsOf } = await setUp(3)
  const left = sender.node.leave()
  while (sender.node.metrics().messaging.openConnections > 0) await cluster.wait(1)
  await cluster.publish(sender, 'unused', 1)
  await cluster.finish(left)
  expect([...warningsOf(UNACKNOWLEDGED), ...warningsOf(UNDELIVERED)]).toEqual([])
})
