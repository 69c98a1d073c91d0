// Goal: a member behaves the same whether `createNode` or the application has composed it, in whatever order.
// Method: one suite on virtual time, for each way to build a member. Composed members get only required arguments.
import { SeedJoiner } from '@hearsay/discovery'
import { KvStore, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { createNode, defineKey, defineRequest, defineRing, type HearsayNode } from '@hearsay/node'
import { DataDir } from '@hearsay/persistence'
import { MemberRings } from '@hearsay/ring'
import type { HostProcess } from '@hearsay/simulator'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { describe, expect, it } from 'vitest'

interface Settings {
  readonly name: string
  readonly join: string[]
  readonly dataDir?: string
}
type Member = Omit<HearsayNode, 'leave'> & { leave(): Promise<unknown> }
type Build = (process: HostProcess, settings: Settings) => Promise<Member>

const PARTS = ['messaging', 'replication', 'files', 'rings'] as const
const starts = {
  'a list': (memberlist: Memberlist, join: string[]) => memberlist.start({ join }),
  'join()': (memberlist: Memberlist, join: string[]) => memberlist.start().then(() => memberlist.join(join)),
  'a SeedJoiner': (memberlist: Memberlist, join: string[]) =>
    memberlist.start({ join: new SeedJoiner(memberlist, { join, system: memberlist.settings.system, logger: false }) }),
}

const compose =
  (order: readonly (typeof PARTS)[number][], start: keyof typeof starts): Build =>
  async ({ options }, { name, join, dataDir: path }) => {
    const { system } = options
    const memberlist = new Memberlist({ name, logger: false, ...options })
    const store = new KvStore({ system, logger: false })
    const create = {
      messaging: () => new Messaging(memberlist),
      replication: () => replicate(store, { memberlist }),
      files: () => path && new DataDir({ path, name, store, system, logger: false }),
      rings: () => new MemberRings({ memberlist, store }),
    }
    for (const part of order) create[part]()
    await starts[start](memberlist, join)
    return Object.assign(memberlist.asNode, { leave: () => memberlist.leave() }) as unknown as Member
  }

const limit = defineKey<number>('limit')
const read = defineRequest<null, number | undefined>('read')
const workers = defineRing('workers')

describe.each<[string, Build]>([
  ['createNode', ({ options }, settings) => createNode({ logger: false, ...options, ...settings })],
  ['parts, started with a list', compose(PARTS, 'a list')],
  ['parts in reverse order, started with a SeedJoiner', compose(PARTS.toReversed(), 'a SeedJoiner')],
  ['parts with messaging last, started with join()', compose([...PARTS.slice(1), 'messaging'], 'join()')],
])('a member from %s', (_, build) => {
  function scene() {
    const cluster = new Cluster()
    const start = (name: string, seed?: string, more: Partial<Settings> = {}) => {
      const join = seed ? [cluster.hosts.named(seed).address] : []
      return cluster.finish(build(cluster.hosts.named(name).spawn(), { name, join, ...more }))
    }
    return { cluster, start }
  }

  it('has the store of its seed, and is known, when its start resolves', async () => {
    const { cluster, start } = scene()
    const a = await start('a')
    await cluster.finish(a.kv.key(limit).set(5))
    const b = await start('b', 'a')
    expect([b.kv.key(limit).get(), a.member('b')?.status, a.joined, b.joined]).toEqual([5, 'alive', true, true])
  })

  it('is not joined until a late seed has started', async () => {
    const { cluster, start } = scene()
    const b = await start('b', 'a')
    expect([b.joined, b.seeds()[0]?.outcome]).toEqual([false, 'failed'])
    await start('a')
    await cluster.until(() => b.joined, 60_000)
  })

  it("handles a request after its caller's writes", async () => {
    const { cluster, start } = scene()
    const [a, b] = [await start('a'), await start('b', 'a')]
    a.rpc(read).handle(() => a.kv.key(limit).get())
    const ask = async (value: number) => {
      await b.kv.key(limit).set(value)
      return b.rpc(read).request('a', null)
    }
    for (const value of upTo(20)) expect(await cluster.finish(ask(value))).toBe(value)
  })

  it("calls a key's owner", async () => {
    const { cluster, start } = scene()
    const [a, b] = [await start('a'), await start('b', 'a')]
    a.rpc(read).handle(() => 7)
    await cluster.finish(a.ring(workers).join())
    await cluster.wait(1000)
    expect(await cluster.finish(b.ring(workers).rpc(read).request('key', null))).toBe(7)
  })

  it('leaves its rings, finishes its handlers and hands over its writes', async () => {
    const { cluster, start } = scene()
    const [a, b] = [await start('a'), await start('b', 'a')]
    await cluster.finish(b.ring(workers).join())
    await cluster.finish(b.publish('load', 1))
    let proceed = (): void => {}
    b.rpc(read).handle(async () => {
      await new Promise<void>((resolve) => (proceed = resolve))
      await b.kv.key(limit).set(9)
      return 9
    })
    const answer = a.rpc(read).request('b', null)
    await cluster.wait(50)
    const leaving = b.leave()
    await cluster.wait(2000)
    proceed()
    await cluster.finish(leaving)
    await cluster.wait(1000)
    expect([await answer, a.kv.key(limit).get(), a.member('b')?.status]).toEqual([9, 9, 'left'])
    expect([a.ring(workers).owner('key'), a.published('load').size]).toEqual([undefined, 0])
  })

  it('rejects its leave if no seed has got its writes', async () => {
    const { cluster, start } = scene()
    const job = await start('job', 'absent')
    await cluster.finish(job.kv.key(limit).set(1))
    await expect(cluster.finish(job.leave())).rejects.toMatchObject({ code: 'WRITES_UNCONFIRMED' })
  })

  it('keeps its store and its tokens in its directory', async () => {
    const { cluster, start } = scene()
    const tokensOf = async (member: Member) => {
      const ring = member.ring(workers)
      await cluster.finish(ring.join())
      return [...ring.owner('key')!.instance.tokens]
    }
    const first = await start('a', undefined, { dataDir: '/data' })
    const tokens = await tokensOf(first)
    await cluster.finish(first.kv.key(limit).set(3))
    await cluster.finish(first.leave())
    const second = await start('a', undefined, { dataDir: '/data' })
    expect([second.kv.key(limit).get(), await tokensOf(second)]).toEqual([3, tokens])
  })

  it('names a directory that it cannot use', async () => {
    const cluster = new Cluster()
    const process = cluster.hosts.named('a').spawn()
    const { system } = process.options
    const open = () => Promise.reject(Object.assign(new Error('EROFS: read-only file system'), { code: 'EROFS' }))
    const options = { ...process.options, system: { ...system, disk: { ...system.disk, open } } }
    const starting = build({ ...process, options }, { name: 'a', join: [], dataDir: '/data' })
    await expect(cluster.finish(starting)).rejects.toMatchObject({
      code: 'DATA_DIR_UNUSABLE',
      cause: { code: 'EROFS' },
    })
  })
})
