/** The network between simulated members: delivery of packets and streams, with delays and faults. */

import type { Input } from '@hearsay/membership/internal'
import { type Checks, count, given } from '@hearsay/runtime/internal'
import { formatAddress, type Part, parseAddress, type StreamMessage } from '@hearsay/wire'
import { type Codec, packetBytes } from './codec.ts'
import {
  Blockade,
  type Ends,
  type Link,
  type LinkFaults,
  type LinkOptions,
  Links,
  linkChecks,
  listed,
  logNormal,
} from './links.ts'
import type { SimNode } from './node.ts'
import type { Observers, PacketFate } from './observer.ts'
import { assertValidOptions } from './options.ts'
import type { Task, World } from './world.ts'

/** One copy of a packet in flight. Instances are pooled, since a run sends millions of packets. */
export class PacketFlight implements Task {
  from: SimNode | undefined
  /** The source endpoint. The sender may have moved by the time the packet arrives. */
  source: Port | undefined
  to: Port | undefined
  parts: readonly Part[] = noParts
  bytes: Uint8Array | undefined
  sizeBytes = 0
  readonly #network: Network

  constructor(network: Network) {
    this.#network = network
  }

  /** Delivers the packet. */
  fire(): void {
    this.#network.land(this)
  }

  /** Clears references so that their targets can be garbage-collected. */
  clear(): void {
    this.from = this.source = this.to = this.bytes = undefined
    this.parts = noParts
  }
}

const noParts: readonly Part[] = []

/** A process, as the network sees it. */
export interface Listener {
  readonly node: SimNode
  readonly port: Port
  /** Whether the receive queue has capacity for another packet. */
  readonly hasRoom: boolean
  /** Receives a packet. The receive queue must not be full. */
  receive(flight: PacketFlight): void
  /** Delivers anything other than a packet. `lost` is called if the process ends before reading it. */
  deliver(open: () => void, lost?: () => void): void
  /** Handles the request that has arrived on a stream. */
  accept(stream: InboundStream, from: string, message: StreamMessage): void
}

/** The acceptor's end of a stream. */
export interface InboundStream {
  /** Sends the reply, or closes the stream if there is none. */
  answer(reply: StreamMessage | undefined): void
  reset(): void
}

/** An endpoint, and the process that listens there. */
export interface Port {
  readonly id: number
  readonly endpoint: string
  life: Listener | undefined
  /** Index of the first member name registered at this endpoint, or -1 for none. */
  name: number
  /** Indices of any further names, which are rare. */
  readonly otherNames: number[]
}

/** The registry of all endpoints that have been used. */
export class Ports {
  readonly #ports = new Map<string, Port>()
  /** The last port found, cached because most endpoints are looked up several times in a row. */
  #last: Port | undefined

  /** Returns the port for an endpoint, creating it if necessary. */
  at(endpoint: string): Port {
    const known = this.#find(endpoint)
    if (known) return known
    const port: Port = { id: this.#ports.size, endpoint, life: undefined, name: -1, otherNames: [] }
    this.#ports.set(endpoint, port)
    return port
  }

  /** Returns the port for an endpoint in any notation, or `undefined` if it was never used. */
  find(endpoint: string): Port | undefined {
    const port = this.#find(endpoint)
    if (port !== undefined) return port
    const parsed = parseAddress(endpoint)
    return parsed && this.#find(formatAddress(parsed.ip, parsed.port))
  }

  /** Primes the cache with a port that is about to be looked up. */
  expect(port: Port): void {
    this.#last = port
  }

  #find(endpoint: string): Port | undefined {
    if (this.#last?.endpoint === endpoint) return this.#last
    const port = this.#ports.get(endpoint)
    if (port !== undefined) this.#last = port
    return port
  }
}

/** The default options of all links. */
export interface NetworkOptions extends LinkOptions {
  /**
   * Size of the receive queue of a stalled member; further packets are lost. Default 512, about as many small packets
   * as Linux buffers.
   */
  readonly receiveQueue?: number | undefined
}

export const networkChecks: Checks<NetworkOptions> = {
  ...linkChecks,
  receiveQueue: count(0),
}

/** Counts the packets and streams that members sent, by outcome. */
export class NetworkCounts {
  /** Packets sent. */
  sent = 0
  /** Bytes sent, before compression and including label and encryption overhead. */
  bytes = 0
  lost = 0
  cut = 0
  duplicated = 0
  reordered = 0
  delivered = 0
  /** Packets that arrived where no process was listening. */
  nobody = 0
  /** Packets dropped because a stalled member's receive queue was full. Also counted as lost. */
  overflow = 0
  streamsOpened = 0
  streamsAnswered = 0
  streamsRefused = 0
  streamsFailed = 0
  /** Streams that encountered a cut link. */
  streamsCut = 0
  /** Streams on which data did not get through. */
  streamsStalled = 0
}

const DEFAULT_RECEIVE_QUEUE = 512

const byDefault: Link = {
  delay: logNormal({ medianMs: 0.25, p99Ms: 1 }),
  loss: 0,
  duplicate: 0,
  reorder: 0,
  reorderByMs: 10,
}

/** Delivers packets, and tracks which members can reach each other by packet or stream. */
export class Network {
  readonly counts = new NetworkCounts()
  readonly receiveQueue: number
  readonly ports = new Ports()
  readonly #world: World
  readonly #observers: Observers
  readonly #codec: Codec
  readonly #nodes: readonly SimNode[]
  readonly #links: Links
  readonly #idle: PacketFlight[] = []

  /** Created by a cluster; `nodes` is its member list. */
  constructor(
    world: World,
    observers: Observers,
    codec: Codec,
    nodes: readonly SimNode[],
    options: NetworkOptions = {},
  ) {
    this.#world = world
    this.#observers = observers
    this.#codec = codec
    this.#nodes = nodes
    const { receiveQueue, ...link } = given(options)
    this.receiveQueue = receiveQueue ?? DEFAULT_RECEIVE_QUEUE
    this.#links = new Links({ ...byDefault, ...link })
  }

  /**
   * Sets the packet loss probability. A rule for a pair takes precedence over the sender's rule, which takes precedence
   * over the receiver's.
   */
  setLoss(from: Ends, to: Ends, loss: number): void {
    this.setLink(from, to, { loss })
  }

  /** Updates the given options of some links. `all` includes members that are added later. */
  setLink(from: Ends, to: Ends, options: LinkOptions): void {
    assertValidOptions(options, linkChecks)
    this.#links.set(from, to, given(options))
  }

  /** Cuts links in one direction. Packets are lost and streams stall. */
  cut(from: Ends, to: Ends): void {
    this.#block(from, to, Blockade.cut, true)
  }

  /** Reverts `cut`. */
  mend(from: Ends, to: Ends): void {
    this.#block(from, to, Blockade.cut, false)
  }

  /** Partitions the network, so that members reach only their own group. Unlisted members form one further group. */
  partition(groups: readonly (readonly SimNode[])[]): void {
    this.#links.partition(groups)
  }

  /** Removes the partition and all cuts. Cuts made by a fault plan last as long as the plan specifies. */
  heal(): void {
    this.#links.heal()
  }

  /** Refuses stream connections from `from` to `to`. */
  refuseStreams(from: Ends, to: Ends): void {
    this.#block(from, to, Blockade.refuse, true)
  }

  /** Lets streams from `from` to `to` connect, but blocks their data in that direction. */
  stallStreams(from: Ends, to: Ends): void {
    this.#block(from, to, Blockade.stall, true)
  }

  /** Reverts `refuseStreams` and `stallStreams`. Blocked data is then delivered. */
  freeStreams(from: Ends, to: Ends): void {
    this.#block(from, to, Blockade.refuse | Blockade.stall, false)
  }

  /** Replaces the faults that plans apply to a link, in addition to its options. */
  setFaults(from: SimNode, to: SimNode, faults: LinkFaults): void {
    this.#links.setFaults(from.index, to.index, faults)
  }

  /** Returns the port for an endpoint, whether or not a process listens there. */
  port(endpoint: string): Port {
    return this.ports.at(endpoint)
  }

  /** Sends one packet from a member's process. */
  send(from: Listener, to: Port, parts: readonly Part[], checksum: boolean): void {
    const { counts } = this
    const sizeBytes = packetBytes(parts, checksum, this.#codec.overheadBytes)
    counts.sent++
    counts.bytes += sizeBytes
    const { node } = from
    const receiver = to.life?.node
    this.tell(node, receiver, 'sent', parts)
    const { chance } = node
    const link = this.#links.between(node, receiver)
    if (link.loss > 0 && chance() < link.loss) {
      counts.lost++
      return this.tell(node, receiver, 'lost', parts)
    }
    const bytes = this.#codec.pack(parts, checksum)
    if (link.duplicate > 0 && chance() < link.duplicate) {
      counts.duplicated++
      this.tell(node, receiver, 'duplicated', parts)
      this.#launch(from, to, link, parts, bytes, sizeBytes)
    }
    this.#launch(from, to, link, parts, bytes, sizeBytes)
  }

  /** Delivers a packet to its destination. */
  land(flight: PacketFlight): void {
    const { counts } = this
    const { from, to } = flight
    const receiver = to!.life
    if (receiver === undefined) {
      counts.nobody++
      this.tell(from!, undefined, 'nobody', flight.parts)
    } else if (this.isCut(from!, receiver.node)) {
      counts.cut++
      this.tell(from!, receiver.node, 'cut', flight.parts)
    } else if (receiver.hasRoom) {
      counts.delivered++
      this.tell(from!, receiver.node, 'delivered', flight.parts)
      // The receiver returns the packet object to the pool when it reads it, which may be later.
      return receiver.receive(flight)
    } else {
      counts.lost++
      counts.overflow++
      this.tell(from!, receiver.node, 'lost', flight.parts)
    }
    this.release(flight)
  }

  /** Converts a packet to a machine input and returns the packet object to the pool. */
  read(flight: PacketFlight): Input {
    const messages = this.#codec.unpack(flight.parts, flight.bytes)
    const source = flight.source!
    this.release(flight)
    this.ports.expect(source)
    return { kind: 'packet', from: source.endpoint, messages }
  }

  /** Returns a `PacketFlight` that is no longer in use to the pool. */
  release(flight: PacketFlight): void {
    flight.clear()
    this.#idle.push(flight)
  }

  isCut(from: SimNode, to: SimNode): boolean {
    return this.#links.isCut(from.index, to.index)
  }

  isBlocked(from: SimNode, to: SimNode, bit: number): boolean {
    return this.#links.isBlocked(from.index, to.index, bit)
  }

  /** Returns a random latency for one stream chunk. */
  streamDelayMs(from: SimNode, to: SimNode | undefined): number {
    return this.#links.between(from, to).delay(from.chance)
  }

  tell(from: SimNode, to: SimNode | undefined, fate: PacketFate, parts: readonly Part[]): void {
    this.#observers.packet(from, to, fate, parts, this.#world.now)
  }

  #launch(
    from: Listener,
    to: Port,
    link: Link,
    parts: readonly Part[],
    bytes: Uint8Array | undefined,
    sizeBytes: number,
  ): void {
    const { chance } = from.node
    let delayMs = link.delay(chance)
    if (link.reorder > 0 && chance() < link.reorder) {
      this.counts.reordered++
      delayMs += chance() * link.reorderByMs
    }
    const flight = this.#idle.pop() ?? new PacketFlight(this)
    flight.from = from.node
    flight.source = from.port
    flight.to = to
    flight.parts = parts
    flight.bytes = bytes
    flight.sizeBytes = sizeBytes
    this.#world.post(delayMs, flight)
  }

  #block(from: Ends, to: Ends, bit: number, on: boolean): void {
    const nodes = (ends: Ends): readonly SimNode[] => (ends === 'all' ? this.#nodes : listed(ends))
    this.#links.block(nodes(from), nodes(to), bit, on)
  }
}
