/**
 * The messages and requests of a node. They go over one connection for each member, which stays open. Members that know only memberlist's
 * protocol get bytes on a stream for each message.
 */
import { type Member, type Memberlist, MemberlistError, type MemberlistErrorCode } from '@hearsay/membership'
import { droppableFailure, droppableIf, nodeClock, type ProblemLogger, shown, ThrottledLogger } from '@hearsay/runtime'
import { abortSignal, assertOptions, type Checks, flag, must } from '@hearsay/runtime/internal'
import { decodeBody, encodeBody, isBytes } from './bodies.ts'
import { MessagingError, type MessagingErrorCode } from './errors.ts'
import { Format } from './frames.ts'
import type { Abortable, BroadcastResult, NodeMessage, RequestHandler, RequestOptions } from './member-calls.ts'
import { Messaging } from './messaging.ts'
import type { Call } from './options.ts'
import type { ReceivedMessages } from './received-messages.ts'
import type { Body, RequestHandler as EncodedHandler, HandlerFailure } from './requests.ts'
import type { MessagingSystem } from './system.ts'

/** Members that are sent a message for all at the same time. The others follow, so that not all connections are opened at once. */
const MAX_RECEIVERS_AT_ONCE = 64

/** Names that were members once. Further ones count as such. */
const MAX_NAMES = 65_536

interface SendOptions extends Abortable {
  readonly reliable?: boolean
}

const sendChecks: Checks<SendOptions> = { signal: abortSignal, reliable: flag }
const notifyChecks: Checks<Abortable> = { signal: abortSignal }
const broadcastChecks: Checks<Abortable & { readonly to?: 'all' }> = {
  signal: abortSignal,
  to: must("'all', or left out for gossip", (value) => value === 'all'),
}
const requestChecks: Checks<RequestOptions> = {
  signal: abortSignal,
  timeoutMs: must('a number of milliseconds', (value) => typeof value === 'number' && value >= 0),
}

/** What a node was told to send, and its form on the wire. */
interface Outgoing {
  readonly body: unknown
  readonly encoded: Body
}

interface MessagesOptions {
  /** Why members would take some bytes for something else. */
  readonly payloadError: (payload: Uint8Array) => Error | undefined
  /** What the store of another member says. Lent for the call. */
  readonly onStore: (bytes: Uint8Array, member: string) => void
  readonly logger: ProblemLogger | undefined
  readonly system: MessagingSystem | undefined
}

export class Messages {
  readonly messaging: Messaging
  readonly #memberlist: Memberlist
  readonly #payloadError: (payload: Uint8Array) => Error | undefined
  readonly #log: ThrottledLogger
  /** Members since the start, living or not. */
  readonly #names = new Set<string>()

  constructor(memberlist: Memberlist, { payloadError, onStore, logger, system }: MessagesOptions) {
    this.#memberlist = memberlist
    this.#payloadError = payloadError
    this.#log = new ThrottledLogger(system ?? nodeClock, logger)
    this.messaging = new Messaging(memberlist, {
      onMessages: (messages) => {
        const { count, sizeBytes } = messages
        memberlist.deliver(count, sizeBytes, () => this.#next(messages))
      },
      onStore,
      system,
      onHandlerFailed: (failure) => this.#handlerFailed(failure),
    })
    memberlist.on('member', ({ type, member: { name } }) => {
      if (type === 'join' && this.#names.size < MAX_NAMES) this.#names.add(name)
    })
  }

  send(to: string, body: unknown, options?: SendOptions): Promise<void> {
    if (options?.reliable === false)
      return this.#call(to, options, sendChecks, () => {
        this.#outgoing(body)
        return this.#memberlist.send(to, bytesOnly(to, body), options)
      })
    try {
      demandCall(to, options, sendChecks)
      return this.#send(to, this.#outgoing(body), options?.signal)
    } catch (mistake) {
      return Promise.reject(mistake)
    }
  }

  /** Sends to each live member. */
  async sendToAll(body: unknown, options: Abortable = {}): Promise<BroadcastResult> {
    demandOptions(options, broadcastChecks)
    if (this.messaging.isClosed) throw new MessagingError('CLOSED', 'this member was closed')
    const outgoing = this.#outgoing(body)
    const others = this.#memberlist.members().filter(({ isSelf, status }) => !isSelf && isLive(status))
    const waiting = others.map(({ name }) => name)
    const result: { readonly reached: string[]; readonly missed: string[] } = { reached: [], missed: [] }
    const sendOneByOne = async (): Promise<void> => {
      for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
        const sent = this.#send(name, outgoing, options.signal)
        const isReached = await sent.then(
          () => true,
          () => false,
        )
        result[isReached ? 'reached' : 'missed'].push(name)
      }
    }
    await Promise.all(Array.from({ length: MAX_RECEIVERS_AT_ONCE }, sendOneByOne))
    return result
  }

  request<Answer>(to: string, name: string, body: unknown, options?: RequestOptions): Promise<Answer> {
    return this.#call(to, options, requestChecks, async () => {
      const answer = await this.messaging.request(to, name, encodeBody(body), options)
      try {
        return decodeBody(answer) as Answer
      } catch (cause) {
        throw new MessagingError('ANSWER_INVALID', `the answer of ${to} cannot be read`, { cause })
      }
    })
  }

  notify(to: string, name: string, body: unknown, options?: Abortable): Promise<void> {
    return this.#call(to, options, notifyChecks, () =>
      this.messaging.notify(to, name, encodeBody(body), options?.signal),
    )
  }

  handle<Asked>(name: string, handler: RequestHandler<Asked>): () => void {
    const answer: EncodedHandler = async (body, context) => {
      const asked = decodeBody(body) as Asked
      // Messages that came before it are on their way to the listeners.
      const answered = new Promise((resolve, reject) =>
        this.#memberlist.inTurn(() => {
          try {
            resolve(handler(asked, context))
          } catch (error) {
            reject(error)
          }
        }),
      )
      return encodeBody(await answered, 'answer')
    }
    return this.messaging.handle(name, typeof handler === 'function' ? answer : handler)
  }

  /** Where nobody awaits the call, what another member does must not end this process. A mistake of the caller does. */
  #call<T, Options extends object>(
    to: string,
    options: Options | undefined,
    checks: Checks<Options>,
    run: () => Promise<T>,
  ): Promise<T> {
    return droppableIf(
      (error) => this.#isOfOthers(error, to),
      () => {
        demandCall(to, options, checks)
        return run()
      },
    )
  }

  #isOfOthers(error: unknown, to: string): boolean {
    const { code } = error as { readonly code?: string }
    if (code === 'UNKNOWN_MEMBER') return this.#names.has(to) || this.#names.size >= MAX_NAMES
    return !mistakes.has(code)
  }

  #handlerFailed({ name, from, error }: HandlerFailure): void {
    this.#log.warn(name, 'a request of a member failed here', {
      request: name,
      from,
      error: error instanceof Error ? (error.stack ?? error.message) : String(error),
      code: 'HEARSAY_HANDLER_FAILED',
    })
  }

  #send(to: string, { body, encoded }: Outgoing, signal: AbortSignal | undefined): Promise<void> {
    const joined = signal ? undefined : this.messaging.join(to, encoded)
    if (joined) return joined
    if (to === this.#memberlist.name && !this.messaging.isClosed) {
      const message = new ReceivedMessage(new Uint8Array(encoded.bytes), encoded.format, to, this.#memberlist.address)
      this.#memberlist.deliver(1, encoded.bytes.length, () => message)
      return Promise.resolve()
    }
    // It is needed again if the member knows only memberlist's protocol, and belongs to the caller after this turn.
    const isConnected = this.messaging.isConnected(to)
    const again = isConnected ? undefined : isBytes(body) ? new Uint8Array(body) : body
    const sending = new Sending(to, again, signal, this.#notTaken)
    this.messaging.post(to, encoded, sending, signal)
    return sending.promise
  }

  readonly #notTaken: NotTaken = (sending, error) => {
    const { to, body, signal, promise } = sending
    const fail = (failure: Error): void =>
      sending.resolve(droppableFailure(failure, this.#isOfOthers(failure, to), promise))
    if (error.code === 'NOT_SUPPORTED') this.#sendOnStream(to, body, signal).then(() => sending.resolve(), fail)
    else fail(new MemberlistError(sendCodes[error.code] ?? 'SEND_FAILED', error.message, { cause: error }))
  }

  #next(messages: ReceivedMessages): NodeMessage | undefined {
    const bytes = messages.next()!
    try {
      return new ReceivedMessage(bytes, messages.format, messages.member, messages.from)
    } catch {
      this.messaging.refuse('message-unreadable')
      return undefined
    }
  }

  /** To members that know only memberlist's protocol. */
  async #sendOnStream(to: string, body: unknown, signal: AbortSignal | undefined): Promise<void> {
    await this.#memberlist.send(to, bytesOnly(to, body), signal ? { signal } : {})
  }

  #outgoing(body: unknown): Outgoing {
    if (isBytes(body)) {
      const problem =
        body.length === 0 ? new MemberlistError('EMPTY', 'an empty message is not delivered') : this.#payloadError(body)
      if (problem) throw problem
    }
    return { body, encoded: encodeBody(body) }
  }
}

/** A message that came over a connection. */
class ReceivedMessage implements NodeMessage {
  readonly data: unknown
  readonly from: string
  readonly member: string
  readonly channel = 'stream'
  /** With a buffer of its own, whose allocation costs more than all the rest. So it is made when it is first read. */
  declare readonly payload: Uint8Array
  readonly #bytes: Uint8Array
  #payload: Uint8Array | undefined

  /** `bytes` belong to it. */
  constructor(bytes: Uint8Array, format: number, member: string, from: string) {
    this.data = format === Format.bytes ? bytes : decodeBody({ format, bytes })
    this.from = from
    this.member = member
    this.#bytes = bytes
    Object.defineProperty(this, 'payload', ReceivedMessage.#ownPayload)
  }

  /** A property of each message, so that a copy such as `{ ...message }` has it. */
  static readonly #ownPayload: PropertyDescriptor & ThisType<ReceivedMessage> = {
    enumerable: true,
    configurable: true,
    get() {
      this.#payload ??= new Uint8Array(this.#bytes)
      return this.#payload
    },
  }
}

type NotTaken = (sending: Sending, error: MessagingError) => void

/** A message on its way. There may be many thousands, so each has one promise and no functions of its own. */
class Sending implements Call {
  readonly isMessage = true
  readonly to: string
  readonly body: unknown
  readonly signal: AbortSignal | undefined
  readonly promise: Promise<void>
  resolve!: (failure?: Promise<never>) => void
  readonly #notTaken: NotTaken

  constructor(to: string, body: unknown, signal: AbortSignal | undefined, notTaken: NotTaken) {
    this.to = to
    this.body = body
    this.signal = signal
    this.#notTaken = notTaken
    this.promise = new Promise((resolve) => {
      this.resolve = resolve as () => void
    })
  }

  reject(error: MessagingError): void {
    this.#notTaken(this, error)
  }
}

/** Members may be given in place of their names. */
export const nameOf = (member: string | Pick<Member, 'name'>): string =>
  typeof member === 'object' && member !== null ? member.name : member

const isLive = (status: string): boolean => status === 'alive' || status === 'suspect'

/** The codes that `send` of a memberlist has for the same problems. All others are SEND_FAILED. */
const sendCodes: Partial<Readonly<Record<MessagingErrorCode, MemberlistErrorCode>>> = {
  UNKNOWN_MEMBER: 'UNKNOWN_MEMBER',
  TOO_LARGE: 'TOO_LARGE',
  ABORTED: 'ABORTED',
  CLOSED: 'CLOSED',
}

/** Codes of errors for which the caller alone can do something. */
const mistakes: ReadonlySet<string | undefined> = new Set([
  'INVALID_ARGUMENT',
  'TOO_LARGE',
  'EMPTY',
  'PAYLOAD_FOREIGN',
  'PAYLOAD_AMBIGUOUS',
])

function demandCall<Options extends object>(to: unknown, options: Options | undefined, checks: Checks<Options>): void {
  if (typeof to !== 'string')
    throw new MessagingError('INVALID_ARGUMENT', `a member is named by a string, such as member.name, not ${shown(to)}`)
  if (options !== undefined) demandOptions(options, checks)
}

function demandOptions<Options extends object>(options: Options, checks: Checks<Options>): void {
  assertOptions(options, checks, (message) => new MessagingError('INVALID_ARGUMENT', message))
}

function bytesOnly(to: string, body: unknown): Uint8Array {
  if (isBytes(body)) return body
  throw new MessagingError(
    'NOT_SUPPORTED',
    `only bytes can be sent to ${to} this way: it is a Go program or an older release, or \`reliable\` is false`,
  )
}
