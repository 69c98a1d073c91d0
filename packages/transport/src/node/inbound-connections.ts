/** The connections that peers have opened, up to a bound. */
import type { Socket } from 'node:net'
import { OrderedMap } from '@hearsay/runtime'
import { realSchedule } from '../system.ts'
import type { Address } from '../transport.ts'

/** An open connection, and the address of its peer. */
type InboundConnection = readonly [socket: Socket, remote: Address]

/**
 * When there are too many, the host with the most of them loses its oldest one. Most connections of members last for milliseconds, so
 * those that are silent or slow keep no member out. Those that members keep open are counted apart.
 */
export class InboundConnections {
  readonly #limit: number
  /** The connections of each host, the oldest first. */
  readonly #byHost = new Map<string, OrderedMap<Socket, Address>>()
  #size = 0
  #whenIdle: (() => void) | undefined

  constructor(limit: number) {
    this.#limit = limit
  }

  /** Keeps a connection until it closes. Returns the one that has to be closed for it, if there are too many. */
  add(socket: Socket, remote: Address): InboundConnection | undefined {
    const host = hostOf(remote)
    const connections = this.#byHost.get(host) ?? new OrderedMap<Socket, Address>()
    this.#byHost.set(host, connections.set(socket, remote))
    this.#size++
    socket.once('close', () => this.#delete(host, socket))
    return this.#size > this.#limit ? this.#takeSurplus() : undefined
  }

  /** Forgets a connection that is still open. */
  remove(socket: Socket, remote: Address): void {
    this.#delete(hostOf(remote), socket)
  }

  /** Resolves when there is none, or after so long. */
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

  #takeSurplus(): InboundConnection {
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
