/** One run of a service with much data, and no traffic but that of its steps, so that their costs show. */
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { sleep } from '@hearsay/test-kit/simulation/time.ts'
import { Journal } from '../harness/journal.ts'
import { CostMeter, type MeasuredResult } from './costs.ts'
import type { Change, StoreCase, Use } from './store-case.ts'
import { ITEM_COUNT, type Shape, shapes } from './store-shapes.ts'

const BYTES_PER_MS_OF_A_MEGABIT = 125
/** The time after a step whose traffic still belongs to it. */
const AFTERMATH_MS = 1000
/** A wait that is cut off here is already far over any limit. */
const MAX_WAIT_MS = 60_000
const RUN_LIMIT_MS = 3_600_000

export async function storeTrial(each: StoreCase, timingSeed: number): Promise<MeasuredResult> {
  const cluster = new Cluster(timingSeed)
  const { world } = cluster
  const journal = new Journal(world)
  const meter = new CostMeter()
  const shape: Shape = shapes[each.shape]
  /** The running members, oldest first. */
  const members: Member[] = []
  let hostCount = 0
  let changeCount = 0
  const nextItem = (): number => ++changeCount % ITEM_COUNT

  /** A replica is one of its own seeds, unlike a job. */
  async function start(name = `m${hostCount++}`): Promise<void> {
    const link = new Sidecar()
    link.bytesPerMs = each.megabitsPerSecond * BYTES_PER_MS_OF_A_MEGABIT
    const member = await cluster.spawn(name, undefined, {
      join: [...members.slice(0, 1).map(({ node }) => node.address), cluster.hosts.named(name).address],
      replication: each.replication,
      sidecar: { wrap: (options) => link.wrap({ ...options, transport: meter.wrap(options) }) },
    })
    member.node.handle('echo', (body) => body)
    members.push(member)
  }

  /** The invariants of the other run judge whether a leave may reject. */
  async function stopOldest(): Promise<string> {
    const { node, process } = members.shift()!
    await losesWrites(node.leave())
    process.crash()
    return node.name
  }

  const onAll = (use: (member: Member, index: number) => Promise<unknown>) => () => Promise.all(members.map(use))

  const steps: Record<Use | Change | 'first write' | 'last leave', () => Promise<unknown>> = {
    async 'first write'() {
      const { kv } = members[0]!.node
      await shape.fill(kv, world.random('data'))
      const keyCount = kv.keys().length
      while (members.some(({ node }) => node.kv.keys().length < keyCount)) await sleep(world, 50)
    },
    edit: onAll(({ node }) => shape.put(node.kv, nextItem())),
    removal: onAll(({ node }) => shape.remove(node.kv, nextItem())),
    'edit and request': onAll(async ({ node }, index) => {
      await shape.put(node.kv, nextItem())
      await node.request(members.at(index - 1)!.node.name, 'echo', index)
    }),
    'edit and whenPropagated': onAll(async ({ node }) => {
      const key = await shape.put(node.kv, nextItem())
      // The sole survivor of an exit has nobody to confirm its write.
      await node.kv.whenPropagated(key, members.length === 1 ? { minMembers: 0 } : {})
    }),
    join: () => start(),
    restart: () => stopOldest().then(start),
    leave: stopOldest,
    'last leave': stopOldest,
    async exit() {
      const { node, process } = members.shift()!
      process.crash()
      const isListed = (peer: Member): boolean => /alive|suspect/.test(peer.node.member(node.name)?.status ?? '')
      while (members.some(isListed)) await sleep(world, 50)
    },
  }

  function measure(kind: keyof typeof steps): Promise<void> {
    journal.trace(`STEP ${kind}`)
    return meter.measure(`${kind}, with ${each.shape}`, async () => {
      const startedAtMs = world.now
      const step = steps[kind]()
      // A call that is cut off rejects when its member stops.
      step.catch(() => {})
      await Promise.race([step, sleep(world, MAX_WAIT_MS)])
      meter.waitedMs += world.now - startedAtMs
      await sleep(world, AFTERMATH_MS)
    })
  }

  async function run(): Promise<void> {
    for (const _ of upTo(each.size)) await start()
    await measure('first write')
    for (const { kind, pauseMs } of each.steps) {
      await sleep(world, pauseMs)
      await measure(kind)
    }
    await measure('last leave')
  }

  return { ...(await journal.record(() => cluster.finish(run(), RUN_LIMIT_MS))), costs: meter.costs }
}
