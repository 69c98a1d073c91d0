/** One member's in-flight requests: their IDs, timeouts and cancellation. */
import { asReceived } from '@hearsay/encoding/internal'
import { type Cancellation, shown, whenAborted } from '@hearsay/runtime/internal'
import { invalidArgument, MessagingError } from '../errors.ts'
import type { Call } from '../sessions/call.ts'
import { IdTable } from '../sessions/id-table.ts'
import type { MessagingSystem } from '../system.ts'
import type { Counters } from '../telemetry/metrics.ts'
import type { Body } from '../wire/bodies.ts'
import type { AnswerFrame, FailureFrame, RequestFrame } from '../wire/frames.ts'
import type { BatchClock } from './batch-clock.ts'
import { abortedBy, failureError, notNeeded, Refusal } from './call-errors.ts'
import type { ConnectionsDriver } from './connections-driver.ts'
import { Answering, type Handlers, type RequestBody } from './handlers.ts'
import type { LocalTurns } from './local-turns.ts'

export interface RequestOptions {
  /** Aborts the request. */
  readonly signal?: AbortSignal | Cancellation | undefined
  /** How long to wait for the answer. Default {@link DEFAULT_TIMEOUT_MS}; `Infinity` waits until the member is gone. */
  readonly timeoutMs?: number | undefined
}

/** Receives the result of a request, and takes ownership of the answer's bytes. */
export interface Caller {
  answered(answer: Body): void
  failed(error: MessagingError): void
}

/** How long a request waits for its answer by default. */
export const DEFAULT_TIMEOUT_MS = 30_000
/** In-flight requests per member. Further requests fail with TOO_MANY_REQUESTS. @limit */
export const MAX_UNANSWERED_REQUESTS = 66_560

/** The interface that requests use to reach the connections. */
export interface RequestsHost {
  /** The local member. */
  readonly name: string
  /** Sends a request frame. `call` is rejected if the peer does not acknowledge it. */
  send(member: string, frame: RequestFrame, call: Call): void
  readonly driver: Pick<ConnectionsDriver, 'input' | 'sharedError'>
  readonly handlers: Pick<Handlers<never>, 'call'>
  readonly localTurns: LocalTurns
  readonly clock: BatchClock
  readonly counters: Pick<Counters, 'fail' | 'sent'>
  readonly system: Pick<MessagingSystem, 'arm' | 'now'>
}

/** A request in flight. There may be many thousands, so it allocates no closures. */
class PendingRequest implements Call {
  readonly #requests: Requests
  readonly id: number
  readonly member: string
  readonly name: string
  readonly caller: Caller
  readonly startMs: number
  /** The deadline, set only for the default timeout, for which all requests share one timer. */
  deadlineMs: number | undefined
  disarm: (() => void) | undefined
  stopListening: (() => void) | undefined
  /** The handler's context, if the request is to the local member. */
  context: Answering | undefined

  constructor(requests: Requests, id: number, member: string, name: string, caller: Caller, startMs: number) {
    this.#requests = requests
    this.id = id
    this.member = member
    this.name = name
    this.caller = caller
    this.startMs = startMs
  }

  resolve(): void {}

  reject(error: MessagingError): void {
    this.#requests.settle(this, error)
  }
}

export class Requests {
  readonly #host: RequestsHost
  readonly #pending = new IdTable<PendingRequest>()
  readonly #counts = new Map<string, number>()
  #unnamedCount = 0
  #lastId = 0
  #disarm: (() => void) | undefined

  constructor(host: RequestsHost) {
    this.#host = host
  }

  get count(): number {
    return this.#pending.size
  }

  /** The number of unanswered application requests. System requests are unnamed and not counted. */
  get namedCount(): number {
    return this.#pending.size - this.#unnamedCount
  }

  /** Returns a function that counts how many of the requests currently in flight are still unsettled. */
  markInFlight(): () => { readonly local: number; readonly remote: number } {
    let marked = Array.from(this.#pending, ([, asked]) => asked)
    return () => {
      marked = marked.filter((asked) => this.#pending.get(asked.id) === asked)
      const local = marked.filter(({ member }) => member === this.#host.name).length
      return { local, remote: marked.length - local }
    }
  }

  /** Sends a request to a member, which may be the local one. Throws for invalid options. */
  ask(member: string, name: string, body: RequestBody, options: RequestOptions | undefined, caller: Caller): void {
    const host = this.#host
    const signal = options?.signal
    const timeoutMs = options?.timeoutMs === undefined ? DEFAULT_TIMEOUT_MS : options.timeoutMs
    if (typeof timeoutMs !== 'number' || !(timeoutMs >= 0))
      throw invalidArgument(`timeoutMs must be a number of milliseconds, not ${shown(timeoutMs)}`)
    if (signal?.aborted) return this.refuse(name, caller, abortedBy(signal))
    const count = this.#counts.get(member) ?? 0
    if (count >= MAX_UNANSWERED_REQUESTS) return this.refuse(name, caller, this.#tooMany(member))
    this.#counts.set(member, count + 1)
    const asked = new PendingRequest(this, this.#nextId(), member, name, caller, host.system.now())
    this.#pending.add(asked.id, asked)
    if (name === '') this.#unnamedCount++
    if (timeoutMs === DEFAULT_TIMEOUT_MS) {
      asked.deadlineMs = asked.startMs + timeoutMs
      if (this.#disarm === undefined) this.#wakeIn(timeoutMs)
    } else if (timeoutMs < Number.POSITIVE_INFINITY)
      asked.disarm = host.system.arm(timeoutMs, () => this.#timeOut(asked, timeoutMs))
    if (signal) asked.stopListening = whenAborted(signal, () => this.#abandon(asked, abortedBy(signal)))
    if (member === host.name) return this.#requestLocally(asked, body)
    const { format, bytes, headers, ringKey } = body
    const frame = { kind: 'request', id: asked.id, name, format, body: bytes, headers, ringKey } as const
    host.send(member, frame, asked)
  }

  /** Fails a request before it is sent. */
  refuse(name: string, caller: Caller, error: MessagingError): void {
    this.#host.counters.sent.of(name)?.record(0, true)
    caller.failed(error)
  }

  /** Settles a request with the answer or failure from another member. */
  received(frame: AnswerFrame | FailureFrame): void {
    const asked = this.#pending.get(frame.id)
    if (!asked) return
    if (frame.kind === 'answer') this.settle(asked, { format: frame.format, bytes: frame.body })
    else this.settle(asked, failureError(asked.member, asked.name, frame))
  }

  /** Rejects requests whose answers can no longer arrive. */
  lost(ids: Iterable<number>, error: MessagingError): void {
    for (const id of ids) this.#pending.get(id)?.reject(error)
  }

  close(error: MessagingError): void {
    for (const [, asked] of Array.from(this.#pending)) this.settle(asked, error)
    this.#disarm?.()
  }

  settle(asked: PendingRequest, outcome: Body | MessagingError): void {
    const { id, member } = asked
    if (this.#pending.get(id) !== asked) return
    this.#pending.delete(id)
    if (asked.name === '') this.#unnamedCount--
    const count = this.#counts.get(member)! - 1
    if (count > 0) this.#counts.set(member, count)
    else this.#counts.delete(member)
    asked.disarm?.()
    asked.stopListening?.()
    const isError = outcome instanceof MessagingError
    const hasFailed = isError && outcome !== notNeeded
    this.#host.counters.sent.of(asked.name)?.record(Math.max(0, this.#host.clock.recent() - asked.startMs), hasFailed)
    if (!isError) return asked.caller.answered(outcome)
    if (hasFailed) this.#host.counters.fail(outcome.code)
    asked.caller.failed(outcome)
    asked.context?.abort()
  }

  #requestLocally(asked: PendingRequest, { format, bytes, headers, ringKey }: RequestBody): void {
    const { member, name } = asked
    const { handlers, localTurns } = this.#host
    asked.context = new Answering(member, headers, undefined, false, ringKey)
    // The bytes are copied, because both the caller and the handler may modify their buffers later.
    const outcome = handlers.call(asReceived(name), { format, bytes: new Uint8Array(bytes) }, asked.context)
    const finish = (answer: Body | Refusal): void => {
      const result =
        answer instanceof Refusal
          ? failureError(member, name, answer)
          : { format: answer.format, bytes: new Uint8Array(answer.bytes) }
      void localTurns.next().then(() => this.settle(asked, result))
    }
    if (outcome instanceof Promise) void outcome.then(finish)
    else finish(outcome)
  }

  /** Fails the expired requests that use the default timeout, and sets the timer for the next deadline. */
  #expire(): void {
    const now = this.#host.system.now()
    let nextMs = Number.POSITIVE_INFINITY
    const isPending = ([, asked]: [number, PendingRequest]): boolean => {
      if (asked.deadlineMs === undefined) return false
      if (asked.deadlineMs <= now) this.#timeOut(asked, DEFAULT_TIMEOUT_MS)
      else nextMs = Math.min(nextMs, asked.deadlineMs)
      return asked.deadlineMs > now
    }
    // A request that an abort listener starts during this loop arms its own timer.
    this.#disarm = undefined
    for (const entry of this.#pending.slotted()) isPending(entry)
    for (const entry of this.#pending.others()) if (isPending(entry)) break
    if (nextMs < Number.POSITIVE_INFINITY) this.#wakeIn(nextMs - now)
  }

  #wakeIn(delayMs: number): void {
    this.#disarm?.()
    this.#disarm = this.#host.system.arm(delayMs, () => this.#expire())
  }

  #timeOut(asked: PendingRequest, timeoutMs: number): void {
    const message = `${asked.member} did not answer ${shown(asked.name)} within ${timeoutMs} ms`
    this.#abandon(asked, new MessagingError('TIMEOUT', message))
  }

  #abandon(asked: PendingRequest, error: MessagingError): void {
    if (!asked.context) this.#host.driver.input({ kind: 'cancel', member: asked.member, id: asked.id })
    this.settle(asked, error)
  }

  #tooMany(member: string): MessagingError {
    const message = `too many requests to ${member} are in flight. Await some of them before sending more.`
    return this.#host.driver.sharedError(`too-many ${member}`, () => new MessagingError('TOO_MANY_REQUESTS', message))
  }

  #nextId(): number {
    do this.#lastId = this.#lastId === MAX_ID ? 1 : this.#lastId + 1
    while (this.#pending.has(this.#lastId))
    return this.#lastId
  }
}

/** The highest request ID. V8 stores numbers up to this value as small integers, which are fast map keys. */
const MAX_ID = 2 ** 30 - 1
