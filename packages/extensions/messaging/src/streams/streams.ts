/**
 * The streams of a member. The opener dials a connection, and then claims it with an ordinary request, which starts the
 * handler. A stream is therefore admitted, ordered, traced and checked against its key's owner like a request.
 */
import type { Duplex } from 'node:stream'
import type { Memberlist } from '@hearsay/membership'
import { detached, isThenable, pause, shown, TimeLimit, textProperty, whenAborted } from '@hearsay/runtime/internal'
import type { TransportStream } from '@hearsay/transport'
import { abortedBy, sendError } from '../calls/call-errors.ts'
import type { HandlerContext, RequestHandler, RequestOptions } from '../calls/call-types.ts'
import type { Answering, HandlerFailure } from '../calls/handlers.ts'
import { invalidArgument, MessagingError } from '../errors.ts'
import type { MemberConnection } from '../sessions/host.ts'
import type { MessagingSystem } from '../system.ts'
import type { RingKey } from '../wire/frames.ts'
import {
  isStreamHello,
  newStreamHello,
  type StreamKeys,
  type StreamStatus,
  statusOf,
  streamKeys,
  ticketOf,
} from '../wire/stream-hello.ts'
import { Channel, type ChannelOptions, TICK_MS } from './channel.ts'
import type { StreamContext, StreamHandler, StreamOptions } from './definition.ts'
import { localPair } from './local-pair.ts'
import { MemberStream } from './member-stream.ts'

/** The streams that one member may have opened, and separately those that it may have accepted. @limit */
export const MAX_OPEN_STREAMS = 8192
/** How long a leave waits for open streams. It cannot wait for their end, because a WebSocket has none. */
const LEAVE_WAIT_MS = 5000
const POLL_MS = 10
const DEFAULT_TIMEOUT_MS = 30_000
/** The code with which a claim fails if its connection has closed, or belongs to an earlier process. */
const UNCLAIMABLE = 'HEARSAY_STREAM_GONE'

const requestName = (name: string): string => `hearsay.stream:${name}`

interface Claim {
  readonly ticket: string
  readonly key?: StreamContext['key']
}

/** The key of a stream that a ring opens, and what its owner checks. */
export interface StreamTarget {
  readonly key: StreamContext['key']
  readonly ringKey: RingKey | undefined
}

export interface StreamsHost {
  readonly memberlist: Memberlist
  readonly system: MessagingSystem
  request(to: string, name: string, claim: Claim, options: RequestOptions, key: RingKey | undefined): Promise<unknown>
  serve(name: string, handler: RequestHandler<Claim>): () => void
  handlerFailed(failure: HandlerFailure): void
}

/** A stream whose connection is open. */
interface Entry {
  readonly channel: Channel
  readonly stream: MemberStream
  /** The name of its definition. It is set when the handler has started. */
  name?: string
  /** Releases what the stream has registered elsewhere. */
  release?: (() => void) | undefined
}

export class Streams {
  /** Calls `moved` when this member stops owning a key. Returns a function that ends the watch. Set by rings. */
  watchKey: ((key: RingKey, moved: () => void) => () => void) | undefined
  readonly #host: StreamsHost
  readonly #opened = new Set<Entry>()
  /** By ticket. */
  readonly #accepted = new Map<string, Entry>()
  /** The dials in flight, with their members. */
  readonly #dials = new Map<AbortController, string>()
  /** The `moved` of each handler whose stream is open, or whose promise is pending. */
  readonly #handled = new Set<AbortController>()
  // Invariant: set exactly while there is an entry.
  #stopTicks: (() => void) | undefined
  #isLeaving = false
  #isClosed = false

  constructor(host: StreamsHost) {
    const { memberlist } = host
    const answer = (_: string, hello: Uint8Array): Uint8Array | undefined =>
      isStreamHello(hello) ? newStreamHello(this.#encrypts(), this.#status) : undefined
    this.#host = host
    memberlist.acceptMembers({ answer, opened: (connection) => this.#dialled(connection) }, 'stream')
    memberlist.on('member', ({ type, member: { name } }) => {
      if ((type !== 'fail' && type !== 'leave') || name === memberlist.name) return
      for (const [dial, to] of this.#dials) if (to === name) dial.abort(sendError(name, 'unknown-member', ''))
      for (const { channel } of this.#entries()) if (channel.member === name) channel.cut(goneError(name))
    })
  }

  get count(): number {
    return this.#opened.size + this.#accepted.size
  }

  handle(name: string, handler: StreamHandler): () => void {
    if (typeof handler !== 'function') throw invalidArgument(`the handler must be a function, not ${shown(handler)}`)
    return this.#host.serve(requestName(name), (claim, context) =>
      this.#start(name, handler, claim, context as Answering),
    )
  }

  /** The caller has validated the options. */
  async open(to: string, name: string, options: StreamOptions, target?: StreamTarget): Promise<Duplex> {
    const { signal, timeoutMs = DEFAULT_TIMEOUT_MS, headers } = options
    if (signal?.aborted) throw abortedBy(signal)
    if (this.#isClosed) throw closedError()
    if (this.#opened.size + this.#dials.size >= MAX_OPEN_STREAMS) throw fullError('this member has opened')
    const limit = new TimeLimit(this.#host.system, timeoutMs, signal)
    const [ticket, entry] =
      to === this.#host.memberlist.name ? this.#openLocally(name) : await this.#dial(to, name, limit)
    const { stream } = entry
    try {
      const request = { signal, headers, timeoutMs: limit.atMost(timeoutMs) }
      const claim = target ? { ticket, key: target.key } : { ticket }
      await this.#host.request(to, requestName(name), claim, request, target?.ringKey)
    } catch (error) {
      stream.destroy()
      const isUnclaimable = textProperty(Object(error).cause, 'code') === UNCLAIMABLE
      throw isUnclaimable ? sendError(to, 'unreachable', 'the connection of the stream was closed') : error
    }
    entry.name = name
    if (signal?.aborted) stream.destroy(abortedBy(signal))
    if (stream.errored) throw stream.errored
    if (signal && entry.channel.isOpen) entry.release = whenAborted(signal, () => stream.destroy(abortedBy(signal)))
    return stream
  }

  /** Cuts the streams of a member's earlier process, whose host may have vanished without closing them. */
  replaced(member: string): void {
    for (const { channel, name } of this.#entries())
      if (channel.member === member && name !== undefined) channel.cut(goneError(member))
  }

  /** Refuses further streams, and tells the handlers. Returns whether there is anything to {@link drain}. */
  beginLeave(): boolean {
    this.#isLeaving = true
    for (const moved of this.#handled) detached(() => moved.abort())
    return this.#isBusy
  }

  /** Lets the open streams finish, and cuts those that do not. */
  async drain(limit: TimeLimit): Promise<void> {
    await limit.part(LEAVE_WAIT_MS).run(async (signal) => {
      while (this.#isBusy && !signal.aborted && !this.#isClosed) await pause(this.#host.system, POLL_MS, signal)
    })
    const error = new MessagingError(
      'CLOSED',
      `${this.#host.memberlist.name} is leaving, and cannot wait for the stream`,
    )
    for (const { stream, channel } of this.#entries()) if (channel.isOpen) stream.destroy(error)
  }

  close(): void {
    this.#isClosed = true
    for (const dial of this.#dials.keys()) dial.abort(closedError())
    for (const { channel } of this.#entries()) channel.cut(closedError())
  }

  get #isBusy(): boolean {
    return this.count + this.#handled.size > 0
  }

  get #status(): StreamStatus {
    if (this.#isLeaving || this.#isClosed) return 'leaving'
    return this.#accepted.size < MAX_OPEN_STREAMS ? 'open' : 'full'
  }

  readonly #encrypts = (): boolean => {
    const { keyring, verifyOutgoing } = this.#host.memberlist.encryption
    return keyring.size > 0 && verifyOutgoing !== false
  }

  #entries(): Entry[] {
    return [...this.#opened, ...this.#accepted.values()]
  }

  #openLocally(name: string): [string, Entry] {
    const { memberlist, system } = this.#host
    const hello = newStreamHello(false, this.#status)
    assertAccepted(memberlist.name, hello)
    const [near, far] = localPair(system)
    this.#accept(ticketOf(hello), memberlist.name, far, undefined)
    return [ticketOf(hello), this.#addOpened(name, memberlist.name, near, undefined)]
  }

  async #dial(to: string, name: string, limit: TimeLimit): Promise<[string, Entry]> {
    const { memberlist, system } = this.#host
    const dial = new AbortController()
    const timeoutMs = limit.atMost(Number.POSITIVE_INFINITY)
    const timedOut = (): void =>
      dial.abort(new MessagingError('TIMEOUT', `cannot connect to ${to} within ${Math.round(timeoutMs)} ms`))
    const disarm = Number.isFinite(timeoutMs) ? system.arm(timeoutMs, timedOut) : undefined
    const unwatch = whenAborted(limit.signal, () => dial.abort(abortedBy(limit.signal)))
    this.#dials.set(dial, to)
    let connection: MemberConnection | undefined
    try {
      connection = await memberlist.dialMember(to, newStreamHello(this.#encrypts()), {
        signal: dial.signal,
        field: 'stream',
      })
      dial.signal.throwIfAborted()
      if (!connection || !isStreamHello(connection.hello)) throw unsupportedError(to)
      assertAccepted(to, connection.hello)
    } catch (error) {
      connection?.stream.destroy()
      throw dial.signal.aborted ? dial.signal.reason : dialError(to, error)
    } finally {
      this.#dials.delete(dial)
      disarm?.()
      unwatch()
    }
    const { hello, ownHello, stream } = connection
    return [ticketOf(hello), this.#addOpened(name, to, stream, streamKeys(ownHello, hello, true))]
  }

  /** Keeps an inbound connection until its opener claims it. */
  #dialled({ member, hello, ownHello, stream }: MemberConnection): void {
    if (statusOf(ownHello) === 'open')
      return this.#accept(ticketOf(ownHello), member, stream, streamKeys(ownHello, hello, false))
    stream.receive({ onData: () => stream.destroy(), onEnd: () => {}, onClose: () => {} })
    stream.end()
  }

  #addOpened(name: string, member: string, connection: TransportStream, keys: StreamKeys | undefined): Entry {
    const entry = this.#create({ member, connection, keys, isOpener: true }, () => this.#opened.delete(entry), name)
    this.#opened.add(entry)
    return entry
  }

  #accept(ticket: string, member: string, connection: TransportStream, keys: StreamKeys | undefined): void {
    const entry = this.#create({ member, connection, keys, isOpener: false }, () => this.#accepted.delete(ticket), '')
    this.#accepted.set(ticket, entry)
  }

  #create(end: Omit<ChannelOptions, 'encrypts' | 'onClosed'>, remove: () => void, name: string): Entry {
    const { memberlist, system } = this.#host
    const onClosed = (): void => {
      remove()
      entry.release?.()
      if (this.count > 0) return
      this.#stopTicks?.()
      this.#stopTicks = undefined
    }
    const encrypts = end.member === memberlist.name ? () => false : this.#encrypts
    const channel = new Channel({ ...end, encrypts, onClosed })
    const entry: Entry = { channel, stream: new MemberStream(channel, system, () => entry.name ?? name) }
    this.#stopTicks ??= detached(() => system.arm(TICK_MS, this.#tick))
    return entry
  }

  readonly #tick = (): void => {
    this.#stopTicks = this.#host.system.arm(TICK_MS, this.#tick)
    for (const { channel } of this.#entries()) channel.tick()
  }

  /** Handles the request that claims a connection. If the handler throws, so does the opener's call. */
  #start(name: string, handler: StreamHandler, claim: Claim, context: Answering & HandlerContext): void {
    const { from, headers, ringTarget } = context
    const entry = this.#accepted.get(claim?.ticket)
    if (!entry?.channel.isOpen || entry.channel.member !== from || entry.name !== undefined)
      throw Object.assign(new Error('the connection of the stream is closed'), { code: UNCLAIMABLE })
    const { stream } = entry
    const [moved, cut] = [new AbortController(), new AbortController()]
    entry.name = name
    stream.onCut = (error) => cut.abort(error)
    const abortMoved = (): void => detached(() => moved.abort())
    const unwatch = ringTarget && 'token' in ringTarget ? this.watchKey?.(ringTarget, abortMoved) : undefined
    // A later turn, so that the handler's listener is called.
    if (this.#isLeaving) this.#host.system.afterIo(abortMoved)
    let uses = 1
    const release = (): void => {
      if (--uses === 0 && this.#handled.delete(moved)) unwatch?.()
    }
    entry.release = release
    this.#handled.add(moved)
    const result = handler(stream, { from, headers, key: claim.key, moved: moved.signal, signal: cut.signal })
    if (!isThenable(result)) return stream.handlerFinished(false)
    uses++
    const failed = (error: unknown): void => {
      // An error with a code is meant for the opener, which may not read it once its upload has arrived.
      const mayGoUnseen =
        stream.hasPeerEnded && (!cut.signal.aborted || (stream.errored === error && !(error instanceof MessagingError)))
      if (textProperty(error, 'code') === undefined || mayGoUnseen)
        this.#host.handlerFailed({ name: requestName(name), from, error })
      stream.destroy(error instanceof Error ? error : new Error(`the handler threw ${shown(error)}`))
    }
    void Promise.resolve(result)
      .then(() => stream.handlerFinished(true), failed)
      .finally(release)
  }
}

function assertAccepted(member: string, hello: Uint8Array): void {
  const status = statusOf(hello)
  if (status === 'full') throw fullError(`${member} has accepted`)
  if (status === 'leaving')
    throw new MessagingError(
      'UNKNOWN_MEMBER',
      `${member} is leaving, and accepts no stream. Open it to another member.`,
    )
}

function dialError(member: string, error: unknown): unknown {
  if (error instanceof MessagingError) return error
  const { code, message } = Object(error) as NodeJS.ErrnoException
  if (code === 'CLOSED') return closedError()
  if (code === 'CONNECT_FAILED') return sendError(member, 'unreachable', message)
  return code === 'UNKNOWN_MEMBER' ? sendError(member, 'unknown-member', '') : error
}

const closedError = (): MessagingError => new MessagingError('CLOSED', 'this member is closed')

const goneError = (member: string): MessagingError =>
  new MessagingError('MEMBER_GONE', `the stream with ${member} was cut: the member died, left or restarted`)

const fullError = (subject: string): MessagingError =>
  new MessagingError(
    'TOO_MANY_STREAMS',
    `${subject} ${MAX_OPEN_STREAMS} streams that are still open (MAX_OPEN_STREAMS). End or destroy each stream on both sides.`,
  )

const unsupportedError = (member: string): MessagingError =>
  new MessagingError(
    'NOT_SUPPORTED',
    `${member} does not support streams: it is a Go program, or has no Messaging. Open the stream to a member that has one.`,
  )
