// Goal: a message whose call resolved is delivered, or its receiver gets a gap, or its sender a warning. Method: whole
// nodes on virtual time, with a proxy in front of the sender.

import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { describe, expect, it } from 'vitest'

const UNDELIVERED = 'HEARSAY_MESSAGES_UNDELIVERED'
const UNACKNOWLEDGED = 'HEARSAY_MESSAGES_UNACKNOWLEDGED'

async function setUp(size: number, { hasPublished = true } = {}) {
  const cluster = new Cluster()
  const sidecar = new Sidecar()
  const warned: Record<string, unknown>[] = []
  const warn = (_: string, fields: Record<string, unknown> = {}) => void warned.push(fields)
  const a = await cluster.start('a')
  const sender = await cluster.start('sender', a, { sidecar, logger: warningLogger(warn) })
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
  // The survivor of a pair cannot tell an outage from a crash, so it warns only when it stops.
  const warningCount = size - 2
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
      expect(warningsOf(UNACKNOWLEDGED)).toHaveLength(warningCount)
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

  it.each(['refused', 'dropped'] as const)(
    'a sender with several peers is warned before a %s publish resolves',
    async (fault) => {
      const { cluster, sidecar, sender, warningsOf } = await setUp(size)
      sidecar.stop(fault, false)
      await cluster.wait(200)
      const published = sender.node.topic('news').publish(1)
      expect(await cluster.finish(published.then(() => warningsOf(UNACKNOWLEDGED)))).toHaveLength(warningCount)
    },
  )

  it('a sender with several peers is warned again after an earlier stall that ended without a new connection', async () => {
    const { cluster, sidecar, receivers, send, warningsOf } = await setUp(size)
    for (const { process } of receivers) process.pause(3200)
    await send()
    for (const _ of upTo(2)) await cluster.wait(10_000).then(send)
    expect(warningsOf(UNACKNOWLEDGED)).toHaveLength(warningCount)
    sidecar.stop('refused', false)
    await send()
    await cluster.wait(1000)
    expect(warningsOf(UNACKNOWLEDGED)).toHaveLength(2 * warningCount)
  })

  it('the sender is warned if it publishes after it has declared all others dead', async () => {
    const { cluster, sidecar, sender, stop, warningsOf } = await setUp(size)
    sidecar.stop('refused', false)
    await cluster.wait(40_000)
    await cluster.publish(sender, 'news', 1)
    await cluster.wait(10)
    await stop('leaves')
    expect(warningsOf(UNDELIVERED)).toMatchObject([{ count: size - 1 }])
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
    return { cluster, sender: near[0]!, far }
  }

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
    it('gets no gap if the sender crashes while the proxy works', async () => {
      const { cluster, sender, heard } = await withWitness(idleMs)
      sender.process.crash()
      await cluster.wait(30_000)
      expect(heard).toEqual(['before'])
    })
  })
})

describe('a subscription that the publisher cannot learn of', () => {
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

  it('is not assumed of a crashed member', async () => {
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

  it('gets a gap if a sender ends on the other side of a partition that reset their connection', async () => {
    const { cluster, sidecars, far, near, heard } = await sides(4, 2)
    for (const member of near) cluster.isolate(member, far)
    sidecars[2]!.stop('refused', true)
    sidecars[2]!.start()
    await cluster.wait(40_000)
    await cluster.publish(far[0]!, 'news', 'lost')
    far[0]!.process.crash()
    await cluster.wait(20_000)
    expect(heard).toEqual(['before'])
    cluster.network.heal()
    await cluster.wait(60_000)
    expect(heard).toEqual(['before', 'gap of m0'])
  })

  it('gets no gap if a minority crashes at once', async () => {
    const { cluster, far, heard } = await sides(5, 2)
    for (const { process } of far) process.crash()
    await cluster.wait(140_000)
    expect(heard).toEqual(['before'])
  })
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
  expect(heard.sort()).toEqual(['gap of job', 'gap of witness'])
})

it('a publish without subscribers causes no warning after peers have closed their connections to a leaving member', async () => {
  const { cluster, sender, warningsOf } = await setUp(3)
  const left = sender.node.leave()
  while (sender.node.metrics().messaging.openConnections > 0) await cluster.wait(1)
  await cluster.publish(sender, 'unused', 1)
  await cluster.finish(left)
  expect([...warningsOf(UNACKNOWLEDGED), ...warningsOf(UNDELIVERED)]).toEqual([])
})
