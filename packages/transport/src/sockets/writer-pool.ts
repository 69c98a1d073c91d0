/** Schedules the packet writes of dskit's transport, and drops packets that are queued for too long. */
import { OrderedMap } from '@hearsay/runtime/internal'
import type { Address, TransportDropReason } from '../transport.ts'

export interface WriterPoolLimits {
  /** Maximum number of packets being dialled or written concurrently. At least 1. */
  readonly maxConcurrentWrites: number
  /** If set, dials have this limit of their own, and occupy a writer only once they have connected. */
  readonly maxConcurrentDials?: number | undefined
  /** How long a packet may wait for a writer before it is dropped as `no-writer`. */
  readonly acquireWriterTimeoutMs: number
  /** Maximum number of queued packets. Further ones are dropped as `queue-full`. */
  readonly maxWaitingPackets: number
  readonly maxWaitingBytes: number
  /** How long a peer counts as slow after a failed dial. */
  readonly slowPeerMs: number
}

export interface WriterPoolSystem {
  /** Returns monotonic time in milliseconds. */
  now(): number
  schedule(delayMs: number, run: () => void): () => void
  /** Dials the peer and writes the packet. Calls `connected` and `done` asynchronously. */
  write(packet: WaitingPacket, connected: () => void, done: (dialled: boolean) => void): void
  dropped(reason: TransportDropReason, peer: Address, detail: string): void
}

export interface WaitingPacket {
  readonly to: Address
  readonly payload: Uint8Array
}

/** Maximum number of peers tracked as slow. The oldest is evicted first. */
const MAX_SLOW_PEERS = 1024

/**
 * The writers of one lane. Two rules keep dead peers from occupying all of them:
 *
 * - At most one dial to each peer is in flight. Further packets to that peer are queued without occupying a writer.
 * - Peers whose last dial failed share half of the writers, but at least one. Packets to other peers overtake theirs.
 */
export class WriterPool {
  readonly #limits: WriterPoolLimits
  readonly #system: WriterPoolSystem
  readonly #maxSlowDials: number
  // Invariant: each packet is written once, dropped once, or in `#waiting`, which is ordered by deadline.
  // Invariant: `#waitingBytes` is the size of the payloads in `#waiting`, and both are within their limits.
  // Invariant: `#cancelTimer` is set exactly when `#waiting` is not empty.
  // Invariant: `#slowDials` <= `#dialling.size` <= `#writing`, and `#slowDials` <= `#maxSlowDials`.
  // Invariant: `#writing` <= `maxConcurrentWrites`. With `maxConcurrentDials`, that limit applies to `#dialling`, and
  // `#writing` stays below the sum of both, because a dial that has connected never waits for a writer.
  readonly #waiting: (WaitingPacket & { readonly deadline: number })[] = []
  readonly #dialling = new Set<Address>()
  readonly #slowUntil = new OrderedMap<Address, number>()
  #waitingBytes = 0
  #writing = 0
  #slowDials = 0
  #cancelTimer: (() => void) | undefined
  #whenIdle: (() => void)[] = []

  constructor(limits: WriterPoolLimits, system: WriterPoolSystem) {
    this.#limits = { ...limits, maxConcurrentWrites: Math.max(1, limits.maxConcurrentWrites) }
    this.#system = system
    this.#maxSlowDials = Math.max(1, Math.floor((limits.maxConcurrentDials ?? limits.maxConcurrentWrites) / 2))
  }

  /** Starts writing a packet, or queues or drops it if no writer is available. Never throws. */
  send(to: Address, payload: Uint8Array): void {
    const { maxWaitingPackets, maxWaitingBytes, acquireWriterTimeoutMs } = this.#limits
    const packet = { to, payload, deadline: this.#system.now() + acquireWriterTimeoutMs }
    if (this.#mayStart(to)) {
      this.#start(packet)
    } else if (this.#waiting.length >= maxWaitingPackets || this.#waitingBytes + payload.length > maxWaitingBytes) {
      this.#system.dropped('queue-full', to, `${this.#waiting.length} packets are queued for a writer`)
    } else {
      this.#waiting.push(packet)
      this.#waitingBytes += payload.length
      this.#arm()
    }
  }

  /** Resolves when no packets are queued or being written. */
  idle(): Promise<void> {
    if (this.#isIdle()) return Promise.resolve()
    return new Promise((resolve) => this.#whenIdle.push(resolve))
  }

  /** Drops queued packets as `closed`. Writes in flight end when their sockets are closed. */
  close(): void {
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
    for (const packet of this.#waiting.splice(0)) this.#system.dropped('closed', packet.to, 'the transport closed')
    this.#waitingBytes = 0
    this.#notifyIfIdle()
  }

  get #hasCapacity(): boolean {
    const { maxConcurrentWrites, maxConcurrentDials } = this.#limits
    if (maxConcurrentDials === undefined) return this.#writing < maxConcurrentWrites
    return this.#dialling.size < maxConcurrentDials && this.#writing - this.#dialling.size < maxConcurrentWrites
  }

  #mayStart(to: Address): boolean {
    return this.#hasCapacity && !this.#dialling.has(to) && (this.#slowDials < this.#maxSlowDials || !this.#isSlow(to))
  }

  #start(packet: WaitingPacket): void {
    const { to } = packet
    const slow = this.#isSlow(to)
    this.#writing++
    this.#dialling.add(to)
    if (slow) this.#slowDials++
    let dialling = true
    const finishDial = () => {
      if (!dialling) return
      dialling = false
      this.#dialling.delete(to)
      if (slow) this.#slowDials--
    }
    const connected = () => {
      finishDial()
      this.#slowUntil.delete(to)
      this.#pump()
    }
    const done = (dialled: boolean) => {
      finishDial()
      if (!dialled) this.#markSlow(to)
      this.#writing--
      this.#pump()
      this.#notifyIfIdle()
    }
    this.#system.write(packet, connected, done)
  }

  /** Starts waiting packets as long as there are free writers. */
  #pump(): void {
    for (let i = 0; i < this.#waiting.length && this.#hasCapacity;) {
      const packet = this.#waiting[i]!
      if (this.#mayStart(packet.to)) {
        this.#waiting.splice(i, 1)
        this.#waitingBytes -= packet.payload.length
        this.#start(packet)
      } else {
        i++
      }
    }
    this.#arm()
  }

  /** Sets the timer for the oldest queued packet, which expires first. */
  #arm(): void {
    const first = this.#waiting[0]
    if (first === undefined) {
      this.#cancelTimer?.()
      this.#cancelTimer = undefined
      return
    }
    if (this.#cancelTimer !== undefined) return
    this.#cancelTimer = this.#system.schedule(Math.max(0, first.deadline - this.#system.now()), () => {
      this.#cancelTimer = undefined
      this.#expire()
    })
  }

  #expire(): void {
    const now = this.#system.now()
    while (this.#waiting[0] !== undefined && this.#waiting[0].deadline <= now) {
      const { to, payload } = this.#waiting.shift()!
      this.#waitingBytes -= payload.length
      this.#system.dropped('no-writer', to, `no writer was free for ${this.#limits.acquireWriterTimeoutMs} ms`)
    }
    this.#arm()
    this.#notifyIfIdle()
  }

  #isSlow(to: Address): boolean {
    const until = this.#slowUntil.get(to)
    if (until === undefined) return false
    if (until > this.#system.now()) return true
    this.#slowUntil.delete(to)
    return false
  }

  #markSlow(to: Address): void {
    this.#slowUntil.set(to, this.#system.now() + this.#limits.slowPeerMs)
    if (this.#slowUntil.size > MAX_SLOW_PEERS) this.#slowUntil.delete(this.#slowUntil.oldest![0])
  }

  #isIdle(): boolean {
    return this.#writing === 0 && this.#waiting.length === 0
  }

  #notifyIfIdle(): void {
    if (this.#isIdle()) for (const resolve of this.#whenIdle.splice(0)) resolve()
  }
}
