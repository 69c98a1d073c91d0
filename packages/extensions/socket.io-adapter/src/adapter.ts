/**
 * The adapter of one namespace. Operations on local clients run synchronously, so that the application's next call
 * cannot overtake them.
 */
import {
  Adapter,
  type BroadcastOptions,
  ClusterAdapter,
  type ClusterMessage,
  MessageType,
  type Session,
} from 'socket.io-adapter'
import { PacketType } from 'socket.io-parser'
import { Answers, DEFAULT_TIMEOUT_MS, plainOptions } from './answers.ts'
import type { ClusterServer, Receiver } from './cluster-server.ts'
import { copyOf, encodeValues, sizeOf } from './codec.ts'
import { corkPackets } from './cork.ts'
import { Payload } from './payload.ts'
import type { Answer } from './questions.ts'
import type { Reply } from './replies.ts'
import type { ServerSocket, SocketIoNamespace, SocketIoServer } from './socket-io-types.ts'
import { fromTagged, toTagged } from './tagged-values.ts'

interface EventPacket {
  readonly data: unknown[]
  /** Set when the sender waits for an acknowledgement. */
  readonly id?: number
}

/** An event whose JSON encoding is shared by the clients of all servers. */
class EncodedEvent {
  readonly type = PacketType.EVENT
  /** The namespace, which Socket.IO sets. */
  nsp = '/'
  readonly payload: Payload

  constructor(payload: Payload) {
    this.payload = payload
  }

  /** The decoded arguments, which are read by listeners of outgoing packets. */
  get data(): unknown[] {
    return this.payload.data
  }
}

export class HearsayAdapter extends ClusterAdapter implements Receiver {
  readonly #namespace: SocketIoNamespace
  readonly #server: ClusterServer
  readonly #answers: Answers
  /** Sockets that have missed events. Their sessions must not be recovered. */
  readonly #outOfSync = new WeakSet<ServerSocket>()

  constructor(namespace: SocketIoNamespace, server: ClusterServer) {
    super(namespace)
    this.#namespace = namespace
    this.#server = server
    this.#answers = new Answers(this, namespace)
    const { encoder } = namespace.server
    // The base class encodes packets for clients with this encoder, which reuses the shared encoding.
    const once: SocketIoServer['encoder'] = {
      encode: (packet) => (packet instanceof EncodedEvent ? packet.payload.encode('json') : encoder.encode(packet)),
    }
    Object.assign(this, { encoder: once })
    server.add(namespace.name, this)
    // Delays connections until the other servers have discovered this one, because a client would otherwise miss their
    // broadcasts.
    if (!server.isReady) namespace.use((_socket, next) => (server.isReady ? next() : void server.ready.then(next)))
  }

  /** Resolves when this server and the other servers have discovered each other. May be called any number of times. */
  override init(): Promise<void> {
    return this.#server.ready
  }

  override close(): void {
    this.#answers.close()
    this.#server.remove(this.#namespace.name, this)
  }

  /**
   * Socket.IO compares this count with the servers that {@link broadcastWithAck} sent to, so both are evaluated in
   * outbox order.
   */
  override serverCount(): Promise<number> {
    const { outbox, link } = this.#server
    return new Promise((resolve) => outbox.inOrder(() => resolve(1 + link.questions.othersOf(outbox).length)))
  }

  override broadcast(packet: EventPacket, options: BroadcastOptions): Promise<void> {
    // With connection state recovery, `socket.emit` also calls this method. A packet with an ack id stays local, where
    // its callback is.
    if (packet.id !== undefined) Adapter.prototype.broadcast.call(this, packet, options)
    else {
      const target = { nsp: this.#namespace.name, options }
      const payload = Payload.of(target.nsp, packet.data)
      const { outbox, recovery, encoding } = this.#server
      const needed = encoding === 'json' || recovery ? encoding : undefined
      const sequence = options.flags?.local ? undefined : outbox.broadcast(target, payload, needed)
      const offset = sequence === undefined ? undefined : recovery?.record(outbox.id, sequence, target, payload)
      this.deliver(payload, options, offset)
    }
    return Promise.resolve()
  }

  /**
   * Sends an event to the matching local clients. Exceptions from listeners of outgoing packets propagate to the
   * caller.
   */
  deliver(payload: Payload, options: BroadcastOptions, offset: string | undefined): void {
    const { rooms } = options
    if (rooms.size > 0 && ![...rooms].some((room) => this.rooms.has(room))) return
    const { engine } = this.#namespace.server
    const { encoding } = this.#server
    if (engine) corkPackets(engine)
    const event = offset === undefined ? payload : payload.withOffset(offset, encoding)
    const packet = encoding === 'json' ? new EncodedEvent(event) : { type: PacketType.EVENT, data: event.data }
    Adapter.prototype.broadcast.call(this, packet, options)
  }

  override broadcastWithAck(
    packet: EventPacket,
    options: BroadcastOptions,
    onClientCount: (count: number) => void,
    onAck: (value: unknown) => void,
  ): void {
    const { outbox, link } = this.#server
    const ask = ({ data }: Payload): void => {
      const requestId = link.questions.nextId()
      // The result is ignored, because Socket.IO reports timeouts with its own timer.
      void link.questions.ask(outbox, {
        requestId,
        timeoutMs: options.flags?.timeout || DEFAULT_TIMEOUT_MS,
        encode: (format) => {
          const sent = format === 'tagged' ? { tagged: toTagged(data) } : { type: PacketType.EVENT, data }
          return encodeValues(
            this.#values(MessageType.BROADCAST, { packet: sent, opts: plainOptions(options), requestId }),
          )
        },
        onPart: (part) => this.#server.callBack(() => onAck('tagged' in part ? fromTagged(part.tagged) : part.packet)),
        // For a server that is gone, the client count is the number of acknowledgements received from it.
        onEnd: (answer, partCount) =>
          this.#server.callBack(() => onClientCount(Number(answer?.clientCount ?? partCount))),
      })
    }
    if (!options.flags?.local) outbox.withPayload(Payload.of(this.#namespace.name, packet.data), ask)
    Adapter.prototype.broadcastWithAck.call(this, packet, options, onClientCount, onAck)
    // Socket.IO expects a count from every server, also for a local broadcast.
    if (options.flags?.local)
      outbox.inOrder(() => {
        for (const _peer of link.questions.othersOf(outbox)) onClientCount(0)
      })
  }

  override addSockets(options: BroadcastOptions, rooms: string[]): Promise<void> {
    this.#sendCommand(MessageType.SOCKETS_JOIN, options, { rooms })
    Adapter.prototype.addSockets.call(this, options, rooms)
    return Promise.resolve()
  }

  override delSockets(options: BroadcastOptions, rooms: string[]): Promise<void> {
    this.#sendCommand(MessageType.SOCKETS_LEAVE, options, { rooms })
    Adapter.prototype.delSockets.call(this, options, rooms)
    return Promise.resolve()
  }

  override disconnectSockets(options: BroadcastOptions, close: boolean): Promise<void> {
    this.#sendCommand(MessageType.DISCONNECT_SOCKETS, options, { close })
    Adapter.prototype.disconnectSockets.call(this, options, close)
    return Promise.resolve()
  }

  override async fetchSockets(options: BroadcastOptions): Promise<unknown[]> {
    const local = Adapter.prototype.fetchSockets.call(this, options)
    if (options.flags?.local) return local
    const data = { opts: plainOptions(options) }
    const { answers, error } = await this.#requestAll(MessageType.FETCH_SOCKETS, data, options.flags?.timeout)
    if (error) throw error
    return [...(await local), ...answers.flatMap(({ sockets }) => sockets)]
  }

  /** The rooms of all servers, as in the Redis adapter. */
  async allRooms(): Promise<Set<string>> {
    const sockets = (await this.fetchSockets({ rooms: new Set() })) as readonly ServerSocket[]
    return new Set(sockets.flatMap(({ rooms }) => [...rooms]))
  }

  /**
   * Sends an event to the other servers. Throws synchronously for unencodable arguments, because Socket.IO does not
   * await the result.
   */
  override serverSideEmit(packet: unknown[]): Promise<void> {
    const callback = packet.at(-1)
    if (typeof callback !== 'function') {
      this.#server.outbox.send(this.#values(MessageType.SERVER_SIDE_EMIT, { packet }))
      return Promise.resolve()
    }
    return this.#requestAll(MessageType.SERVER_SIDE_EMIT, { packet: packet.slice(0, -1) })
      .then(({ answers, error }) =>
        callback(
          error,
          answers.map((answer) => answer.packet),
        ),
      )
      .catch((error: unknown) => this.#server.callbackFailed(error))
  }

  override persistSession(session: Omit<Session, 'missedPackets'>): void {
    const socket = this.#namespace.sockets.get(session.sid)
    if (!socket || !this.#outOfSync.has(socket)) this.#server.recovery?.persist(this.#namespace.name, session)
  }

  override async restoreSession(pid: string, offset: string): Promise<Session> {
    await this.#server.ready
    // Socket.IO's type omits that there may be no session.
    return ((await this.#server.recovery?.restore(this.#namespace.name, pid, offset)) ?? null) as Session
  }

  /** Socket.IO calls this method when a socket has passed the middlewares, among other times. */
  override addAll(id: string, rooms: Set<string>): void {
    void super.addAll(id, rooms)
    const { recovery } = this.#server
    const socket = recovery && this.#namespace.sockets.get(id)
    if (!socket) return
    const missed = recovery.takeMissedSinceRestore(id)
    if (missed) for (const data of missed) socket.packet({ type: PacketType.EVENT, data })
    else this.#reconnect(socket)
  }

  override delAll(id: string): void {
    super.delAll(id)
    this.#server.recovery?.onSocketClosed(id)
  }

  receive(message: ClusterMessage): void {
    this.onMessage(message, '')
  }

  answer(question: ClusterMessage, reply: Reply): void {
    this.#answers.answer(question, reply, this.#server.encoding)
  }

  reconnectClients(connectedBy: number): void {
    for (const socket of [...this.#namespace.sockets.values()])
      if (socket.handshake.issued <= connectedBy) this.#reconnect(socket)
  }

  /** Required by the base class, whose methods that call it are all overridden. */
  protected override doPublish(message: ClusterMessage): Promise<string> {
    this.#server.outbox.send([this.#server.number, message])
    return Promise.resolve('')
  }

  /** Required by the base class, but never called, because {@link answer} handles all requests. */
  protected override doPublishResponse(): Promise<void> {
    return Promise.resolve()
  }

  /**
   * Forces a client to reconnect by closing its transport. Clients do not reconnect automatically after
   * `socket.disconnect()`.
   */
  #reconnect(socket: ServerSocket): void {
    this.#outOfSync.add(socket)
    socket.conn.close()
  }

  #values(type: MessageType, data: object): readonly unknown[] {
    return [this.#server.number, { uid: this.uid, nsp: this.#namespace.name, type, data }]
  }

  #sendCommand(type: MessageType, options: BroadcastOptions, data: object): void {
    if (!options.flags?.local) this.#server.outbox.send(this.#values(type, { opts: plainOptions(options), ...data }))
  }

  /** Sends a request to all live servers, and collects their responses, including partial ones. */
  #requestAll(
    type: MessageType,
    data: object,
    timeoutMs?: number,
  ): Promise<{ readonly answers: readonly Answer[]; readonly error: Error | null }> {
    const { outbox, link } = this.#server
    const requestId = link.questions.nextId()
    const parts = copyOf(encodeValues(this.#values(type, { ...data, requestId })))
    const answers: Answer[] = []
    const collect = (answer: Answer | undefined): void => void (answer && answers.push(answer))
    const question = {
      requestId,
      timeoutMs: timeoutMs || DEFAULT_TIMEOUT_MS,
      encode: () => parts,
      onPart: collect,
      onEnd: collect,
    }
    return new Promise<Error | null>((resolve) =>
      outbox.inOrder(() => resolve(link.questions.ask(outbox, question)), sizeOf(parts)),
    ).then((error) => ({ answers, error }))
  }
}
