/** Whole nodes on virtual time, with a count of the bytes that they send. */
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import { Host, type HostProcess, World } from '@hearsay/simulator'
import type { MemoryNetwork, Transport, TransportStream } from '@hearsay/transport'
import { advance, finish, runUntil } from '../../../kit/simulation/time.ts'

export interface Member {
  readonly node: HearsayNode
  readonly process: HostProcess
  /** The codes of the warnings and errors that the member has logged. */
  readonly warnings: string[]
}

export class Cluster {
  readonly world: World
  readonly network: MemoryNetwork
  /** Packets and stream data of all members, without IP, UDP and TCP headers. */
  sentBytes = 0
  readonly #hosts = new Map<string, Host>()

  constructor(seed = 1) {
    this.world = new World({ seed })
    const random = this.world.random('delays')
    this.network = this.world.network({ delayMs: () => 0.2 + random() })
  }

  /** Starts a member. A name that was used before gets the same address again. */
  async start(name: string, seeds: readonly Member[] = [], options: NodeOptions = {}): Promise<Member> {
    const host = this.#hosts.get(name) ?? new Host(this.world, this.network, `10.0.0.${this.#hosts.size + 1}:7946`)
    this.#hosts.set(name, host)
    const process = host.spawn()
    const warnings: string[] = []
    const warn = (message: string, fields?: Record<string, unknown>): void =>
      void warnings.push(String(fields?.code ?? message))
    const logger = { debug(): void {}, info(): void {}, warn, error: warn }
    const join = seeds.map(({ node }) => node.address)
    this.#count(process.options.transport)
    const node = await this.finish(createNode({ name, join, logger, ...options, ...process.options }), 300_000)
    return { node, process, warnings }
  }

  finish<T>(promise: Promise<T>, limitMs?: number): Promise<T> {
    return finish(this.world, 'a call', promise, limitMs)
  }

  wait(ms: number): Promise<void> {
    return advance(this.world, ms)
  }

  /** Waits for a condition, checking after every simulated event. Rejects if it does not hold within `limitMs`. */
  async until(condition: () => boolean, limitMs: number): Promise<void> {
    if (!(await runUntil(this.world, condition, limitMs))) throw new Error(`not within ${limitMs} ms: ${condition}`)
  }

  #count(transport: Transport): void {
    const counted = (stream: TransportStream): TransportStream => {
      const write = stream.write.bind(stream)
      stream.write = (bytes) => {
        this.sentBytes += bytes.length
        return write(bytes)
      }
      return stream
    }
    const send = transport.send.bind(transport)
    const dial = transport.dial.bind(transport)
    const listen = transport.listen.bind(transport)
    transport.send = (to, packet, lane) => {
      this.sentBytes += packet.length
      return send(to, packet, lane)
    }
    transport.dial = (to, options) => dial(to, options).then(counted)
    transport.listen = (handler) =>
      listen({
        onPacket: (from, bytes) => handler.onPacket(from, bytes),
        onDrop: (...drop) => handler.onDrop(...drop),
        onStream: (stream) => handler.onStream(counted(stream)),
      })
  }
}
