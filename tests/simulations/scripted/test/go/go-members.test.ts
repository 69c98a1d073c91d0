// Goal: a member that speaks only the memberlist protocol is taken neither for a witness of messages nor for a holder
// of hearsay's value types. Method: whole nodes beside bare memberlists, on virtual time.
import { randomBytes } from 'node:crypto'
import { Memberlist } from '@hearsay/membership'
import { register } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { describe, expect, it } from 'vitest'

async function setUp(goCount = 3, seed = 1) {
  const cluster = new Cluster(seed)
  /** The members that a Go member has declared dead. */
  const deaths: string[] = []
  const logger = { debug() {}, info() {}, warn() {}, error() {} }
  const join = ['10.0.1.1:7946']
  const hosts = upTo(goCount).map((at) => cluster.hosts.add(`10.0.1.${at + 1}:7946`))
  const lists: Memberlist[] = []
  const startGo = async (at: number, name = `go-${at}`) => {
    const process = hosts[at]!.spawn()
    const memberlist = new Memberlist({
      name,
      logger,
      policy: { verifiedDeaths: false },
      ...process.options,
    })
    memberlist.on('member', ({ type, member }) => type === 'fail' && deaths.push(member.name))
    await cluster.finish(memberlist.start())
    if (at > 0) await cluster.finish(memberlist.join(join))
    lists.push(memberlist)
    return process
  }
  const go = []
  for (const at of upTo(goCount)) go.push(await startGo(at))
  const sidecar = new Sidecar()
  const proxied = await cluster.start('proxied', undefined, { join, sidecar })
  const start = (name: string) => cluster.start(name, undefined, { join })
  const leave = ({ node, process }: Member) => cluster.finish(node.leave().then(() => process.crash()))
  await cluster.wait(2000)
  return { cluster, lists, deaths, go, startGo, sidecar, proxied, start, leave }
}

describe('a member that leaves its store among Go members', () => {
  async function withSuspectSuccessor(change: 'write' | 'deletion') {
    const scene = await setUp()
    const { cluster, sidecar, start } = scene
    const old = await start('old')
    const write = () => cluster.finish(old.node.kv.update('key', register, (held) => held.set(1)))
    if (change === 'deletion') await write()
    await cluster.wait(2000)
    sidecar.stop('refused', false)
    await (change === 'write' ? write() : cluster.finish(old.node.kv.delete('key')))
    while (old.node.member('proxied')?.status === 'alive') await cluster.wait(50)
    return { ...scene, old }
  }

  it.each(['write', 'deletion'] as const)('reports a %s that its only hearsay peer lacks', async (change) => {
    const { old, leave } = await withSuspectSuccessor(change)
    await expect(leave(old)).rejects.toMatchObject({ code: 'WRITES_UNCONFIRMED' })
  })
})

describe('a subscriber among Go members', () => {
  it('gets the retained messages of a running publisher, and no gap', async () => {
    const { cluster, sidecar, proxied, start } = await setUp()
    const peer = await start('peer')
    const heard = await cluster.listen(proxied, 'news')
    await cluster.publish(peer, 'news', 1)
    sidecar.stop('dropped', false)
    await cluster.wait(15_000)
    await cluster.publish(peer, 'news', 2)
    sidecar.start()
    await cluster.wait(60_000)
    expect(heard).toEqual([1, 2])
  })

  it('gets no gap if a Go member crashes and is replaced', async () => {
    const { cluster, go, startGo, proxied } = await setUp()
    const heard = await cluster.listen(proxied, 'news')
    go[2]!.crash()
    await cluster.wait(20_000)
    await startGo(2, 'replacement')
    await cluster.wait(30_000)
    expect(heard).toEqual([])
  })
})

describe('a publisher among Go members', () => {
  it('is silent if a minority of Go members crash', async () => {
    const { cluster, go, proxied, leave } = await setUp(4)
    await cluster.publish(proxied, 'news', 1)
    for (const process of go.slice(2)) process.crash()
    await cluster.wait(30_000)
    await cluster.publish(proxied, 'news', 2)
    await leave(proxied)
    expect(proxied.warnings.filter((code) => code.startsWith('HEARSAY_MESSAGES'))).toEqual([])
  })
})

it.each([5000, 6000, 7000, 12_000])('two Go members stay alive after a third was refused for %i ms', async (ms) => {
  for (const seed of upTo(4)) {
    const { cluster, sidecar, deaths } = await setUp(2, seed)
    sidecar.stop('refused', false)
    await cluster.wait(ms)
    sidecar.start()
    await cluster.wait(10_000)
    expect(deaths.filter((name) => name !== 'proxied')).toEqual([])
  }
})

it('a leave sends no copy of a large store to Go members over a slow link', async () => {
  const { cluster, sidecar, proxied, start, leave } = await setUp(1)
  for (const key of upTo(160))
    await cluster.finish(
      proxied.node.kv.update(`${key}`, register, (held) => held.set(new Uint8Array(randomBytes(10_000)))),
    )
  // Gossip that is still queued would share the link too.
  await cluster.finish(proxied.node.kv.flushed())
  const transferMs = 8000
  sidecar.bytesPerMs = 1_600_000 / transferMs
  const successor = await start('new')
  await cluster.wait(1000)
  const startedAtMs = cluster.world.now
  await leave(proxied)
  expect(successor.node.kv.keys()).toHaveLength(160)
  // One periodic push/pull with the Go member shares the link.
  expect(cluster.world.now - startedAtMs).toBeLessThan(2.5 * transferMs)
})

it.each(upTo(4))('Go members stay alive after a minority was cut off together (seed %i)', async (seed) => {
  const { cluster, deaths, proxied, start } = await setUp(4, seed)
  const minority = [proxied, await start('b'), await start('c')]
  await cluster.wait(3000)
  for (const { node } of minority)
    for (const at of upTo(4)) cluster.network.cut(node.address, `10.0.1.${at + 1}:7946`, 'both')
  await cluster.finish(
    new Promise((resolve) => {
      for (const { node } of minority) node.on('member', ({ type }) => type === 'fail' && resolve(0))
    }),
  )
  cluster.network.heal()
  await cluster.wait(10_000)
  expect(deaths.filter((name) => name.startsWith('go-'))).toEqual([])
})

it('joins cause no gap long after most hearsay members have crashed', async () => {
  const { cluster, proxied, start } = await setUp(1)
  const crashing = [await start('a'), await start('b'), await start('c')]
  const heard = await cluster.listen(proxied, 'news')
  for (const { process } of crashing) process.crash()
  await cluster.wait(300_000)
  await start('new')
  await cluster.wait(20_000)
  expect(heard.filter((each) => String(each).startsWith('gap of go-'))).toEqual([])
})

it('the only hearsay member leaves silently if only UDP is blocked', async () => {
  const { cluster, sidecar, proxied, leave } = await setUp(2)
  sidecar.stop('pass', false)
  await cluster.publish(proxied, 'news', 1)
  await leave(proxied)
  expect(proxied.warnings).not.toContain('HEARSAY_MESSAGES_UNDELIVERED')
})
