/** A cluster of five Go and five hearsay members on one network, with a record of their reports. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { MemberState } from '@hearsay/test-kit/go/go-peer.ts'
import { memberPort, Network } from '@hearsay/test-kit/namespaces/network.ts'
import { ChaosMember } from './member.ts'
import type { Report } from './report.ts'

const perSide = 5
/** Polling interval. Each poll queries ten processes, so frequent polling would dominate their load. */
const lookEveryMs = 200

/** How a cluster is started. */
export interface ClusterOptions {
  /** Distinguishes the clusters of a run. Letters only, because it becomes part of namespace names. */
  readonly label: string
  /** Path of the hearsay member program. */
  readonly ourProgram: string
  /** Selects the members whose TCP fallback pings are disabled. Default none. */
  readonly disableTcpPings?: (name: string) => boolean
}

/** Result of waiting for convergence. */
export interface Agreement {
  /** Time to convergence, or undefined on timeout. */
  readonly ms: number | undefined
  /** Differences found by the last poll. Empty if all members agree. */
  readonly differences: readonly string[]
}

/** A cluster. Dispose of it with `await using`. */
export class Cluster {
  readonly label: string
  readonly network: Network
  /** Reports of all members, in order of arrival. */
  readonly reports: Report[] = []
  /** Members with a live process, including paused ones. */
  readonly #members = new Map<string, ChaosMember>()
  readonly #options: ClusterOptions

  private constructor(network: Network, options: ClusterOptions) {
    this.network = network
    this.#options = options
    this.label = options.label
  }

  /** Starts ten members, and waits until they have joined each other. */
  static async form(options: ClusterOptions): Promise<Cluster> {
    const cluster = new Cluster(await Network.make(options.label, 2 * perSide), options)
    try {
      await Promise.all(allNames.map((name) => cluster.start(name)))
      const seeds = cluster.addresses('go-1', 'ts-1')
      for (const member of cluster.members()) await member.join(...seeds)
      const { differences } = await cluster.agreed(60_000)
      if (differences.length > 0) throw new Error(`the cluster did not form: ${differences.join('; ')}`)
      return cluster
    } catch (error) {
      await cluster[Symbol.asyncDispose]()
      throw error
    }
  }

  /** Returns the members with a live process, in the order of {@link allNames}. */
  members(): ChaosMember[] {
    return allNames.flatMap((name) => this.#members.get(name) ?? [])
  }

  member(name: string): ChaosMember {
    const member = this.#members.get(name)
    if (!member) throw new Error(`${name} does not run`)
    return member
  }

  /** `ip:port` of members, running or not. */
  addresses(...names: readonly string[]): string[] {
    return names.map((name) => `${this.network.host(portOf(name))}:${memberPort}`)
  }

  /** Starts the named member at the current address of its bridge port, without joining the cluster. */
  async start(name: string): Promise<ChaosMember> {
    const member = await ChaosMember.start({
      name,
      side: name.startsWith('go') ? 'go' : 'ours',
      network: this.network,
      port: portOf(name),
      ourProgram: this.#options.ourProgram,
      disableTcpPings: this.#options.disableTcpPings?.(name) ?? false,
      report: (report) => this.reports.push(report),
    })
    this.#members.set(name, member)
    return member
  }

  /** Kills a member to simulate a crash. */
  async kill(name: string): Promise<void> {
    await this.member(name).kill()
    this.#members.delete(name)
  }

  /**
   * Waits until every running member lists exactly the running members as alive at their current addresses, or until
   * the timeout.
   */
  async agreed(timeoutMs: number): Promise<Agreement> {
    const began = performance.now()
    for (;;) {
      const differences = await this.#differences()
      const ms = Math.round(performance.now() - began)
      if (differences.length === 0) return { ms, differences }
      if (ms > timeoutMs) return { ms: undefined, differences }
      await sleep(lookEveryMs)
    }
  }

  /** Returns the reports since `atMs`, a `performance.now()` time. */
  since(atMs: number): Report[] {
    return this.reports.filter((report) => report.atMs >= atMs)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.members().map((member) => member.kill()))
    await this.network[Symbol.asyncDispose]()
  }

  async #differences(): Promise<string[]> {
    const running = new Map(this.members().map(({ name, address }) => [name, address]))
    const views = await Promise.all(this.members().map(async (member) => [member.name, await member.states()] as const))
    return views.flatMap(([by, states]) => differencesOf(by, states, running))
  }
}

/** Names of the members, by port. */
export const allNames: readonly string[] = (['go', 'ts'] as const).flatMap((side) =>
  Array.from({ length: perSide }, (_, index) => `${side}-${index + 1}`),
)

/** Returns the bridge port of a member. */
export function portOf(name: string): number {
  const port = allNames.indexOf(name)
  if (port < 0) throw new RangeError(`nobody is called ${name}`)
  return port
}

/** Lists where one member's table differs from reality. `running` holds the addresses of the running members. */
export function differencesOf(
  by: string,
  states: readonly MemberState[],
  running: ReadonlyMap<string, string>,
): string[] {
  const seen = new Map(states.map((state) => [state.name, state]))
  const wrong = [...running].flatMap(([name, address]) => {
    const state = seen.get(name)
    if (!state) return [`${by} does not know ${name}`]
    if (state.status !== 'alive') return [`${by} has ${name} as ${state.status}`]
    return state.address === address ? [] : [`${by} has ${name} at ${state.address}, not ${address}`]
  })
  const ghosts = states.filter(({ name, status }) => !running.has(name) && (status === 'alive' || status === 'suspect'))
  return [...wrong, ...ghosts.map(({ name, status }) => `${by} has ${name} as ${status}, which does not run`)]
}
