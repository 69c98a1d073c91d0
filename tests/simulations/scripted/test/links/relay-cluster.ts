/** Whole nodes with default timing on virtual time, whose links can drop or reject traffic. */
import assert from 'node:assert/strict'
import { Memberlist, type MemberlistOptions } from '@hearsay/membership'
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import type { HostProcess } from '@hearsay/simulator'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import type { Transport, TransportStream } from '@hearsay/transport'

/** The time within which calls work again, from "Broken links" in docs/messages.md. */
export const RECOVERY_MS = 5000

/** The unit in which a throttled link delivers a write. */
const SEGMENT_BYTES = 4096

export interface Member {
  readonly node: HearsayNode
  readonly process: HostProcess
  readonly warnings: string[]
  readonly received: unknown[]
  /** The address of each dial. */
  readonly dials: string[]
  /** Addresses to which dials fail at once. */
  readonly refused: Set<string>
  /** Addresses to which dials succeed, but whose streams drop all written data. */
  readonly muted: Set<string>
  readonly streams: { readonly to: string; readonly stream: TransportStream }[]
}

export class RelayCluster extends Simulation {
  readonly members: Member[] = []
  /** Membership events other than joins. */
  readonly doubts: string[] = []
  /** The range of the random part of each delay. */
  jitterMs = 1
  readonly #limitedLinks: (readonly [from: string, to: string])[] = []
  #throttle: { readonly bytesPerMs: number; readonly latencyMs: number } | undefined
  /** The segments and stream ends that wait on each throttled link. The first one is in transit. */
  readonly #queues = new Map<string, { readonly sizeBytes: number; deliver(): void }[]>()
  /** The time until which each member's inbound streams are stalled, by host. */
  readonly #stalledUntilMs = new Map<string, number>()

  constructor(seed: number) {
    super(seed, (random) => (this.#throttle?.latencyMs ?? 0.2) + this.jitterMs * random)
  }

  static readonly address = (name: string): string => hostAddress(name.charCodeAt(0) - 96)

  /** Starts a member for each letter. */
  async start(names: string, options: NodeOptions = {}): Promise<Member[]> {
    for (const name of names) {
      const process = this.hosts.add(RelayCluster.address(name)).spawn()
      const member = {
        process,
        warnings: [],
        received: [],
        dials: [],
        refused: new Set(),
        muted: new Set(),
        streams: [],
      } as Omit<Member, 'node'>
      const { transport } = process.options
      const dial: Transport['dial'] = transport.dial.bind(transport)
      transport.dial = async (to, dialOptions) => {
        member.dials.push(to)
        if (member.refused.has(to)) throw new Error(`${to} refused the connection`)
        const stream = await dial(to, dialOptions)
        if (member.muted.has(to)) stream.write = () => {}
        this.#limitBandwidth(name, stream)
        member.streams.push({ to, stream })
        return stream
      }
      const listen: Transport['listen'] = transport.listen.bind(transport)
      transport.listen = (handler) =>
        listen({
          onPacket: (from, bytes) => handler.onPacket(from, bytes),
          onDrop: (reason, peer, detail) => handler.onDrop(reason, peer, detail),
          onStream: (stream) => {
            this.#limitBandwidth(name, stream)
            handler.onStream(stream)
          },
        })
      const logger = codeLogger(member.warnings)
      const join = this.members.slice(-1).map(({ node }) => node.address)
      const node = await this.finish(createNode({ name, join, logger, ...options, ...process.options }))
      node.handle('echo', (body) => body)
      node.on('message', ({ data }) => member.received.push(data))
      node.on('gap', () => member.received.push('gap'))
      node.on('member', ({ type }) => type === 'join' || this.doubts.push(type))
      this.members.push({ ...member, node })
    }
    await this.wait(3000)
    return this.members.slice(-names.length)
  }

  /** Starts a member for each letter that speaks only memberlist's protocol, as a Go program does. */
  async startPlain(names: string, policy: MemberlistOptions['policy'] = {}): Promise<void> {
    for (const name of names) {
      const { options } = this.hosts.add(RelayCluster.address(name)).spawn()
      const plain = new Memberlist({ name, policy, ...options })
      await this.finish(plain.start().then(() => plain.join([this.members[0]!.node.address])))
    }
  }

  drop(one: Member, other: Member, directions: 'one' | 'both' = 'both'): void {
    this.network.cut(one.node.address, other.node.address, directions)
  }

  /** Resets the connections of a pair and refuses new ones. Packets still pass. */
  reject(one: Member, other: Member): void {
    for (const [from, { node }] of [
      [one, other],
      [other, one],
    ] as const) {
      from.refused.add(node.address)
      for (const { to, stream } of from.streams) if (to === node.address) stream.destroy()
    }
  }

  /** Drops packets above 1,300 bytes, so that a stream stalls at its first larger write. */
  dropLargePackets(one: Member, other: Member, directions: 'one' | 'both' = 'both'): void {
    this.network.link(one.node.address, other.node.address, { maxPacketBytes: 1300 })
    this.#limitedLinks.push([one.node.address, other.node.address])
    if (directions === 'both') this.dropLargePackets(other, one, 'one')
  }

  /** Slows every link down. The streams from one member to another share the bandwidth and its queue. */
  throttle(bytesPerMs: number, latencyMs: number): void {
    this.#throttle = { bytesPerMs, latencyMs }
  }

  /** Stops the throttled streams to a member for a while, as a retransmission timeout does. Packets still pass. */
  stallStreams(to: Member, ms: number): void {
    this.#stalledUntilMs.set(hostOf(to.node.address), this.world.now + ms)
  }

  heal(): void {
    this.network.heal()
    for (const [from, to] of this.#limitedLinks.splice(0)) this.network.link(from, to, {})
    for (const { refused } of this.members) refused.clear()
  }

  async echo(from: Member, to: Member, body: unknown = 'ping'): Promise<void> {
    assert.deepEqual(await this.finish(from.node.request(to.node.name, 'echo', body), RECOVERY_MS), body)
  }

  #limitBandwidth(name: string, stream: TransportStream): void {
    if (this.#throttle === undefined) return
    const { bytesPerMs } = this.#throttle
    const link = `${name} ${stream.remote}`
    const queue = this.#queues.get(link) ?? []
    this.#queues.set(link, queue)
    const stallMs = (): number => Math.max(0, (this.#stalledUntilMs.get(hostOf(stream.remote)) ?? 0) - this.world.now)
    const transmit = (): void =>
      this.world.post(stallMs() + queue[0]!.sizeBytes / bytesPerMs, () => {
        queue[0]!.deliver()
        queue.shift()
        if (queue.length > 0) transmit()
      })
    const enqueue = (sizeBytes: number, deliver: () => void): void => {
      if (queue.push({ sizeBytes, deliver }) === 1) transmit()
    }
    const write = stream.write.bind(stream)
    stream.write = (bytes) => {
      for (let at = 0; at < bytes.length; at += SEGMENT_BYTES) {
        const segment = new Uint8Array(bytes.subarray(at, at + SEGMENT_BYTES))
        enqueue(segment.length, () => write(segment))
      }
    }
    const end = stream.end.bind(stream)
    stream.end = () => enqueue(0, end)
  }
}

const hostOf = (address: string): string => address.split(':')[0]!
