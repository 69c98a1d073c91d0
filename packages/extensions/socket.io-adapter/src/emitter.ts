/** Sends events to the clients of Socket.IO servers from a process that is not one of them. */

import type { ComposedMember } from '@hearsay/runtime'
import { ThrottledLogger } from '@hearsay/runtime'
import { loggerOf, loggerOfNode, nodeClock } from '@hearsay/runtime/internal'
import { type BroadcastOptions, MessageType } from 'socket.io-adapter'
import { plainOptions } from './answers.ts'
import { type ClusterNode, clusterNodeOf } from './cluster-node.ts'
import { linkOf } from './link.ts'
import { assertEmitterArguments, DEFAULT_KEY, type EmitterOptions } from './options.ts'
import { Outbox } from './outbox.ts'
import { Payload } from './payload.ts'

/** Any event with any arguments. */
type AnyEvents = Record<string, (...args: unknown[]) => void>

type EventName<Events> = keyof Events & string
type ArgumentsOf<Listener> = Listener extends (...args: infer Arguments) => unknown ? Arguments : never

/** One room or several. */
export type Rooms = string | readonly string[]

/** Names that Socket.IO's clients or servers emit themselves. */
const RESERVED_EVENTS: ReadonlySet<unknown> = new Set([
  'connect',
  'connect_error',
  'disconnect',
  'disconnecting',
  'newListener',
  'removeListener',
])

/** The placeholder server number of an emitter, which receives no responses. */
const NO_NUMBER = 0

/** A selection of clients in one namespace. Each method that narrows it returns a new one. */
export class BroadcastOperator<Events extends object = AnyEvents> {
  /** The name of the namespace. */
  readonly nsp: string
  readonly #outbox: Outbox
  readonly #options: BroadcastOptions

  /** Not for applications: use the methods of an {@link Emitter}. */
  constructor(outbox: unknown, nsp: string, options: BroadcastOptions) {
    this.#outbox = outbox as Outbox
    this.nsp = nsp
    this.#options = options
  }

  /** Selects the clients in these rooms, in addition to any rooms already selected. */
  to(rooms: Rooms): BroadcastOperator<Events> {
    return this.#with({ rooms: new Set([...this.#options.rooms, ...listOf(rooms)]) })
  }

  /** Alias of {@link to}. */
  in(rooms: Rooms): BroadcastOperator<Events> {
    return this.to(rooms)
  }

  /** Excludes the clients in these rooms. */
  except(rooms: Rooms): BroadcastOperator<Events> {
    return this.#with({ except: new Set([...(this.#options.except ?? []), ...listOf(rooms)]) })
  }

  /** Whether the event is compressed for clients that support it. */
  compress(compress: boolean): BroadcastOperator<Events> {
    return this.#with({ flags: { ...this.#options.flags, compress } })
  }

  /** The event is dropped for a client that is not ready to receive it. */
  get volatile(): BroadcastOperator<Events> {
    return this.#with({ flags: { ...this.#options.flags, volatile: true } })
  }

  /**
   * Sends an event to the selected clients. Throws for a reserved name, a callback, or a value that cannot be encoded.
   */
  emit<Name extends EventName<Events>>(name: Name, ...args: ArgumentsOf<Events[Name]>): true {
    if (RESERVED_EVENTS.has(name)) throw invalidArgument(`"${name}" is a reserved event name. Choose another one.`)
    assertNoCallback(args)
    this.#outbox.broadcast({ nsp: this.nsp, options: this.#options }, Payload.of(this.nsp, [name, ...args]))
    return true
  }

  /** Makes the selected clients join rooms. */
  socketsJoin(rooms: Rooms): void {
    this.#command(MessageType.SOCKETS_JOIN, { rooms: listOf(rooms) })
  }

  /** Makes the selected clients leave rooms. */
  socketsLeave(rooms: Rooms): void {
    this.#command(MessageType.SOCKETS_LEAVE, { rooms: listOf(rooms) })
  }

  /** Disconnects the selected clients from the namespace. With `close`, their connections are closed as well. */
  disconnectSockets(close = false): void {
    this.#command(MessageType.DISCONNECT_SOCKETS, { close })
  }

  #with(change: Partial<BroadcastOptions>): BroadcastOperator<Events> {
    return new BroadcastOperator(this.#outbox, this.nsp, { ...this.#options, ...change })
  }

  #command(type: MessageType, data: object): void {
    send(this.#outbox, this.nsp, type, { opts: plainOptions(this.#options), ...data })
  }
}

/**
 * One outbox for each node and key, so that the events of all emitters stay in order, and a discarded emitter leaks no
 * resources.
 */
const outboxes = new WeakMap<object, Outbox>()

/**
 * Sends events to the clients of all servers, with the methods of `@socket.io/redis-emitter`. It needs no Socket.IO
 * server and does not count as one. It can be used at once: events wait until the servers are known.
 */
export class Emitter<Events extends object = AnyEvents> extends BroadcastOperator<Events> {
  readonly #node: ClusterNode
  readonly #options: EmitterOptions
  readonly #outbox: Outbox

  constructor(member: ClusterNode | ComposedMember, options: EmitterOptions = {}, nsp = '/') {
    const node = clusterNodeOf(member, 'new Emitter')
    assertEmitterArguments(node, options)
    const outbox = outboxOf(node, options)
    super(outbox, nsp.startsWith('/') ? nsp : `/${nsp}`, { rooms: new Set(), except: new Set(), flags: {} })
    this.#node = node
    this.#options = options
    this.#outbox = outbox
  }

  /** Returns an emitter for another namespace. */
  of(nsp: string): Emitter<Events> {
    return new Emitter(this.#node, this.#options, nsp)
  }

  /** Sends an event to the servers themselves, which listen with `io.on(name, …)`. */
  serverSideEmit(name: string, ...args: unknown[]): void {
    assertNoCallback(args)
    send(this.#outbox, this.nsp, MessageType.SERVER_SIDE_EMIT, { packet: [name, ...args] })
  }

  /**
   * Resolves when the servers have received everything emitted so far. Await it before `node.leave()`. Failures are
   * logged as warnings.
   */
  flush(): Promise<void> {
    return this.#outbox.drain()
  }
}

function outboxOf(node: ClusterNode, { key = DEFAULT_KEY, logger }: EmitterOptions): Outbox {
  const link = linkOf(node, key)
  const known = outboxes.get(link)
  if (known) return known
  const outbox = new Outbox(
    link.node,
    link.directory,
    new ThrottledLogger(nodeClock, loggerOf<'warn'>(logger ?? loggerOfNode(node))),
  )
  outboxes.set(link, outbox)
  link.directory.watch(() => outbox.refresh())
  void outbox.introduce().then(() => outbox.release())
  return outbox
}

const send = (outbox: Outbox, nsp: string, type: MessageType, data: object): void =>
  outbox.send([NO_NUMBER, { uid: outbox.id, nsp, type, data }])

const listOf = (rooms: Rooms): readonly string[] => (Array.isArray(rooms) ? rooms : [rooms as string])

function assertNoCallback(args: readonly unknown[]): void {
  if (typeof args.at(-1) === 'function')
    throw invalidArgument('Acknowledgements are not supported by an emitter. Emit from a Socket.IO server instead.')
}

const invalidArgument = (message: string): Error => Object.assign(new TypeError(message), { code: 'INVALID_ARGUMENT' })
