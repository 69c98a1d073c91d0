/**
 * How a leaving member winds down its messaging. Each wait for handlers covers only the work that exists when it begins, so that steady traffic
 * from other members cannot prolong it, and each stage admits less new work than the one before.
 */
import { pause } from '@hearsay/runtime/internal'
import { MessagingError } from '../errors.ts'
import type { Call } from '../sessions/call.ts'
import type { Connections } from '../sessions/connections.ts'
import type { MessagingSystem } from '../system.ts'
import { awaitingCallback, type CallbackKind } from './awaiting-callback.ts'
import type { Handlers } from './handlers.ts'
import type { TopicsPort } from './options.ts'
import type { Requests } from './requests.ts'

/** Interval at which a wait checks its work. */
const POLL_MS = 10

export interface DrainHost {
  readonly system: MessagingSystem
  readonly handlers: Pick<Handlers<never>, 'runningCount' | 'markRunning'>
  readonly requests: Pick<Requests, 'namedCount' | 'markInFlight'>
  readonly receiver: { readonly isEmpty: boolean; markWaiting(): () => boolean }
  readonly connections: Pick<Connections<Call>, 'unacknowledged' | 'connected'>
  topics(): TopicsPort | undefined
  /** Queues the open batch of messages, so that no later call joins it. */
  endBatch(): void
  /** Pauses the messages and notifications from a member. */
  pauseSender(member: string): void
  isClosed(): boolean
}

export class Drain {
  readonly #host: DrainHost
  /**
   * Which remote requests are accepted. With `callbacks`, they are accepted only while a local request, which may depend on them, is in
   * flight.
   */
  admits: 'all' | 'callbacks' | 'none' = 'all'
  /** The error for calls to the local member. Set by {@link endLocalCalls}. */
  localError: MessagingError | undefined
  /** Whether a handler or listener was waited for. */
  hasAwaitedCallbacks = false
  /** The callbacks that await the leave. Waiting for them would be a deadlock. */
  readonly #blocked: Record<CallbackKind, number> = { handler: 0, listener: 0 }

  constructor(host: DrainHost) {
    this.#host = host
  }

  get refusesRequests(): boolean {
    return this.admits !== 'all' && (this.admits === 'none' || this.#host.requests.namedCount === 0)
  }

  /** Rejects this member's calls to itself from now on. Their handlers would be cut off, or keep the leave from ending. */
  endLocalCalls(): void {
    this.localError ??= new MessagingError('CLOSED', 'this member is leaving. Await your calls before leave().')
  }

  /** Mirrors the leave. If a handler or listener awaits the result, directly or not, the drain does not wait for that one. */
  async follow(leaving: Promise<void>): Promise<void> {
    const ended = new AbortController()
    const end = (): void => ended.abort()
    leaving.then(end, end)
    let kind: CallbackKind | undefined
    // Polls, because a callback may start awaiting the result some time after the call.
    while (kind === undefined && !ended.signal.aborted) {
      await pause(this.#host.system, POLL_MS, ended.signal, false)
      kind = awaitingCallback()
    }
    if (kind) this.#blocked[kind]++
    return leaving
  }

  /** Waits for the messages that have arrived, then for the running handlers and listeners, then for the requests of this member. */
  async finishStarted(signal: AbortSignal): Promise<void> {
    const { receiver, handlers, requests, topics } = this.#host
    const blocked = this.#blocked
    const hasListeners = (): boolean => topics()?.hasListenersBeyond(blocked.listener) === true
    this.hasAwaitedCallbacks ||= !receiver.isEmpty || this.#hasHandlers || hasListeners()
    await this.#while(receiver.markWaiting(), signal)
    // A step that has timed out must not disturb the marks of the next one.
    if (signal.aborted) return
    const running = handlers.markRunning()
    await this.#while(() => running() > blocked.handler || hasListeners(), signal)
    const inFlight = requests.markInFlight()
    await this.#while(() => inFlight().remote > 0 || inFlight().local > blocked.handler, signal)
  }

  /** Waits until this member has no call in flight, so that a sequence of calls can finish. */
  finishCalls(signal: AbortSignal): Promise<void> {
    const { requests, topics, connections, endBatch } = this.#host
    return this.#while(() => {
      endBatch()
      const { local, remote } = requests.markInFlight()()
      const isAnswered = remote === 0 && local <= this.#blocked.handler
      // Messages that were waiting for schema validation may reach the local listeners only at this stage.
      if (topics()?.hasListenersBeyond(this.#blocked.listener)) return true
      return !isAnswered || topics()?.isFlushed === false || connections.unacknowledged().length > 0
    }, signal)
  }

  /** Waits for the notifications that members send until they learn of the leave. */
  finishLateArrivals(signal: AbortSignal): Promise<void> {
    const { receiver, connections, pauseSender } = this.#host
    this.endLocalCalls()
    return this.#while(() => {
      if (!this.#hasHandlers && receiver.isEmpty) return false
      // A member can send to one that has left for as long as they are connected.
      for (const member of connections.connected()) pauseSender(member)
      return true
    }, signal)
  }

  get #hasHandlers(): boolean {
    return this.#host.handlers.runningCount > this.#blocked.handler
  }

  async #while(isPending: () => boolean, signal: AbortSignal): Promise<void> {
    const { system, isClosed } = this.#host
    while (!signal.aborted && !isClosed() && isPending()) await pause(system, POLL_MS, signal)
  }
}
