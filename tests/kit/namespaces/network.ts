/**
 * An isolated network: one namespace with a bridge, and one namespace per member, linked to the bridge by a veth pair.
 * The host's network is not modified.
 */
import { spawnSync } from 'node:child_process'
import { Faults } from './faults.ts'
import { namespacePrefix, removeLeftovers } from './leftovers.ts'
import { run } from './tools.ts'

/** Maximum number of members. Each needs two values of the last address byte. */
export const MAX_PORTS = 90

/** The port that every member listens on. */
export const memberPort = 7946

/** The options with which a member without a key admits the others of an isolated network. */
export const trustedNetwork = { allowedCidrs: ['10.77.0.0/24'], label: '' } as const

/** A bridge port in an isolated network. */
export interface Place {
  readonly network: Network
  readonly port: number
}

/** A bridge with ports numbered from 0, each linked to a member's namespace. Dispose of it with `await using`. */
export class Network {
  /** The bridge's packet filters, initially empty. */
  readonly faults: Faults
  readonly #prefix: string
  readonly #hosts: string[]

  private constructor(prefix: string, size: number) {
    this.#prefix = prefix
    this.#hosts = Array.from({ length: size }, (_, port) => address(port, 'first'))
    this.faults = new Faults(this.#bridge)
  }

  /** Creates the namespaces, after removing any that earlier runs left behind. */
  static async make(label: string, size: number): Promise<Network> {
    if (size > MAX_PORTS) throw new RangeError(`at most ${MAX_PORTS} members, not ${size}`)
    await removeLeftovers()
    const network = new Network(`${namespacePrefix()}${label}-`, size)
    process.once('exit', network.#removeAtExit)
    try {
      await network.#make()
      return network
    } catch (error) {
      await network[Symbol.asyncDispose]()
      throw error
    }
  }

  /** The address that a port has now. */
  host(port: number): string {
    return this.#hosts[port]!
  }

  /** Returns a command that runs a program in a port's namespace, without an intermediate process. */
  commandIn(port: number, program: string, args: readonly string[]): { program: string; args: string[] } {
    return { program: 'ip', args: ['netns', 'exec', this.#namespace(port), program, ...args] }
  }

  /** Replaces a port's IP address. No process may be listening on the old one. */
  async moveHost(port: number): Promise<void> {
    const host = address(port, this.#hosts[port] === address(port, 'first') ? 'second' : 'first')
    await batch(this.#namespace(port), [
      `address delete ${this.#hosts[port]}/24 dev eth0`,
      `address add ${host}/24 dev eth0`,
    ])
    this.#hosts[port] = host
  }

  /** Limits what a port sends. Packets that would wait for more than 400 ms are dropped. */
  async limitUplink(port: number, kbitPerSecond: number): Promise<void> {
    // The queue would drop an offloaded burst of segments as a whole.
    await batch(this.#namespace(port), ['link set eth0 gso_max_segs 1'])
    const queue = `qdisc add dev eth0 root tbf rate ${kbitPerSecond}kbit burst 16kb latency 400ms`
    await run('tc', ['-netns', this.#namespace(port), ...queue.split(' ')])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    process.off('exit', this.#removeAtExit)
    await Promise.allSettled(this.#namespaces().map((name) => run('ip', ['netns', 'delete', name])))
  }

  async #make(): Promise<void> {
    await batch(
      undefined,
      this.#namespaces().map((name) => `netns add ${name}`),
    )
    const ports = this.#hosts.map((_, port) => port)
    await batch(this.#bridge, [
      // Disables the forwarding delay, since there is no other bridge to discover.
      'link add br0 type bridge forward_delay 0',
      'link set br0 up',
      ...ports.flatMap((port) => [
        `link add p${port} type veth peer name eth0 netns ${this.#namespace(port)}`,
        `link set p${port} master br0 up`,
      ]),
    ])
    for (const port of ports)
      await batch(this.#namespace(port), [
        'link set lo up',
        `address add ${this.#hosts[port]}/24 dev eth0`,
        'link set eth0 up',
      ])
  }

  get #bridge(): string {
    return `${this.#prefix}bridge`
  }

  #namespace(port: number): string {
    return `${this.#prefix}${port}`
  }

  #namespaces(): string[] {
    return [this.#bridge, ...this.#hosts.map((_, port) => this.#namespace(port))]
  }

  /** Fallback cleanup for a process that exits without disposing of the network. */
  readonly #removeAtExit = (): void => {
    for (const name of this.#namespaces()) spawnSync('ip', ['netns', 'delete', name])
  }
}

const address = (port: number, which: 'first' | 'second'): string => `10.77.0.${(which === 'first' ? 11 : 111) + port}`

async function batch(namespace: string | undefined, lines: readonly string[]): Promise<void> {
  await run('ip', [...(namespace === undefined ? [] : ['-netns', namespace]), '-batch', '-'], `${lines.join('\n')}\n`)
}
