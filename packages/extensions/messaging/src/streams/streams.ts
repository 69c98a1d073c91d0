/**
 * The streams of a member. The opener dials a connection, and then claims it with an ordinary request, which starts the
 * handler. A stream is therefore admitted, ordered, traced and checked against its key's owner like a request.
 */
import type { Duplex } from 'node:stream'
import type { Memberlist, MemberProblem } from '@hearsay/membership'
import { detached, pause, shown, TimeLimit, textProperty, whenAborted } from '@hearsay/runtime/internal'
import type { TransportStream } from '@hearsay/transport'
import { abortedBy, sendError } from '../calls/call-errors.ts'
import type { HandlerContext, RequestHandler, RequestOptions } from '../calls/call-types.ts'
import type { Answering, RunningCalls } from '../calls/handlers.ts'
import { hungStreamProblem, refusedStreamsProblem } from '../calls/reports.ts'
import { invalidArgument, MessagingError } from '../errors.ts'
import type { MemberConnection } from '../sessions/host.ts'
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
import { AcceptedStream } from './accepted-stream.ts'
import { Channel, type ChannelOptions, TICK_MS } from './channel.ts'
import type { StreamContext, StreamHandler, StreamOptions } from './definition.ts'
import { HandlerRun, type HandlerRunHost } from './handler-run.ts'
import { localPair } from './local-pair.ts'
import type { Discard, MemberStream } from './member-stream.ts'
import { OpenedStream } from './opened-stream.ts'
import { WindowBudget } from './windows.ts'

/** The streams that one member may have opened, and separately those that it may have accepted. @limit */
export const MAX_OPEN_STREAMS = 8192
/** How long a leave waits for streams whose handler is not running. It cannot wait for their end, because a WebSocket has none. */
const LEAVE_WAIT_MS = 5000
const POLL_MS = 10
const DEFAULT_TIMEOUT_MS = 30_000
/** The pauses before a member that has hung up is dialled again. Each is twice the previous one. */
const FIRST_REDIAL_MS = 50
const MAX_REDIAL_MS = 2000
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

export interface StreamsHost extends HandlerRunHost {
  readonly memberlist: Memberlist
  request(to: string, name: string, claim: Claim, options: RequestOptions, key: RingKey | undefined): Promise<unknown>
  serve(name: string, handler: RequestHandler<Claim>): () => void
  discarded(name: string, member: string, discard: Discard): void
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
  readonly #runs = new Set<HandlerRun>()
  /** The runs whose connection has closed. They count as accepted streams. */
  readonly #disconnected = new Set<HandlerRun>()
  readonly #budget = new WindowBudget()
  // Invariant: set exactly while there is an entry.
  #stopTicks: (() => void) | undefined
  #isLeaving = false
  #isClosed = false

  constructor(host: StreamsHost) {
    const { memberlist } = host
    const answer = (_: string, hello: Uint8Array): Uint8Array | undefined =>
      isStreamHello(hello) ? this.#answerHello(this.#encrypts()) : undefined
    this.#host = host
    memberlist.acceptMembers({ answer, opened: (connection) => this.#dialled(connection) }, 'stream')
    memberlist.on('member', ({ type, member: { name } }) => {
      if ((type !== 'fail' && type !== 'leave') || name === memberlist.name) return
      for (const [dial, to] of this.#dials) if (to === name) dial.abort(sendError(name, 'unknown-member', ''))
      for (const { channel } of this.#entries()) if (channel.member === name) channel.cut(goneError(name))
    })
  }

  get count(): number {
    return this.#opened.size + this.#accepted.size + this.#disconnected.size
  }

  problems(): MemberProblem[] {
    const hung = this.#disconnected.values().filter(({ isHung }) => isHung)
    return [...namesOf(hung).map(hungStreamProblem), ...this.#overloads()]
  }

  handle(name: string, handler: StreamHandler): () => void {
    if (typeof handler !== 'function') throw invalidArgument(`the handler must be a function, not ${shown(handler)}`)
    const calls = { name: requestName(name), count: 0 }
    return this.#host.serve(calls.name, (claim, context) =>
      this.#start(name, calls, handler, claim, context as Answering),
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
    for (const run of this.#runs) run.move()
    return this.count > 0
  }

  /**
   * Gives the open streams time to finish, and cuts those that do not. If a handler with a promise is not done by then,
   * it may need any stream. This then resolves with the rest of the work, to run once the leave has awaited handlers.
   */
  async drain(limit: TimeLimit): Promise<(() => Promise<void>) | undefined> {
    const wait = (isBusy: () => boolean): Promise<void> =>
      limit.part(LEAVE_WAIT_MS).run(async (signal) => {
        while (isBusy() && !signal.aborted && !this.#isClosed) await pause(this.#host.system, POLL_MS, signal)
      })
    const running = [...this.#runs].filter(({ isPending }) => isPending)
    await wait(() => this.count > 0)
    running.push(...this.#runs.values().filter(({ isPending }) => isPending))
    if (!running.some((run) => this.#runs.has(run))) return void this.#abandon()
    return async () => {
      // The reply of a handler that has just finished is still on its way.
      await wait(() => running.some((run) => !run.isPending && this.#runs.has(run)))
      this.#abandon()
    }
  }

  #abandon(): void {
    const message = `${this.#host.memberlist.name} is leaving, and cannot wait for the stream`
    const open = this.#entries().filter(({ channel }) => channel.isOpen)
    const unread = this.#disconnected.values().filter(({ stream }) => stream.hasUnread)
    for (const { stream } of [...open, ...unread]) stream.abandon(new MessagingError('CLOSED', message))
  }

  close(): void {
    this.#isClosed = true
    for (const dial of this.#dials.keys()) dial.abort(closedError())
    for (const { channel } of this.#entries()) channel.cut(closedError())
    for (const run of this.#runs) run.release()
  }

  get #status(): StreamStatus {
    if (this.#isLeaving || this.#isClosed) return 'leaving'
    return this.#accepted.size + this.#disconnected.size < MAX_OPEN_STREAMS ? 'open' : 'full'
  }

  #overloads(): MemberProblem[] {
    return this.#status === 'full' ? namesOf(this.#disconnected.values()).map(refusedStreamsProblem) : []
  }

  #answerHello(isEncrypted: boolean): Uint8Array {
    for (const problem of this.#overloads()) this.#host.warn(problem)
    return newStreamHello(isEncrypted, this.#status)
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
    const hello = this.#answerHello(false)
    assertAccepted(memberlist.name, hello)
    const [near, far] = localPair(system)
    this.#accept(ticketOf(hello), memberlist.name, far, undefined)
    return [ticketOf(hello), this.#addOpened(name, memberlist.name, near, undefined)]
  }

  async #dial(to: string, name: string, limit: TimeLimit): Promise<[string, Entry]> {
    const { system } = this.#host
    const dial = new AbortController()
    const timeoutMs = limit.atMost(Number.POSITIVE_INFINITY)
    let hangUp = ''
    const timedOut = (): void =>
      dial.abort(new MessagingError('TIMEOUT', `cannot connect to ${to} within ${Math.round(timeoutMs)} ms${hangUp}`))
    const disarm = Number.isFinite(timeoutMs) ? system.arm(timeoutMs, timedOut) : undefined
    const unwatch = whenAborted(limit.signal, () => dial.abort(abortedBy(limit.signal)))
    this.#dials.set(dial, to)
    let connection: MemberConnection | undefined
    try {
      connection = await this.#connect(to, dial.signal, (reason) => (hangUp = `: ${reason}`))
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

  /** Dials until `signal` aborts if the member hangs up, as it does while it is overloaded. No handler has run by then. */
  async #connect(
    to: string,
    signal: AbortSignal,
    onHangUp: (reason: string) => void,
  ): Promise<MemberConnection | undefined> {
    const { memberlist, system } = this.#host
    for (let pauseMs = FIRST_REDIAL_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_REDIAL_MS)) {
      try {
        return await memberlist.dialMember(to, newStreamHello(this.#encrypts()), { signal, field: 'stream' })
      } catch (error) {
        if (!Object(error).isHangUp) throw error
        onHangUp((error as Error).message)
      }
      await pause(system, pauseMs, signal)
    }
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
      if (this.#opened.size + this.#accepted.size > 0) return
      this.#stopTicks?.()
      this.#stopTicks = undefined
    }
    const encrypts = end.member === memberlist.name ? () => false : this.#encrypts
    const channel = new Channel({ ...end, encrypts, onClosed })
    const options = { channel, system, budget: this.#budget, name: (): string => entry.name ?? name }
    const entry: Entry = { channel, stream: end.isOpener ? new OpenedStream(options) : new AcceptedStream(options) }
    entry.stream.onDiscard = (discard) => this.#host.discarded(options.name(), end.member, discard)
    this.#stopTicks ??= detached(() => system.arm(TICK_MS, this.#tick))
    return entry
  }

  readonly #tick = (): void => {
    this.#stopTicks = this.#host.system.arm(TICK_MS, this.#tick)
    for (const { channel } of this.#entries()) channel.tick()
  }

  /** Handles the request that claims a connection. If the handler throws, so does the opener's call. */
  #start(
    name: string,
    calls: RunningCalls,
    handler: StreamHandler,
    claim: Claim,
    context: Answering & HandlerContext,
  ): void {
    const { from, headers, ringTarget } = context
    const entry = this.#accepted.get(claim?.ticket)
    if (!entry?.channel.isOpen || entry.channel.member !== from || entry.name !== undefined)
      throw Object.assign(new Error('the connection of the stream is closed'), { code: UNCLAIMABLE })
    const watch = (moved: () => void): (() => void) | undefined => {
      // A later turn, so that the handler's listener is called.
      if (this.#isLeaving) this.#host.system.afterIo(moved)
      return ringTarget && 'token' in ringTarget ? this.watchKey?.(ringTarget, moved) : undefined
    }
    const stream = entry.stream as AcceptedStream
    const options = { calls, handler, stream, context: { from, headers, key: claim.key }, watch }
    const run = new HandlerRun(this.#host, options, () => {
      this.#runs.delete(run)
      this.#disconnected.delete(run)
    })
    this.#runs.add(run)
    entry.name = name
    entry.release = () => {
      this.#disconnected.add(run)
      run.disconnected()
    }
    run.start()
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

const namesOf = (runs: IteratorObject<HandlerRun>): string[] => [...new Set(runs.map(({ name }) => name))]

const closedError = (): MessagingError => new MessagingError('CLOSED', 'this member is closed')

const goneError = (member: string): MessagingError =>
  new MessagingError('MEMBER_GONE', `the stream with ${member} was cut: the member died, left or restarted`)

const fullError = (subject: string): MessagingError =>
  new MessagingError(
    'TOO_MANY_STREAMS',
    `${subject} ${MAX_OPEN_STREAMS} streams that are still open or being handled (MAX_OPEN_STREAMS). End or destroy each stream on both sides, and make handlers finish when their signal aborts.`,
  )

const unsupportedError = (member: string): MessagingError =>
  new MessagingError(
    'NOT_SUPPORTED',
    `${member} does not support streams: it is a Go program, or has no Messaging. Open the stream to a member that has one.`,
  )
