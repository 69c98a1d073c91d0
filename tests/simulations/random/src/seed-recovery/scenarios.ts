/** Starts, recoveries and merges that depend on seeds. Each is timed from the moment at which it becomes possible. */
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import type { HostProcess } from '@hearsay/simulator'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'

export interface Recovery {
  readonly durationMs: number
  /** Dials of all members, from the beginning of the fault. */
  readonly dials: number
}

const SEED = hostAddress(1)
const NAME = 'seeds.internal'
const LIMIT_MS = 120_000

class Scene extends Simulation {
  readonly random = this.world.random('scenario')
  readonly running = new Map<number, { node: HearsayNode; process: HostProcess }>()
  dials = 0

  async start(host: number, options: NodeOptions = {}): Promise<void> {
    const process = this.hosts.at(hostAddress(host)).spawn()
    const { transport } = process.options
    const dial = transport.dial.bind(transport)
    transport.dial = (...args) => {
      this.dials++
      return dial(...args)
    }
    const node = await this.finish(createNode({ join: [SEED], logger: false, ...process.options, ...options }))
    this.running.set(host, { node, process })
  }

  async startAll(hosts: readonly number[], options?: NodeOptions): Promise<void> {
    for (const host of hosts) await this.start(host, options)
    await this.wait(5000)
    this.dials = 0
  }

  /** Waits for up to a third longer than `ms`, so that the fault ends at any point of a retry's pause. */
  waitAbout(ms: number): Promise<void> {
    return this.wait(ms * (1 + this.random() / 3))
  }

  /** Runs the step that ends the fault, and waits until all members have joined and list each other. */
  async recover(step: () => unknown): Promise<Recovery> {
    const sinceMs = this.world.now
    await step()
    const nodes = [...this.running.values()].map(({ node }) => node)
    const listsAll = (node: HearsayNode): boolean => nodes.every(({ name }) => node.member(name)?.status === 'alive')
    await this.until(() => nodes.every((node) => node.joined && listsAll(node)), LIMIT_MS)
    return { durationMs: this.world.now - sinceMs, dials: this.dials }
  }
}

const lateSeed = (lateMs: number, options?: NodeOptions) => async (scene: Scene) => {
  await scene.start(2, options)
  await scene.waitAbout(lateMs)
  return scene.recover(() => scene.start(1))
}

const restart = (end: 'leave' | 'crash', downMs: number) => async (scene: Scene) => {
  await scene.startAll([1, 2, 3])
  const { node, process } = scene.running.get(1)!
  if (end === 'crash') process.crash()
  else await scene.finish(node.leave())
  await scene.waitAbout(downMs)
  return scene.recover(() => scene.start(1))
}

const scenarios: Readonly<Record<string, (scene: Scene) => Promise<Recovery>>> = {
  'start with a running seed': async (scene) => {
    await scene.startAll([1, 2])
    return scene.recover(() => scene.start(3))
  },
  'start with requireJoin and a silent seed': async (scene) => {
    await scene.startAll([1])
    scene.network.cut(hostAddress(2), hostAddress(9), 'both')
    return scene.recover(() => scene.start(2, { join: [hostAddress(9), SEED], requireJoin: true }))
  },
  'seed starts 15 s late': lateSeed(15_000),
  'seed starts 6 min late': lateSeed(360_000),
  'seed starts late, minBackoffMs 5000': lateSeed(60_000, { joinRetry: { minBackoffMs: 5000 } }),
  'seed starts late, tuning.rejoin off': lateSeed(30_000, { tuning: { rejoin: { intervalMs: 0 } } }),
  'seed is silent for 30 s': async (scene) => {
    await scene.startAll([1])
    scene.network.cut(hostAddress(2), SEED, 'both')
    await scene.start(2)
    await scene.waitAbout(30_000)
    return scene.recover(() => scene.network.heal())
  },
  'name resolves after 15 s': async (scene) => {
    await scene.startAll([1])
    await scene.start(2, { join: [NAME] })
    await scene.waitAbout(15_000)
    return scene.recover(() => scene.world.names.set(NAME, ['10.0.0.1']))
  },
  'seed leaves and restarts at once': restart('leave', 100),
  'seed leaves and restarts after 15 s': restart('leave', 15_000),
  'seed crashes and restarts after 3 s': restart('crash', 3000),
  'seed crashes and restarts after 15 s': restart('crash', 15_000),
  'two groups appear under one name': async (scene) => {
    for (const [name, first] of [
      ['a', 1],
      ['b', 3],
    ] as const) {
      scene.world.names.set(name, [`10.0.0.${first}`])
      await scene.startAll([first, first + 1], { join: [name] })
    }
    await scene.waitAbout(60_000)
    return scene.recover(() => scene.world.names.set('a', ['10.0.0.1', '10.0.0.3']))
  },
  'partition heals after 60 s': async (scene) => {
    await scene.startAll([1, 2, 3, 4])
    for (const one of [1, 2])
      for (const other of [3, 4]) scene.network.cut(hostAddress(one), hostAddress(other), 'both')
    await scene.waitAbout(60_000)
    return scene.recover(() => scene.network.heal())
  },
}

export const scenarioNames: readonly string[] = Object.keys(scenarios)

export const runScenario = (name: string, seed: number): Promise<Recovery> => scenarios[name]!(new Scene(seed))
