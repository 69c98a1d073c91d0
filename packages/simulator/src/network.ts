/** The network between simulated members: packets and streams, and everything that happens to them on the way. */
import type { Input } from '@hearsay/membership/internal'
import { given } from '@hearsay/runtime'
import { formatAddress, type Part, parseAddress } from '@hearsay/wire'
import { type Codec, packetBytes } from './codec.ts'
import { Blockade, type Ends, type Link, type LinkFaults, type LinkOptions, Links, listed, logNormal } from './links.ts'
import type { SimNode } from './node.ts'
import type { Observers, PacketFate } from './observer.ts'
import { demandOptions, linkChecks } from './options.ts'
import type { Life } from './process.ts'
import type { Task, World } from './world.ts'

/** One copy of one packet on its way. The objects are used again: there are millions of packets. */
export class PacketFlight implements Task {
  from: SimNode | undefined
  /** Where it came from: the sender may have moved when it arrives. */
  source: Port | undefined
  to: Port | undefined
  parts: readonly Part[] = noParts
  bytes: Uint8Array | undefined
  sizeBytes = 0
  readonly #network: Network

  constructor(network: Network) {
    this.#network = network
  }

  /** It arrives. */
  fire(): void {
    this.#network.land(this)
  }

  /** Drops references, so that the objects can be freed. */
  clear(): void {
    this.from = this.source = this.to = this.bytes = undefined
    this.parts = noParts
  }
}

const noParts: readonly Part[] = []

/** An endpoint, and the process that listens there. */
export interface Port {
  readonly id: number
  readonly endpoint: string
  life: Life | undefined
  /** Number of the first name whose card shows it; -1 for none. */
  name: number
  /** Numbers of further names; there are hardly ever any. */
  readonly otherNames: number[]
}

/** Every endpoint that was ever named. */
export class Ports {
  readonly #ports = new Map<string, Port>()
  /** Most endpoints are asked for several times in a row. */
  #last: Port | undefined

  /** Creates it if it is new. */
  at(endpoint: string): Port {
    const known = this.#find(endpoint)
    if (known) return known
    const port: Port = { id: this.#ports.size, endpoint, life: undefined, name: -1, otherNames: [] }
    this.#ports.set(endpoint, port)
    return port
  }

  /** In whatever form it is written; `undefined` when it was never named. */
  find(endpoint: string): Port | undefined {
    const port = this.#find(endpoint)
    if (port !== undefined) return port
    const parsed = parseAddress(endpoint)
    return parsed && this.#find(formatAddress(parsed.ip, parsed.port))
  }

  /** This one will be asked for next. */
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

/** The options of all links, unless some are set for a pair. */
export interface NetworkOptions extends LinkOptions {
  /** Packets that may wait for a member that does not run; further ones are lost. Default 512, as many small ones as Linux keeps. */
  readonly receiveQueue?: number | undefined
}

/** What members sent, and what became of it. */
export class NetworkCounts {
  /** Packets. */
  sent = 0
  /** Their bytes before compression, with label and encryption. */
  bytes = 0
  lost = 0
  cut = 0
  duplicated = 0
  reordered = 0
  delivered = 0
  /** Arrived where no process listened. */
  nobody = 0
  /** Lost because too many waited for a member that did not run; also counted as lost. */
  overflow = 0
  streamsOpened = 0
  streamsAnswered = 0
  streamsRefused = 0
  streamsFailed = 0
  /** Streams that met a cut. */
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

/** Carries packets, and knows which members can reach each other. Streams ask it. */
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

  /** Made by a cluster, of whose members `nodes` is the list. */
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

  /** Sets the share of packets that is lost. The rule of a pair counts first, then the sender's, then the receiver's. */
  setLoss(from: Ends, to: Ends, loss: number): void {
    this.setLink(from, to, { loss })
  }

  /** Changes the given options of some links. With `all`, this includes members that come later. */
  setLink(from: Ends, to: Ends, options: LinkOptions): void {
    demandOptions(options, linkChecks)
    this.#links.set(from, to, given(options))
  }

  /** Lets nothing through from some to others: packets are lost, streams wait. One way. */
  cut(from: Ends, to: Ends): void {
    this.#block(from, to, Blockade.cut, true)
  }

  /** Undoes `cut`. */
  mend(from: Ends, to: Ends): void {
    this.#block(from, to, Blockade.cut, false)
  }

  /** Lets members reach only those of their own group. Members in no group form one together. */
  partition(groups: readonly (readonly SimNode[])[]): void {
    this.#links.partition(groups)
  }

  /** Ends the partition and every cut. What a plan of faults cuts lasts as long as the plan says. */
  heal(): void {
    this.#links.heal()
  }

  /** Refuses streams from some to others. */
  refuseStreams(from: Ends, to: Ends): void {
    this.#block(from, to, Blockade.refuse, true)
  }

  /** Lets streams from some to others open, but no data through in that direction. */
  stallStreams(from: Ends, to: Ends): void {
    this.#block(from, to, Blockade.stall, true)
  }

  /** Undoes `refuseStreams` and `stallStreams`. What waited goes on. */
  freeStreams(from: Ends, to: Ends): void {
    this.#block(from, to, Blockade.refuse | Blockade.stall, false)
  }

  /** Replaces what plans of faults do to a pair, on top of how it is set. */
  setFaults(from: SimNode, to: SimNode, faults: LinkFaults): void {
    this.#links.setFaults(from.index, to.index, faults)
  }

  /** @deprecated Use {@link setFaults}. */
  afflict(from: SimNode, to: SimNode, faults: LinkFaults): void {
    this.setFaults(from, to, faults)
  }

  /** The port of an endpoint, whether a process listens there or not. */
  port(endpoint: string): Port {
    return this.ports.at(endpoint)
  }

  /** Sends one packet from the life of a member. */
  send(from: Life, to: Port, parts: readonly Part[], checksum: boolean): void {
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

  /** A packet arrives. */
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
      // It may be read later, and goes back then.
      return receiver.receive(flight)
    } else {
      counts.lost++
      counts.overflow++
      this.tell(from!, receiver.node, 'lost', flight.parts)
    }
    this.release(flight)
  }

  /** The input that a packet is. The flight is free afterwards. */
  read(flight: PacketFlight): Input {
    const messages = this.#codec.unpack(flight.parts, flight.bytes)
    const source = flight.source!
    this.release(flight)
    this.ports.expect(source)
    return { kind: 'packet', from: source.endpoint, messages }
  }

  /** Keeps a flight that is over for another packet. */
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

  /** Draws how long one piece of a stream takes. */
  streamDelayMs(from: SimNode, to: SimNode | undefined): number {
    return this.#links.between(from, to).delay(from.chance)
  }

  tell(from: SimNode, to: SimNode | undefined, fate: PacketFate, parts: readonly Part[]): void {
    this.#observers.packet(from, to, fate, parts, this.#world.now)
  }

  #launch(
    from: Life,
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
