/** Handles the requests that other servers send to a namespace. */
import { nodeClock } from '@hearsay/runtime/internal'
import { Adapter, type BroadcastOptions, type ClusterMessage, MessageType } from 'socket.io-adapter'
import { PacketType } from 'socket.io-parser'
import type { Encoding } from './payload.ts'
import type { Answer } from './questions.ts'
import type { Reply } from './replies.ts'
import type { ServerSocket, SocketIoNamespace } from './socket-io-types.ts'
import { fromTagged, toTagged } from './tagged-values.ts'

/** How long a server waits for the answers of others, unless the call has a timeout. */
export const DEFAULT_TIMEOUT_MS = 5000

/** Time that a request stays open beyond its timeout, so that the requesting server times out first. */
const EXPIRY_MARGIN_MS = 1000

/**
 * Maximum number of sockets in one message of a `fetchSockets` response. The response is split because it may exceed
 * the message size limit.
 */
const MAX_SOCKETS_PER_PART = 500

/** Broadcast options as JSON. */
export type PlainOptions = Extract<ClusterMessage, { readonly type: MessageType.FETCH_SOCKETS }>['data']['opts']

export class Answers {
  readonly #adapter: Adapter
  readonly #namespace: SocketIoNamespace
  /** For each open request, a function that expires it. */
  readonly #open = new Set<() => void>()

  constructor(adapter: Adapter, namespace: SocketIoNamespace) {
    this.#adapter = adapter
    this.#namespace = namespace
  }

  answer(question: ClusterMessage, reply: Reply, encoding: Encoding): void {
    if (question.type === MessageType.BROADCAST) this.#broadcastWithAck(question.data, reply, encoding)
    else if (question.type === MessageType.SERVER_SIDE_EMIT) this.#serverSideEmit(question.data.packet, reply)
    else if (question.type === MessageType.FETCH_SOCKETS)
      Adapter.prototype.fetchSockets
        .call(this.#adapter, optionsOf(question.data.opts))
        .then((sockets) => describeSockets(sockets, reply))
        .catch(reply.fail)
    else reply.end()
  }

  close(): void {
    for (const end of [...this.#open]) end()
  }

  /**
   * Broadcasts to local clients, and returns each acknowledgement as a partial response. The client count is sent last,
   * so that the requester never waits for missing acknowledgements if this server dies.
   */
  #broadcastWithAck(
    data: { readonly opts: PlainOptions; readonly packet: unknown },
    reply: Reply,
    encoding: Encoding,
  ): void {
    const sent = data.packet as { readonly data?: unknown; readonly tagged?: unknown }
    const packet: { type: PacketType; data: unknown; id?: number } = {
      type: PacketType.EVENT,
      data: sent.tagged ? fromTagged(sent.tagged) : sent.data,
    }
    const options = optionsOf(data.opts)
    const end = this.#keepOpen(reply, options.flags?.timeout, () => {
      for (const socket of this.#namespace.sockets.values()) socket.acks.delete(packet.id!)
    })
    let clientCount: number | undefined
    let acknowledged = 0
    const onCount = (count: number): void => {
      clientCount = count
      if (acknowledged === count) end({ clientCount })
    }
    const onAck = (value: unknown): void => {
      try {
        reply.part(encoding === 'tagged' ? { tagged: toTagged(value) } : { packet: value })
      } catch (error) {
        reply.fail(error)
      }
      if (++acknowledged === clientCount) end({ clientCount })
    }
    Adapter.prototype.broadcastWithAck.call(this.#adapter, packet, options, onCount, onAck)
  }

  #serverSideEmit(args: readonly unknown[], reply: Reply): void {
    const end = this.#keepOpen(reply, DEFAULT_TIMEOUT_MS)
    this.#namespace._onServerSideEmit([...args, (packet: unknown) => end({ packet })])
  }

  /**
   * Returns a function that sends the response at most once. If it is not called, the request expires after its
   * timeout.
   */
  #keepOpen(reply: Reply, timeoutMs: number | undefined, onExpiry?: () => void): (answer: Answer) => void {
    const end = (answer?: Answer): void => {
      if (!this.#open.delete(expire)) return
      disarm()
      reply.end(answer)
    }
    const expire = (): void => {
      onExpiry?.()
      end()
    }
    const disarm = nodeClock.arm((timeoutMs || DEFAULT_TIMEOUT_MS) + EXPIRY_MARGIN_MS, expire, false)
    this.#open.add(expire)
    return end
  }
}

function describeSockets(sockets: readonly ServerSocket[], reply: Reply): void {
  // Omits the store that express-session adds to the handshake, because it is circular and contains the sessions of all
  // users.
  const described = sockets.map(({ id, handshake: { sessionStore, ...handshake }, rooms, data }) => ({
    id,
    handshake,
    rooms: [...rooms],
    data,
  }))
  while (described.length > MAX_SOCKETS_PER_PART) reply.part({ sockets: described.splice(0, MAX_SOCKETS_PER_PART) })
  reply.end({ sockets: described })
}

const optionsOf = ({ rooms, except, flags }: PlainOptions): BroadcastOptions => ({
  rooms: new Set(rooms),
  except: new Set(except),
  flags,
})

export const plainOptions = ({ rooms, except, flags = {} }: BroadcastOptions): PlainOptions => ({
  rooms: [...rooms],
  except: [...(except ?? [])],
  flags,
})
