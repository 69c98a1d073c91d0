// Goal: through restarts, replacements and splits, hearsay is no worse than a dskit member in its place, and reconnects
// by itself unless that could spread stopped instances. Method: whole nodes on virtual time, beside stand-ins for
// dskit.
import type { KvStore } from '@hearsay/kv'
import type { NodeOptions } from '@hearsay/node'
import { PartitionState, partitionRingDesc, Ring, ringDesc } from '@hearsay/ring'
import type { HostProcess } from '@hearsay/simulator'
import {
  HOST_COUNT,
  type Member,
  PARTITIONS,
  type Placement,
  RING,
  type Server,
  type Stage,
  Steps,
  shortfalls,
  situations,
} from '@hearsay/test-kit/go/dskit-situations.ts'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { generation, namesIn, Scene, seeds } from './dskit-scene.ts'

const addressOf = (host: number) => `10.0.0.${host + 1}:7946`

class VirtualStage implements Stage {
  readonly #scene: Scene
  readonly #logs: unknown[][] = []
  #nowMs = 0

  constructor(seed: number) {
    this.#scene = new Scene(seed)
  }

  async dskit({ name, host, seeds, routing }: Placement): Promise<Server> {
    const [scene, address] = [this.#scene, addressOf(host)]
    const { kv, process, memberlist, system, parts } = await scene.member(name, address, seeds.map(addressOf), routing)
    const join = async (id: string, heartbeatPeriodMs: number) => {
      const ring = new Ring({
        key: RING,
        store: kv,
        instance: { id, address },
        system,
        heartbeatPeriodMs,
        heartbeatTimeoutMs: 600_000,
      })
      await scene.finish(ring.join({ tokens: 4, lifecycler: 'classic', keepOnLeave: true }))
      return ring
    }
    let ingester: Ring | undefined
    return {
      ...this.#member(kv, process, () => Promise.resolve(ingester?.leave()).then(() => memberlist.leave())),
      async ingest(instanceId, partition, heartbeatSeconds) {
        ingester = await join(instanceId, heartbeatSeconds * 1000)
        await scene.finish(parts.own({ partition, instanceId }).joined)
      },
      register: async (id) => void (await join(id, 300_000)),
      async retire(partition) {
        await scene.finish(Promise.all([ingester!.setReadOnly(true), parts.editor.changeState(partition, 'Inactive')]))
      },
      async instance(id) {
        const { tokens, readOnly } = kv.get(RING, ringDesc)!.get(id)!
        return { tokens: tokens.join(), isReadOnly: readOnly }
      },
      isInactive: async (id) =>
        kv.get(PARTITIONS, partitionRingDesc)?.partitions.get(id)?.state === PartitionState.Inactive,
    }
  }

  async hearsay({ name, host, seeds, routing }: Placement): Promise<Member> {
    const options = { name, join: seeds.map(addressOf), zoneAwareRouting: routing }
    const { node, process, warnings } = await this.#scene.ours(host + 1, options)
    this.#logs.push(warnings)
    return this.#member(node.kv, process, () => node.leave())
  }

  async split(hosts: readonly number[], ms: number, meanwhile: () => Promise<void>): Promise<void> {
    const { network } = this.#scene
    for (const other of upTo(HOST_COUNT).filter((host) => !hosts.includes(host)))
      for (const host of hosts) network.cut(addressOf(host), addressOf(other), 'both')
    await meanwhile()
    await this.wait(ms)
    network.heal()
  }

  wait(ms: number): Promise<unknown> {
    this.#nowMs += ms
    return this.#scene.wait(ms)
  }

  now(): number {
    return this.#nowMs
  }

  warnings(): unknown[] {
    return this.#logs.flat()
  }

  #member(kv: KvStore, process: HostProcess, leave: () => Promise<unknown>): Member {
    return {
      instanceIds: async () => namesIn({ kv }),
      stop: () => this.#scene.finish(leave()).then(() => process.crash()),
      kill: async () => process.crash(),
      pause: async (ms) => {
        process.pause(ms)
        await this.wait(ms)
      },
    }
  }
}

describe.each([1, ...nightlyOnly(2, 3)])('hearsay is no worse than dskit in its place (seed %i)', (seed) => {
  it.each(situations.map((each) => [each.title, each] as const))('%s', async (_, situation) => {
    const stage = new VirtualStage(seed)
    const ours = await situation.run(new Steps(stage, 'hearsay'))
    const theirs = await situation.run(new Steps(new VirtualStage(seed), 'dskit'))
    expect(shortfalls(situation, stage, ours, theirs)).toEqual([])
  })
})

type Ours = Awaited<ReturnType<Scene['ours']>>

/** Returns how often a code was logged, and whether `problems()` lists it. */
const reports = ({ node, warnings }: Ours, code = 'HEARSAY_REJOIN_DECLINED') => [
  warnings.filter((each) => each === code).length,
  node.problems().some((problem) => problem.code === code),
]

describe('two groups of servers', () => {
  async function split(ms: number, options?: NodeOptions) {
    const scene = new Scene()
    await scene.servers('ingester')
    const ours = await scene.ours(1, options)
    await scene.wait(10_000)
    for (const near of [seeds[0]!, ours.node.address])
      for (const far of seeds.slice(1)) scene.network.cut(near, far, 'both')
    await scene.wait(ms)
    scene.network.heal()
    await scene.wait(70_000)
    return { scene, ours, isHealed: ours.node.member('ingester-2')?.status === 'alive' }
  }

  it('stay apart once tombstones have expired since their last contact, which is reported until they are joined', async () => {
    const { scene, ours, isHealed } = await split(305_000)
    expect([isHealed, reports(ours)]).toEqual([false, [1, true]])
    expect(ours.messages.join()).toMatch(/longer than tombstones.*rejoinEveryMs/)
    await scene.finish(ours.node.join(seeds))
    await scene.wait(10_000)
    expect(reports(ours)).toEqual([1, false])
  })

  it.each([{ leftIngestersTimeoutMs: 600_000 }, ...nightlyOnly({ rejoinEveryMs: 30_000 })])(
    'reconnect after five minutes with %o',
    async (options) => expect((await split(305_000, options)).isHealed).toBe(true),
  )

  it.each([
    ['are joined if the seed has restarted at another address', ['seed'], true],
    ['stay apart if a new seed is unknown', ['stranger'], false],
    ['stay apart if another deployment uses the same names', ['seed', 'ingester'], false],
  ])('%s', async (_, ids, shouldJoin) => {
    const scene = new Scene()
    const seed = await scene.member('seed-0000000a', seeds[0]!, [])
    await scene.server('ingester', seeds[1]!, [seeds[0]!], 'ingester-0000000a')
    let listed = [seeds[0]!]
    const ours = await scene.ours(1, { join: [{ name: 'list', seeds: () => listed }] })
    await scene.finish(seed.memberlist.leave())
    seed.process.crash()
    listed = ['10.0.2.1:7946']
    const next = await scene.member(`${ids[0]}-0000000b`, listed[0]!, [])
    if (ids[1]) await scene.member(`${ids[1]}-0000000b`, '10.0.2.2:7946', listed)
    await scene.wait(150_000)
    expect([namesIn(next), reports(ours)]).toEqual(shouldJoin ? [['ingester'], [0, false]] : [[], [1, true]])
  })

  it('are joined, without a warning, if the only seed is killed and restarts', async () => {
    const scene = new Scene()
    const [seed, other] = await scene.servers('ingester')
    const ours = await scene.ours(1, { join: [seeds[0]!] })
    await scene.wait(10_000)
    seed!.process.crash()
    await scene.server('restarted', seeds[0]!, [], 'ingester-0-0000000b')
    await scene.wait(60_000)
    expect([namesIn(other!), ours.warnings]).toEqual([[...generation('ingester'), 'restarted'], []])
  })
})

it('a member that is cut off for minutes reports it once, and returns without ever showing an empty ring', async () => {
  const scene = new Scene()
  await scene.servers('ingester')
  const ours = await scene.ours(1)
  await scene.wait(10_000)
  const sizes = new Set<number>()
  void (async () => {
    for await (const _ of ours.kv.watch(RING)) sizes.add(namesIn(ours).length)
  })()
  for (const seed of seeds) scene.network.cut(seed, ours.node.address, 'both')
  await scene.wait(360_000)
  expect(reports(ours, 'HEARSAY_MEMBER_ISOLATED')).toEqual([1, true])
  scene.network.heal()
  await scene.wait(10_000)
  expect([ours.node.problems(), ours.kv.remembered(RING), [...sizes]]).toEqual([[], [], [3]])
  expect(ours.warnings).not.toContain('HEARSAY_ENTRIES_DISCARDED')
})

it('a server that restarts repeatedly, before it has probed this member, causes no MEMBER_NOT_ACCEPTED', async () => {
  const scene = new Scene()
  const ours = await scene.ours(1, { join: [seeds[0]!] })
  for (const at of upTo(4)) {
    const { memberlist, process } = await scene.member(`server-0000000${at}`, seeds[0]!, [])
    await scene.finish(ours.node.join([seeds[0]!]))
    await scene.finish(memberlist.leave())
    process.crash()
    await scene.wait(30_000)
  }
  expect(reports(ours, 'HEARSAY_MEMBER_NOT_ACCEPTED')).toEqual([0, false])
})

describe('after all servers have stopped', () => {
  async function stopped(ourCount: number) {
    const scene = new Scene()
    const servers = await scene.servers('old')
    const ours: Ours[] = []
    for (const at of upTo(ourCount)) ours.push(await scene.ours(at + 1))
    await scene.wait(10_000)
    for (const { memberlist, process } of servers) await scene.finish(memberlist.leave()).then(() => process.crash())
    await scene.wait(10_000)
    return { scene, ours }
  }

  it('a server gets the ring although this member has reached it before its join', async () => {
    const { scene, ours } = await stopped(1)
    await scene.finish(ours[0]!.node.ring('application').join({ tokens: 4 }))
    const server = await scene.member('old-0-0000000b', seeds[0]!, [])
    await scene.wait(5000)
    expect(server.memberlist.members()).toHaveLength(2)
    await scene.finish(server.memberlist.join([ours[0]!.node.address]).then(() => server.kv.idle()))
    expect(namesIn(server)).toEqual(generation('old'))
  })

  it('two members reconnect to a new cluster at their seed addresses, which stays clean', async () => {
    const { scene, ours } = await stopped(2)
    const [server] = await scene.servers('new')
    await scene.wait(45_000)
    for (const member of [server!, ...ours]) expect(namesIn(member)).toEqual(generation('new'))
  })
})
