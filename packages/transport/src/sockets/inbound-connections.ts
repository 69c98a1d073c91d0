/** Tracks inbound connections and limits their number. */
import type { Socket } from 'node:net'
import { OrderedMap } from '@hearsay/runtime/internal'
import { realSchedule } from '../system.ts'
import type { Address } from '../transport.ts'

/** An open connection, and the address of its peer. */
type InboundConnection = readonly [socket: Socket, remote: Address]

/**
 * A bounded set of inbound connections. Above the limit, the oldest connection of the host with the most connections is
 * evicted. Most member connections last only milliseconds, so idle or slow clients cannot lock members out. Persistent
 * connections are tracked in a separate instance.
 */
export class InboundConnections {
  readonly #limit: number
  // Invariant: `#size` is the number of connections in `#byHost`, and at most `#limit`. No listed host is without one.
  /** The connections of each host, the oldest first. */
  readonly #byHost = new Map<string, OrderedMap<Socket, Address>>()
  #size = 0
  #whenIdle: (() => void) | undefined

  constructor(limit: number) {
    this.#limit = limit
  }

  /**
   * Tracks a connection until it closes. If the limit is exceeded, returns the evicted connection, which the caller
   * must close.
   */
  add(socket: Socket, remote: Address): InboundConnection | undefined {
    const host = hostOf(remote)
    const connections = this.#byHost.getOrInsertComputed(host, () => new OrderedMap<Socket, Address>())
    connections.set(socket, remote)
    this.#size++
    socket.once('close', () => this.#delete(host, socket))
    return this.#size > this.#limit ? this.#evictOldest() : undefined
  }

  /** Stops tracking a connection without closing it. */
  remove(socket: Socket, remote: Address): void {
    this.#delete(hostOf(remote), socket)
  }

  /** Resolves when no connections remain, or after `timeoutMs`. */
  idle(timeoutMs: number): Promise<void> {
    if (this.#size === 0) return Promise.resolve()
    return new Promise((resolve) => {
      const cancel = realSchedule(timeoutMs, resolve)
      this.#whenIdle = () => {
        cancel()
        resolve()
      }
    })
  }

  destroyAll(): void {
    for (const connections of this.#byHost.values()) for (const [socket] of connections) socket.destroy()
  }

  #evictOldest(): InboundConnection {
    let host = ''
    let most = 0
    for (const [each, { size }] of this.#byHost)
      if (size > most) {
        host = each
        most = size
      }
    const oldest = this.#byHost.get(host)!.oldest!
    this.#delete(host, oldest[0])
    return oldest
  }

  #delete(host: string, socket: Socket): void {
    const connections = this.#byHost.get(host)
    if (!connections?.delete(socket)) return
    this.#size--
    if (connections.size === 0) this.#byHost.delete(host)
    if (this.#size === 0) this.#whenIdle?.()
  }
}

const hostOf = (remote: Address): string => remote.slice(0, remote.lastIndexOf(':'))
