/** Socket.IO's cluster adapter on a hearsay node. What a message does is Socket.IO's own code; who gets it, and who answers, is ours. */
import type { RequestContext } from '@hearsay/node'
import { type Logger, loggerOf, nodeClock, OptionProblems, ThrottledLogger, whenAborted } from '@hearsay/runtime'
import {
  type Checks,
  checkOptions,
  configError,
  hasMethods,
  loggerWith,
  text,
  throwIfAny,
} from '@hearsay/runtime/internal'
import {
  Adapter,
  type BroadcastOptions,
  ClusterAdapter,
  type ClusterMessage,
  type ClusterResponse,
  MessageType,
} from 'socket.io-adapter'
import { PacketType } from 'socket.io-parser'
import { decodePacket, type EncodedPacket, encodePacket } from './codec.ts'
import { corkPackets, type Engine } from './cork.ts'
import { type ClusterNode, type Receiver, type ServerAddress, Servers } from './servers.ts'

/** Options of {@link createAdapter}. */
export interface AdapterOptions {
  /** Socket.IO servers of one cluster belong together when they have the same key. Default: `default`. */
  readonly key?: string | undefined
  /** Gets a warning when another server cannot be reached. Default: warnings of the process; `false`: none. */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
}

/** What we read of a namespace of Socket.IO. */
interface Namespace {
  readonly name: string
  readonly server: object
}

/** Its server has these, too. Its types leave out some of them. */
interface SocketIoServer {
  readonly encoder: { encode(packet: object): EncodedPacket }
  /** Older versions set it after the first namespace. */
  readonly opts?: { readonly parser?: unknown; readonly connectionStateRecovery?: unknown }
  /** Once it listens. */
  readonly engine?: Engine
}

/** The longest `key`. */
export const MAX_KEY_BYTES = 200

/** How long Socket.IO waits for other servers when it is told nothing else. */
const DEFAULT_TIMEOUT_MS = 5000

/** The option `adapter` of a Socket.IO server: with it, the server is one with all others of the cluster that have the same `key`. */
export function createAdapter(
  node: ClusterNode,
  options: AdapterOptions = {},
): (namespace: Namespace) => ClusterAdapter {
  demandOptions(node, options)
  const { key = 'default', logger } = options
  const all = new WeakMap<object, Servers>()
  // Socket.IO calls it with `new`.
  return function adapter(namespace) {
    const { server } = namespace
    let servers = all.get(server)
    if (!servers) {
      servers = new Servers(node, key, logger)
      all.set(server, servers)
      if ((server as SocketIoServer).opts?.connectionStateRecovery) warnOfRecovery(logger)
    }
    return new HearsayAdapter(namespace, servers)
  }
}

const checks: Checks<AdapterOptions> = { key: text(1, MAX_KEY_BYTES), logger: loggerWith('warn') }

function demandOptions(node: ClusterNode, options: AdapterOptions): void {
  const problems = new OptionProblems()
  const isNode = hasMethods(node, 'handle', 'watchPublished')
  problems.require(isNode, 'the first argument', 'must be a node: createAdapter(await createNode(…))')
  if (problems.group(options, 'the second argument')) checkOptions(problems, options, checks)
  throwIfAny(problems, configError('createAdapter'))
}

/** Otherwise the option would be ignored without a word. */
function warnOfRecovery(logger: AdapterOptions['logger']): void {
  new ThrottledLogger(nodeClock, loggerOf<'warn'>(logger)).warn(
    'recovery',
    'connectionStateRecovery has no effect with this adapter: a client that reconnects has missed what was sent meanwhile',
    { code: 'HEARSAY_SOCKET_IO_NO_RECOVERY' },
  )
}

/** A message that is answered. */
type Request = ClusterMessage & { readonly data: { readonly requestId: string } }
type ClusterOptions = Extract<ClusterMessage, { readonly type: MessageType.FETCH_SOCKETS }>['data']['opts']
type ClientCount = ClusterResponse & { readonly type: MessageType.BROADCAST_CLIENT_COUNT }
type Answer<Type extends MessageType> = Extract<ClusterResponse, { readonly type: Type }>

/** Another server that waits for our answer. */
interface Waiting {
  readonly from: ServerAddress
  answer(response?: ClusterResponse): void
  /** How many clients have got a broadcast, and how many have acknowledged it. */
  count?: ClientCount
  acknowledged: number
}

/** An event that is encoded already. Its text and binary values go to the clients of all servers as they are. */
class EncodedEvent {
  readonly type = PacketType.EVENT
  /** Socket.IO sets it. */
  nsp = '/'
  readonly parts: EncodedPacket
  #data: unknown[] | undefined

  constructor(parts: EncodedPacket, data?: unknown[]) {
    this.parts = parts
    this.#data = data
  }

  /** Read by listeners of what goes out, and by other encoders. */
  get data(): unknown[] {
    this.#data ??= decodePacket(this.parts).data as unknown[]
    return this.#data
  }
}

class HearsayAdapter extends ClusterAdapter implements Receiver {
  readonly #servers: Servers
  /** By request. */
  readonly #waiting = new Map<string, Waiting>()
  /** How many clients of each other server have acknowledged a broadcast, by request and server. */
  readonly #acknowledged = new Map<string, Map<string, number>>()
  #requestCount = 0

  constructor(namespace: Namespace, servers: Servers) {
    super(namespace)
    this.#servers = servers
    const { encoder } = namespace.server as SocketIoServer
    // Socket.IO's adapter encodes with it what clients get.
    const once: SocketIoServer['encoder'] = {
      encode: (packet) => (packet instanceof EncodedEvent ? packet.parts : encoder.encode(packet)),
    }
    Object.assign(this, { encoder: once })
    servers.add(namespace.name, this)
  }

  override close(): void {
    this.#servers.remove(this.nsp.name, this)
    for (const { answer } of [...this.#waiting.values()]) answer()
  }

  override serverCount(): Promise<number> {
    return Promise.resolve(1 + this.#servers.otherCount)
  }

  // Socket.IO's cluster adapter does the following later at this server, so that what the application does next overtakes it.

  override broadcast(packet: { data: unknown[] }, options: BroadcastOptions): Promise<void> {
    const { data } = packet
    const nsp = this.nsp.name
    const encoded = encodePacket({ type: PacketType.EVENT, nsp, data })
    if (!options.flags?.local) this.#servers.sendPacket({ nsp, options }, encoded)
    this.#broadcastHere(new EncodedEvent(encoded, data), options)
    return Promise.resolve()
  }

  receivePacket(packet: EncodedPacket, options: BroadcastOptions): void {
    const { rooms } = options
    if (rooms.size === 0 || [...rooms].some((room) => this.rooms.has(room)))
      this.#broadcastHere(new EncodedEvent(packet), options)
  }

  /** Throws what listeners of outgoing packets throw. */
  #broadcastHere(event: EncodedEvent, options: BroadcastOptions): void {
    const { engine, opts } = this.nsp.server as SocketIoServer
    if (engine) corkPackets(engine)
    // Clients of a server with a parser of its own get another encoding.
    const packet = opts?.parser ? { type: event.type, data: event.data } : event
    Adapter.prototype.broadcast.call(this, packet, options)
  }

  override addSockets(options: BroadcastOptions, rooms: string[]): Promise<void> {
    if (!options.flags?.local) this.publish({ type: MessageType.SOCKETS_JOIN, data: { opts: plain(options), rooms } })
    return super.addSockets(atOnce(options), rooms)
  }

  override delSockets(options: BroadcastOptions, rooms: string[]): Promise<void> {
    if (!options.flags?.local) this.publish({ type: MessageType.SOCKETS_LEAVE, data: { opts: plain(options), rooms } })
    return super.delSockets(atOnce(options), rooms)
  }

  override disconnectSockets(options: BroadcastOptions, close: boolean): Promise<void> {
    if (!options.flags?.local)
      this.publish({ type: MessageType.DISCONNECT_SOCKETS, data: { opts: plain(options), close } })
    return super.disconnectSockets(atOnce(options), close)
  }

  override async fetchSockets(options: BroadcastOptions): Promise<unknown[]> {
    const { flags } = options
    const local = await super.fetchSockets(atOnce(options))
    if (flags?.local) return local
    const { answers, error } = await this.#ask<MessageType.FETCH_SOCKETS_RESPONSE>(
      { type: MessageType.FETCH_SOCKETS, data: { opts: plain(options), requestId: this.#nextRequest() } },
      flags?.timeout,
    )
    if (error) throw error
    return [...local, ...answers.flatMap(({ data }) => data.sockets)]
  }

  /** Throws here what cannot be encoded: nobody awaits it. */
  override serverSideEmit(packet: unknown[]): Promise<void> {
    const callback = packet.at(-1)
    if (typeof callback !== 'function') {
      this.publish({ type: MessageType.SERVER_SIDE_EMIT, data: { packet } })
      return Promise.resolve()
    }
    const asked = this.#ask<MessageType.SERVER_SIDE_EMIT_RESPONSE>({
      type: MessageType.SERVER_SIDE_EMIT,
      data: { packet: packet.slice(0, -1), requestId: this.#nextRequest() },
    })
    return asked.then(({ answers, error }) =>
      callback(
        error,
        answers.map(({ data }) => data.packet),
      ),
    )
  }

  receive(message: ClusterMessage, from: ServerAddress, context: RequestContext): Promise<unknown> | undefined {
    if (!isRequest(message)) {
      // Acknowledgements of clients come one by one, apart from the answer of their server.
      const response = message as ClusterMessage | ClusterResponse
      if (response.type === MessageType.BROADCAST_ACK) this.#countAcknowledgement(response.data.requestId, from)
      // Without connection state recovery, Socket.IO's offset is an empty string.
      this.onMessage(message, '')
      return undefined
    }
    const { requestId } = message.data
    return new Promise((resolve, reject) => {
      const end = (): void => {
        forget()
        this.#waiting.delete(requestId)
      }
      const answer = (response?: ClusterResponse): void => {
        end()
        resolve(response)
      }
      const forget = whenAborted(context.signal, answer)
      this.#waiting.set(requestId, { from, answer, acknowledged: 0 })
      try {
        this.onMessage(message)
      } catch (error) {
        end()
        reject(error)
      }
    })
  }

  /** Does not wait for slow servers: local clients get a broadcast after it. */
  protected override doPublish(message: ClusterMessage): Promise<string> {
    if (isRequest(message)) this.#askClients(message)
    else this.#servers.send(message)
    return Promise.resolve('')
  }

  protected override async doPublishResponse(_requester: string, response: ClusterResponse): Promise<void> {
    const waiting = this.#waiting.get(response.data.requestId)
    if (!waiting) return
    if (response.type === MessageType.BROADCAST_ACK) {
      waiting.acknowledged++
      this.#servers.sendTo(waiting.from, response)
    } else if (response.type === MessageType.BROADCAST_CLIENT_COUNT) waiting.count = response
    else return waiting.answer(response)
    // The count is the answer, and comes last. If this server dies before, the other one need not wait for our clients.
    if (waiting.count?.data.clientCount === waiting.acknowledged) waiting.answer(waiting.count)
  }

  #nextRequest(): string {
    return `${this.uid}-${++this.#requestCount}`
  }

  /** The answers of all servers that are there. The error is Socket.IO's own. */
  #ask<Type extends MessageType>(
    request: Omit<Request, 'uid' | 'nsp'>,
    timeoutMs = DEFAULT_TIMEOUT_MS,
  ): Promise<{ readonly answers: readonly Answer<Type>[]; readonly error: Error | null }> {
    const asked = this.#servers.ask({ ...request, uid: this.uid, nsp: this.nsp.name }, timeoutMs)
    return Promise.allSettled(asked.map(({ answer }) => answer)).then((outcomes) => {
      const failure = outcomes.find(({ status }) => status === 'rejected') as PromiseRejectedResult | undefined
      const answered = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []))
      const isLate = Object(failure?.reason).code === 'TIMEOUT'
      const counts = `only ${answered.length} responses received out of ${outcomes.length}`
      const text = isLate ? `timeout reached: ${counts}` : `${counts}: ${Object(failure?.reason).message}`
      return {
        answers: answered.filter((answer) => answer !== undefined) as Answer<Type>[],
        error: failure ? new Error(text, { cause: failure.reason }) : null,
      }
    })
  }

  /** Asks for acknowledgements of clients. Socket.IO waits for them until it has a count of each server. */
  #askClients(request: Request): void {
    const { uid, nsp, data } = request
    const { requestId } = data
    const timeoutMs = ('opts' in data && data.opts.flags.timeout) || DEFAULT_TIMEOUT_MS
    const asked = this.#servers.ask(request, timeoutMs)
    const acknowledged = new Map(asked.map(({ server }) => [keyOf(server), 0]))
    this.#acknowledged.set(requestId, acknowledged)
    const settled = asked.map(async ({ server, answer }) => {
      // One that has gone had as many clients as have acknowledged it.
      const count = (await answer) ?? {
        uid,
        nsp,
        type: MessageType.BROADCAST_CLIENT_COUNT,
        data: { requestId, clientCount: acknowledged.get(keyOf(server)) },
      }
      this.onResponse(count as ClientCount)
    })
    // Socket.IO has a timer of its own.
    void Promise.allSettled(settled).then(() => this.#acknowledged.delete(requestId))
  }

  #countAcknowledgement(requestId: string, from: ServerAddress): void {
    const acknowledged = this.#acknowledged.get(requestId)
    const count = acknowledged?.get(keyOf(from))
    if (count !== undefined) acknowledged!.set(keyOf(from), count + 1)
  }
}

/** For Socket.IO's cluster adapter, which does what concerns only this server at once. */
const atOnce = (options: BroadcastOptions): BroadcastOptions => ({
  ...options,
  flags: { ...options.flags, local: true },
})

/** As values that can be sent. */
const plain = ({ rooms, except, flags = {} }: BroadcastOptions): ClusterOptions => ({
  rooms: [...rooms],
  except: [...(except ?? [])],
  flags,
})

const isRequest = (message: ClusterMessage): message is Request =>
  (message.type === MessageType.BROADCAST ||
    message.type === MessageType.FETCH_SOCKETS ||
    message.type === MessageType.SERVER_SIDE_EMIT) &&
  message.data.requestId !== undefined

const keyOf = ({ member, number }: ServerAddress): string => `${number} ${member}`
