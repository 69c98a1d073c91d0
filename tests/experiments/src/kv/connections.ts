/**
 * Connections between the stores of a run. What goes from one process to another stays in order. A cut way only delays it; after a while the
 * connection is lost, with everything that was not confirmed, arrived or not.
 */
import type { KvHost, KvPeers } from '@hearsay/kv'
import type { Network, SimNode, World } from '@hearsay/simulator'
import type { SimStore } from './stores.ts'

/** Until a connection is given up on which nothing is confirmed. */
const PATIENCE_MS = 5000
const RETRY_MS = 200
/** How often a member looks who is there. */
const LOOK_MS = 200

export interface StoreConnectionsOptions {
  readonly world: World
  readonly network: Network
  /** The store that a member has now. */
  readonly storeOf: (member: string) => SimStore | undefined
  /** Whether a member has connections. Others are as members of memberlist. */
  readonly isConnected: (node: SimNode) => boolean
}

/** The way from one process to another. */
interface Way {
  /** What arrives goes behind what was sent before. */
  arrivesAt: number
  readonly lost: Set<() => void>
}

export class StoreConnections {
  readonly #options: StoreConnectionsOptions
  readonly #ways = new Map<string, Way>()
  /** Messages that were taken. */
  takenCount = 0
  lostCount = 0

  constructor(options: StoreConnectionsOptions) {
    this.#options = options
  }

  /** Whether a member has connections. Its peers learn that up to {@link LOOK_MS} after it has joined. */
  connects(member: string): boolean {
    const store = this.#options.storeOf(member)
    return store !== undefined && this.#options.isConnected(store.node)
  }

  /** What a store gets as {@link KvHost.peers}. */
  of(store: SimStore, { memberNames }: KvHost): KvPeers | undefined {
    if (!this.#options.isConnected(store.node)) return undefined
    let names: readonly string[] = []
    const look = (): void => {
      const now = (memberNames?.() ?? []).filter((name) => this.connects(name))
      if (now.join() !== names.join()) {
        names = now
        store.store.delegate().peersChanged()
      }
      if (!store.store.closing.aborted) store.system.arm(LOOK_MS, look)
    }
    store.system.arm(0, look)
    // As in a node, peers are always members: the store compares the two numbers to find out whether some member needs gossip.
    const peers = (): readonly string[] => names.filter((name) => memberNames?.().includes(name))
    return { names: peers, send: (member, payload) => this.#send(store, member, payload.slice()) }
  }

  #send(from: SimStore, member: string, payload: Uint8Array): Promise<void> {
    const { world, storeOf } = this.#options
    const to = storeOf(member)
    return new Promise((resolve, reject) => {
      const settle = (end: () => void): void => void from.system.arm(0, end)
      if (to === undefined) return settle(() => reject(new Error(`${member} is unknown`)))
      const way = this.#way(from, to)
      let isOver = false
      const lose = (): void => {
        way.lost.delete(lose)
        isOver = true
        this.lostCount++
        settle(() => reject(new Error(`the connection to ${member} was lost`)))
      }
      way.lost.add(lose)
      world.schedule(PATIENCE_MS, () => {
        // Nothing behind it arrives either.
        if (!isOver) for (const each of [...way.lost]) each()
      })
      this.#carry(from, to, way, () => {
        if (isOver) return
        to.system.arm(0, () => {
          to.store.delegate().onPeerMessage(payload, from.member)
          this.takenCount++
          this.#carry(to, from, this.#way(to, from), () => {
            if (isOver) return
            isOver = true
            way.lost.delete(lose)
            settle(resolve)
          })
        })
      })
    })
  }

  /** Comes to the other side when nothing cuts the way. */
  #carry(from: SimStore, to: SimStore, way: Way, arrived: () => void): void {
    const { world, network } = this.#options
    way.arrivesAt = Math.max(way.arrivesAt, world.now + network.streamDelayMs(from.node, to.node))
    const attempt = (): void => {
      if (network.isCut(from.node, to.node)) world.schedule(RETRY_MS, attempt)
      else arrived()
    }
    world.schedule(way.arrivesAt - world.now, attempt)
  }

  #way(from: SimStore, to: SimStore): Way {
    const name = `${from.writer} ${to.writer}`
    const way = this.#ways.get(name) ?? { arrivesAt: 0, lost: new Set() }
    this.#ways.set(name, way)
    return way
  }
}
