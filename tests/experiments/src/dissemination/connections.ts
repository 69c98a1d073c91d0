/** Connections between the stores of a run, on virtual time. They open on demand, keep their order, and fail as the case says. */
import { setImmediate } from 'node:timers/promises'
import type { KvDelegate } from '@hearsay/kv'
import type { Cluster, SimNode, SimProcess } from '@hearsay/simulator'
import type { LinkFault } from './case.ts'

/** As in messaging: a connection is given up when nothing is acknowledged for so long, and closed when it is idle for twice as long. */
const STALL_MS = 30_000
const IDLE_MS = 60_000
/** One-way trips before the first message: the handshakes of TCP and of the members. */
const HANDSHAKE_TRIPS = 4
const PAIRS_KIND = 1
/** The first bytes of the messages of anti-entropy. They are acknowledged and dropped, so that no comparison hides a loss. */
const ANTI_ENTROPY_KINDS: ReadonlySet<number | undefined> = new Set([3, 4, 5, 6])

/** A store that may be connected to. */
export interface Endpoint extends SimProcess {
  readonly delegate: Required<KvDelegate>
  readonly hasConnections: boolean
}

export interface ConnectionsOptions {
  readonly cluster: Cluster
  readonly endpointOf: (member: string) => Endpoint
  /** The present fault of what goes from one member to another. */
  readonly faultOf: (from: SimNode, to: SimNode) => Exclude<LinkFault, 'one-way'> | undefined
  /** A store has acknowledged a batch, and is about to forward it. */
  readonly onRelay: (node: SimNode) => void
}

export class Connections {
  /** Messages that stores have sent, without those of anti-entropy. */
  messageCount = 0
  #hasSettled = false
  /** The store that is handling a message right now. */
  #receiving: Endpoint | undefined
  readonly #options: ConnectionsOptions
  /** By directed pair, when the last message arrives. */
  readonly #arrivals = new Map<number, number>()
  /** By member, when the connection to each other one was used last. */
  readonly #usedAt = new Map<SimNode, Map<SimNode, number>>()

  constructor(options: ConnectionsOptions) {
    this.#options = options
  }

  /** The most connections that one member has open. */
  get mostOpen(): number {
    const since = this.#options.cluster.world.now - IDLE_MS
    return Math.max(
      0,
      ...Array.from(this.#usedAt.values(), (own) => [...own.values()].filter((at) => at > since).length),
    )
  }

  /** Lets virtual time pass. Unlike `World.advance`, it waits for promises only after one of a connection has settled, which is much faster. */
  async advance(durationMs: number): Promise<void> {
    const { world } = this.#options.cluster
    const end = world.now + durationMs
    await setImmediate()
    while (world.runUntil(() => this.#hasSettled, end)) {
      this.#hasSettled = false
      await Promise.resolve()
    }
  }

  send(from: Endpoint, member: string, payload: Uint8Array): Promise<void> {
    const { cluster, endpointOf, faultOf, onRelay } = this.#options
    const to = endpointOf(member)
    if (from === this.#receiving && payload[0] === PAIRS_KIND) onRelay(from.node)
    if (!from.node.running) return new Promise(() => {})
    const isDropped = ANTI_ENTROPY_KINDS.has(payload[0])
    if (!isDropped) this.messageCount++
    return new Promise((resolve, reject) => {
      const tripMs = cluster.network.streamDelayMs(from.node, to.node)
      const fail = (afterMs: number, code: string) =>
        from.system.arm(afterMs, () => {
          this.#hasSettled = true
          reject({ code, message: code })
        })
      if (faultOf(from.node, to.node) === 'missing') return fail(2 * tripMs, 'UNREACHABLE')
      const isOpen = (this.#usedAt.get(from.node)?.get(to.node) ?? -IDLE_MS) > cluster.world.now - IDLE_MS
      if (!isOpen && (faultOf(from.node, to.node) || faultOf(to.node, from.node))) return fail(STALL_MS, 'UNREACHABLE')
      if (!to.hasConnections) return fail(HANDSHAKE_TRIPS * tripMs, 'NOT_SUPPORTED')
      const keepWaiting = fail(STALL_MS, 'CONNECTION_LOST')
      this.#use(from.node, to.node)
      this.#use(to.node, from.node)
      this.#carry(from, to, isOpen ? tripMs : (HANDSHAKE_TRIPS + 1) * tripMs, () => {
        this.#carry(to, from, tripMs, () => {
          keepWaiting()
          this.#hasSettled = true
          resolve()
        })
        if (isDropped) return
        this.#receiving = to
        to.delegate.onPeerMessage(payload.slice(), from.node.name)
        this.#receiving = undefined
      })
    })
  }

  #use(node: SimNode, other: SimNode): void {
    const own = this.#usedAt.get(node) ?? new Map<SimNode, number>()
    this.#usedAt.set(node, own.set(other, this.#options.cluster.world.now))
  }

  /** The timer of a crashed process never fires. */
  #carry(from: Endpoint, to: Endpoint, delayMs: number, arrived: () => void): void {
    const { cluster, faultOf } = this.#options
    if (faultOf(from.node, to.node)) return
    const pair = from.node.index * 2 ** 16 + to.node.index
    const at = Math.max(this.#arrivals.get(pair) ?? 0, cluster.world.now + delayMs)
    this.#arrivals.set(pair, at)
    to.system.arm(at - cluster.world.now, arrived)
  }
}
