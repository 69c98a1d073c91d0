/** Whole nodes with default options on virtual time. */
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import { Host, type HostProcess, World } from '@hearsay/simulator'
import type { Sidecar } from './sidecar.ts'
import { advance, finish } from './time.ts'

export interface Member {
  readonly node: HearsayNode
  readonly process: HostProcess
  readonly warnings: string[]
}

type StartOptions = NodeOptions & { readonly sidecar?: Sidecar }

export const upTo = (count: number) => Array.from({ length: count }, (_, index) => index)

export class Cluster {
  readonly world: World
  readonly network
  readonly #hosts = new Map<string, Host>()
  readonly #processes = new Map<string, HostProcess>()

  constructor(seed = 1, minDelayMs = 0.2) {
    this.world = new World({ seed })
    const random = this.world.random('delays')
    this.network = this.world.network({ delayMs: () => minDelayMs + random() })
  }

  /**
   * Starts a process, reusing the host of an earlier one with the same name. The caller must advance time meanwhile.
   */
  async spawn(name: string, seed?: Member, { sidecar, ...options }: StartOptions = {}): Promise<Member> {
    const host = this.#hosts.get(name) ?? new Host(this.world, this.network, `10.0.0.${this.#hosts.size + 1}:7946`)
    this.#hosts.set(name, host)
    const process = host.spawn()
    this.#processes.set(name, process)
    const warnings: string[] = []
    const warn = (_: string, fields?: Record<string, unknown>) => void warnings.push(String(fields?.code))
    const logger = { debug() {}, info() {}, warn, error: warn }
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

  /** Gives the next process of a name another address. */
  move(name: string): void {
    this.#hosts.set(`${name} before ${this.#hosts.size}`, this.#hosts.get(name)!)
    this.#hosts.set(name, new Host(this.world, this.network, `10.0.0.${this.#hosts.size}:7946`))
  }

  hostOf({ node }: Member): Host {
    return this.#hosts.get(node.name)!
  }

  finish<T>(promise: Promise<T>, limitMs?: number): Promise<T> {
    return finish(this.world, 'a call', promise, limitMs)
  }

  wait(ms: number): Promise<void> {
    return advance(this.world, ms)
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
