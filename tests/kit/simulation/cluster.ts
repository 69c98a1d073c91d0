/** Whole nodes with default options on virtual time. */
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import type { Host, HostProcess } from '@hearsay/simulator'
import { codeLogger } from './loggers.ts'
import type { Sidecar } from './sidecar.ts'
import { Simulation } from './simulation.ts'

export interface Member {
  readonly node: HearsayNode
  readonly process: HostProcess
  readonly warnings: string[]
}

type StartOptions = NodeOptions & { readonly sidecar?: Pick<Sidecar, 'wrap'> }

export const upTo = (count: number) => Array.from({ length: count }, (_, index) => index)

export class Cluster extends Simulation {
  readonly #processes = new Map<string, HostProcess>()

  constructor(seed = 1, minDelayMs = 0.2) {
    super(seed, (random) => minDelayMs + random)
  }

  /**
   * Starts a process, reusing the host of an earlier one with the same name. The caller must advance time meanwhile.
   */
  async spawn(name: string, seed?: Member, { sidecar, ...options }: StartOptions = {}): Promise<Member> {
    const process = this.hosts.named(name).spawn()
    this.#processes.set(name, process)
    const warnings: string[] = []
    const logger = codeLogger(warnings)
    const transport = sidecar?.wrap(process.options) ?? process.options.transport
    const join = seed ? [seed.node.address] : []
    const node = await createNode({ name, join, logger, ...process.options, transport, ...options })
    return { node, process, warnings }
  }

  start(name: string, seed?: Member, options?: StartOptions): Promise<Member> {
    return this.finish(this.spawn(name, seed, options))
  }

  /** Crashes the latest process of a name, even if it is still starting. */
  crash(name: string): void {
    this.#processes.get(name)!.crash()
  }

  hostOf({ node }: Member): Host {
    return this.hosts.named(node.name)
  }

  /** Subscribes. Returns the list to which bodies and gaps are added. */
  async listen({ node }: Member, topic: string, limitMs?: number): Promise<unknown[]> {
    const heard: unknown[] = []
    const onGap = ({ member }: { member: string }) => heard.push(`gap of ${member}`)
    await this.finish(
      node.topic(topic).subscribe((body) => heard.push(body), { onGap }),
      limitMs,
    )
    return heard
  }

  publish({ node }: Member, topic: string, body: unknown, limitMs?: number): Promise<void> {
    return this.finish(node.topic(topic).publish(body), limitMs)
  }

  isolate(member: Member, from: readonly Member[]): void {
    for (const { node } of from) this.network.cut(node.address, member.node.address, 'both')
  }
}

export async function trio(seed = 1) {
  const cluster = new Cluster(seed)
  const a = await cluster.start('a')
  const b = await cluster.start('b', a)
  const c = await cluster.start('c', a)
  await cluster.wait(5000)
  return { cluster, a, b, c }
}
