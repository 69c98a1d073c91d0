/** Requests to other members, and the handlers that answer theirs. */
import { asReceived } from '@hearsay/encoding/internal'
import { OrderedMap, shown, whenAborted } from '@hearsay/runtime'
import { MessagingError, type MessagingErrorCode } from './errors.ts'
import {
  type AnswerFrame,
  type CancelFrame,
  type FailureFrame,
  MAX_BODY_BYTES,
  MAX_REQUEST_NAME_BYTES,
  type RequestFrame,
} from './frames.ts'
import type { SendProblem } from './inputs-effects.ts'
import type { Counters } from './metrics.ts'
import type { MessagingSystem } from './system.ts'

/** Bytes, and how they are to be read (`Format`). */
export interface Body {
  readonly format: number
  readonly bytes: Uint8Array
}

/** What a handler learns beside the body. */
export interface RequestContext {
  /** The name of the member that asks. */
  readonly from: string
  /** Aborts when the answer is no longer wanted, or cannot reach the member. */
  readonly signal: AbortSignal
}

export type RequestHandler = (body: Body, context: RequestContext) => Body | Promise<Body>

export interface RequestOptions {
  /** Ends the request when it aborts. */
  readonly signal?: AbortSignal | undefined
  /** How long to wait for the answer. Default {@link DEFAULT_TIMEOUT_MS}; `Infinity` waits until the member is gone. */
  readonly timeoutMs?: number | undefined
}

/** How long a request waits for its answer by default. */
export const DEFAULT_TIMEOUT_MS = 30_000
/** Requests to one member that are under way at once. Further ones wait here. */
export const MAX_REQUESTS_PER_MEMBER = 1024
/** Requests to one member that wait for their turn. Further ones fail with TOO_MANY_REQUESTS. */
export const MAX_WAITING_REQUESTS = 65_536
/** Requests of one connection that are answered at once. Members of this package send fewer. */
export const MAX_ANSWERED_REQUESTS = 2 * MAX_REQUESTS_PER_MEMBER
/** Memory of all requests and notifications whose handlers have not ended, called off or not. Further ones are refused. */
export const MAX_HANDLED_BYTES = 256 * 1024 * 1024
/** About what a handler that has not ended takes beside the body. */
const HANDLER_BYTES = 2048

/** A request that a handler did not answer as it should. */
export interface HandlerFailure {
  /** Of the request. */
  readonly name: string
  /** The member that asked. */
  readonly from: string
  /** What the handler threw, or a `MessagingError` when it was not called. */
  readonly error: unknown
}

/** What requests need of the connections. */
export interface RequestsHost {
  /** The local member. */
  readonly name: string
  /** `failed` is called if the other side did not take it. */
  send(member: string, frame: RequestFrame, failed: (error: MessagingError) => void): void
  cancel(member: string, id: number): void
  answer(connection: number, frame: AnswerFrame | FailureFrame): void
  /** The caller learns nothing of a notification that failed, and not where a handler has a fault. */
  handlerFailed(failure: HandlerFailure): void
  readonly counters: Pick<Counters, 'drop' | 'fail'>
  readonly system: Pick<MessagingSystem, 'arm'>
}

interface Asked {
  readonly member: string
  readonly name: string
  readonly settle: (answer: Body | MessagingError) => void
}

/** The requests to one member. */
interface Turns {
  underWay: number
  /** By number. */
  waiting: OrderedMap<number, () => void> | undefined
}

/** A request that is being answered. */
class Answering implements RequestContext {
  readonly from: string
  #abort: AbortController | undefined
  #isAborted = false

  constructor(from: string) {
    this.from = from
  }

  /** Made when it is first read: most handlers do not look at it. */
  get signal(): AbortSignal {
    this.#abort ??= new AbortController()
    if (this.#isAborted) this.#abort.abort()
    return this.#abort.signal
  }

  abort(): void {
    this.#isAborted = true
    this.#abort?.abort()
  }
}

export class Requests {
  readonly #host: RequestsHost
  readonly #handlers = new Map<string, RequestHandler>()
  readonly #asked = new Map<number, Asked>()
  /** By member. */
  readonly #turns = new Map<string, Turns>()
  #handledBytes = 0
  /** By connection, and then by number. */
  readonly #answering = new Map<number, Map<number, Answering>>()
  #lastId = 0

  constructor(host: RequestsHost) {
    this.#host = host
  }

  /** Whether none is under way, in either direction. */
  get isIdle(): boolean {
    return this.#asked.size === 0 && this.#answering.size === 0
  }

  /** Answers requests of a name. Returns a function that ends it. */
  handle(name: string, handler: RequestHandler): () => void {
    demandName(name)
    if (typeof handler !== 'function') throw invalid(`the handler must be a function, not ${shown(handler)}`)
    const key = asReceived(name)
    if (this.#handlers.has(key))
      throw new MessagingError('HANDLER_EXISTS', `there is a handler for ${shown(name)} already; end it first`)
    this.#handlers.set(key, handler)
    return () => {
      if (this.#handlers.get(key) === handler) this.#handlers.delete(key)
    }
  }

  /** Asks a member, which may be the local one, and resolves with its answer. */
  ask(member: string, name: string, { format, bytes }: Body, options: RequestOptions = {}): Promise<Body> {
    const { signal, timeoutMs = DEFAULT_TIMEOUT_MS } = options
    return new Promise((resolve, reject) => {
      demandName(name)
      if (typeof timeoutMs !== 'number' || !(timeoutMs >= 0))
        throw invalid(`timeoutMs must be a number of milliseconds, not ${shown(timeoutMs)}`)
      if (signal?.aborted) throw abortedBy(signal)
      if ((this.#turns.get(member)?.waiting?.size ?? 0) >= MAX_WAITING_REQUESTS)
        throw new MessagingError(
          'TOO_MANY_REQUESTS',
          `${MAX_WAITING_REQUESTS} requests to ${member} wait already: await some before the next`,
        )
      const id = this.#nextId()
      const here = member === this.#host.name ? new Answering(member) : undefined
      const settle = (answer: Body | MessagingError): void => {
        if (!this.#asked.delete(id)) return
        disarm?.()
        stopListening?.()
        if (!(answer instanceof MessagingError)) resolve(answer)
        else {
          this.#host.counters.fail(answer.code)
          reject(answer)
          here?.abort()
        }
        if (!here) this.#ended(member, id) // mutant: next-request
      }
      this.#asked.set(id, { member, name, settle })
      const giveUp = (error: MessagingError): void => {
        if (!here) this.#host.cancel(member, id)
        settle(error)
      }
      const disarm =
        timeoutMs === Number.POSITIVE_INFINITY
          ? undefined
          : this.#host.system.arm(timeoutMs, () =>
              giveUp(new MessagingError('TIMEOUT', `${member} did not answer ${shown(name)} within ${timeoutMs} ms`)),
            )
      const stopListening = signal && whenAborted(signal, () => giveUp(abortedBy(signal)))
      if (here) {
        // The handler must not see what the caller writes into the bytes later.
        void this.#call(name, { format, bytes: new Uint8Array(bytes) }, here).then((answer) =>
          settle(
            answer instanceof Failure
              ? failureError(member, name, answer)
              : // The handler may write into its bytes later.
                { format: answer.format, bytes: new Uint8Array(answer.bytes) },
          ),
        )
        return
      }
      const begin = (body: Uint8Array): void =>
        this.#host.send(member, { kind: 'request', id, name, format, body }, settle)
      this.#begin(member, id, bytes, begin)
    })
  }

  /** Calls the handler of the local member. */
  notifyHere(name: string, { format, bytes }: Body): void {
    void this.#call(name, { format, bytes: new Uint8Array(bytes) }, new Answering(this.#host.name), true)
  }

  /** A frame of another member. */
  received(connection: number, from: string, frame: RequestFrame | AnswerFrame | FailureFrame | CancelFrame): void {
    switch (frame.kind) {
      case 'request':
        return this.#answer(connection, from, frame)
      case 'cancel':
        return this.#cancelled(connection, frame.id)
      case 'answer':
        return this.#asked.get(frame.id)?.settle({ format: frame.format, bytes: frame.body })
      case 'failure': {
        const asked = this.#asked.get(frame.id)
        return asked?.settle(failureError(asked.member, asked.name, frame))
      }
    }
  }

  /** A connection is lost: `asked` get no answer, and nobody waits for what is answered there. */
  lost(connection: number, asked: Iterable<number>, error: MessagingError): void {
    for (const id of asked) this.#asked.get(id)?.settle(error)
    for (const context of this.#answering.get(connection)?.values() ?? []) context.abort()
    this.#answering.delete(connection)
  }

  close(error: MessagingError): void {
    for (const { settle } of Array.from(this.#asked.values())) settle(error)
    for (const connection of Array.from(this.#answering.keys())) this.lost(connection, [], error)
  }

  #nextId(): number {
    do this.#lastId = this.#lastId === 0xffff_ffff ? 1 : this.#lastId + 1
    while (this.#asked.has(this.#lastId))
    return this.#lastId
  }

  /** Begins now, or when others to the same member have ended. */
  #begin(member: string, id: number, bytes: Uint8Array, begin: (bytes: Uint8Array) => void): void {
    const turns = this.#turns.get(member)
    if (turns === undefined) this.#turns.set(member, { underWay: 1, waiting: undefined })
    else if (turns.underWay < MAX_REQUESTS_PER_MEMBER) turns.underWay++
    else {
      const own = new Uint8Array(bytes)
      turns.waiting ??= new OrderedMap()
      turns.waiting.set(id, () => begin(own))
      return
    }
    begin(bytes)
  }

  /** The one that has waited longest takes the place of one that has ended. */
  #ended(member: string, id: number): void {
    const turns = this.#turns.get(member)!
    const { waiting } = turns
    if (waiting?.delete(id)) return
    const next = waiting?.oldest
    if (next) {
      waiting!.delete(next[0])
      next[1]()
    } else if (--turns.underWay === 0) this.#turns.delete(member)
  }

  #answer(connection: number, from: string, { id, name, format, body }: RequestFrame): void {
    const context = new Answering(from)
    // A notification: nobody waits for the answer.
    if (id === 0) return void this.#call(name, { format, bytes: body }, context, true)
    const running = this.#answering.get(connection) ?? new Map<number, Answering>()
    if (running.size >= MAX_ANSWERED_REQUESTS)
      return this.#fail(connection, id, 'TOO_MANY_REQUESTS', `${running.size} requests are being answered already`)
    this.#answering.set(connection, running.set(id, context))
    void this.#call(name, { format, bytes: body }, context).then((answer) => {
      // It was cancelled, or the connection is lost.
      if (running.get(id) !== context) return
      this.#over(connection, running, id)
      if (answer instanceof Failure) this.#host.answer(connection, { kind: 'failure', id, ...answer })
      else this.#host.answer(connection, { kind: 'answer', id, format: answer.format, body: answer.bytes })
    })
  }

  #cancelled(connection: number, id: number): void {
    const running = this.#answering.get(connection)
    const context = running?.get(id)
    if (!running || !context) return
    this.#over(connection, running, id)
    context.abort()
    this.#fail(connection, id, 'ABORTED', 'the request was called off')
  }

  #over(connection: number, running: Map<number, Answering>, id: number): void {
    running.delete(id)
    if (running.size === 0 && this.#answering.get(connection) === running) this.#answering.delete(connection)
  }

  #fail(connection: number, id: number, code: MessagingErrorCode, message: string): void {
    this.#host.answer(connection, { kind: 'failure', id, code, cause: '', message })
  }

  /** Never rejects. */
  async #call(name: string, body: Body, context: RequestContext, isNotification = false): Promise<Body | Failure> {
    const failed = (code: MessagingErrorCode, message: string, cause = '', fault?: unknown): Failure => {
      this.#host.counters.drop(code)
      if (isNotification || fault)
        this.#host.handlerFailed({ name, from: context.from, error: fault ?? new MessagingError(code, message) })
      return new Failure(code, cause, message)
    }
    const handler = this.#handlers.get(asReceived(name))
    if (!handler) return failed('NO_HANDLER', `there is no handler for ${shown(name)}: call handle() with this name`)
    const sizeBytes = HANDLER_BYTES + body.bytes.length
    if (this.#handledBytes + sizeBytes > MAX_HANDLED_BYTES)
      return failed('TOO_MANY_REQUESTS', 'the handlers of earlier requests have not ended')
    this.#handledBytes += sizeBytes
    try {
      const answer = await handler(body, context)
      if (!(answer?.bytes instanceof Uint8Array))
        return failed('HANDLER_FAILED', `the handler must return a format and bytes, not ${shown(answer)}`)
      return answer.bytes.length <= MAX_BODY_BYTES ? answer : failed('TOO_LARGE', tooLong(answer.bytes))
    } catch (error) {
      const { code, name: errorName, message } = Object(error) as Partial<NodeJS.ErrnoException>
      // It has stopped as its signal told it to.
      if (errorName === 'AbortError' && context.signal.aborted) return new Failure('ABORTED', '', String(message))
      const cause = [code, errorName].find((text) => typeof text === 'string' && text !== 'Error') ?? ''
      const text = typeof message === 'string' ? message : shown(error)
      // An error with a code is meant for the caller.
      return failed('HANDLER_FAILED', text, cause, isNotification || typeof code !== 'string' ? error : undefined)
    } finally {
      this.#handledBytes -= sizeBytes
    }
  }
}

/** Why there is no answer. */
class Failure {
  readonly code: string
  readonly cause: string
  readonly message: string

  constructor(code: string, cause: string, message: string) {
    this.code = code
    this.cause = cause
    this.message = message
  }
}

/** Codes that another member may answer with. Later versions may have more. */
const remoteCodes: Readonly<Record<string, MessagingErrorCode>> = {
  NO_HANDLER: 'NO_HANDLER',
  TOO_MANY_REQUESTS: 'TOO_MANY_REQUESTS',
  ABORTED: 'ABORTED',
  TOO_LARGE: 'TOO_LARGE',
  MEMBER_SLOW: 'MEMBER_SLOW',
}

function failureError(member: string, name: string, { code, cause, message }: Failure): MessagingError {
  const known = Object.hasOwn(remoteCodes, code) ? remoteCodes[code]! : 'HANDLER_FAILED'
  if (known === 'NO_HANDLER')
    return new MessagingError(
      known,
      `${member} has no handler for ${shown(name)}: it has to call handle() with this name`,
    )
  const text = `${shown(name)} at ${member} failed: ${message}`
  if (known !== 'HANDLER_FAILED') return new MessagingError(known, text)
  const thrown = Object.assign(new Error(message), cause === '' ? {} : { code: cause })
  // Where this copy was made helps nobody.
  thrown.stack = `${thrown}\n    at the handler of ${shown(name)} (${member})`
  return new MessagingError(known, text, { cause: thrown })
}

/** Why a request was not taken, as an error. */
export function sendError(member: string, problem: SendProblem, detail: string): MessagingError {
  const because = detail === '' ? '' : `: ${detail}`
  switch (problem) {
    case 'memberlist-only':
      return new MessagingError(
        'NOT_SUPPORTED',
        `${member} knows neither requests nor plain data; it is a Go program or an older release`,
      )
    case 'unreachable':
      return new MessagingError('UNREACHABLE', `${member} cannot be connected${because}`)
    case 'unknown-member':
      return new MessagingError('UNKNOWN_MEMBER', `no live member is called ${member}; members() has their names`)
    case 'gone':
      return new MessagingError('MEMBER_GONE', `${member} died or left before it confirmed or answered`)
    case 'connection-lost':
      return new MessagingError('CONNECTION_LOST', `the connection to ${member} broke before it confirmed or answered`)
    case 'too-slow':
      return new MessagingError('MEMBER_SLOW', `${member} takes less than is sent to it${because}; await each call`)
  }
}

export const abortedBy = (signal: AbortSignal): MessagingError =>
  new MessagingError('ABORTED', 'the operation was called off', { cause: signal.reason })

/** Why a body is refused. */
export const tooLong = ({ length }: Uint8Array): string =>
  `a body of ${length} bytes; at most ${MAX_BODY_BYTES} are sent, so send it in parts`

const invalid = (message: string): MessagingError => new MessagingError('INVALID_ARGUMENT', message)

export function demandName(name: unknown): void {
  const isName = typeof name === 'string' && name !== '' && Buffer.byteLength(name) <= MAX_REQUEST_NAME_BYTES
  if (!isName)
    throw invalid(`the name of a request must be a string of 1 to ${MAX_REQUEST_NAME_BYTES} bytes, not ${shown(name)}`)
}
