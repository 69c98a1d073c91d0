/**
 * Drains the messaging of a leaving member in stages. Each wait for handlers covers only the work that exists when it
 * begins, so that steady traffic from other members cannot prolong it, and each stage admits less new work than the
 * previous one.
 */
import { pause } from '@hearsay/runtime/internal'
import { MessagingError } from '../errors.ts'
import type { Call } from '../sessions/call.ts'
import type { Connections } from '../sessions/connections.ts'
import type { MessagingSystem } from '../system.ts'
import { Flow } from '../wire/frames.ts'
import { awaitingCallback, type CallbackKind } from './awaiting-callback.ts'
import type { ConnectionsDriver } from './connections-driver.ts'
import type { Handlers } from './handlers.ts'
import type { TopicsPort } from './options.ts'
import type { Requests } from './requests.ts'

/** Polling interval while waiting for pending work to finish. */
const POLL_MS = 10

export interface DrainHost {
  readonly system: MessagingSystem
  readonly handlers: Pick<Handlers<never>, 'runningCount' | 'markRunning'>
  readonly requests: Pick<Requests, 'namedCount' | 'markInFlight'>
  readonly receiver: { readonly isEmpty: boolean; markWaiting(): () => boolean }
  readonly connections: Pick<Connections<Call>, 'unacknowledged' | 'connected'>
  readonly driver: Pick<ConnectionsDriver, 'batcher' | 'input' | 'closed'>
  topics(): TopicsPort | undefined
}

export class Drain {
  readonly #host: DrainHost
  /**
   * Which remote requests are accepted. With `callbacks`, they are accepted only while a local request, which may
   * depend on them, is in flight.
   */
  admits: 'all' | 'callbacks' | 'none' = 'all'
  /** The error for calls to the local member. Set by {@link endLocalCalls}. */
  localError: MessagingError | undefined
  /** Whether the drain had to wait for a handler or listener. */
  hasAwaitedCallbacks = false
  /** The number of handlers and listeners that are awaiting `leave()`. Waiting for them would deadlock. */
  readonly #blocked: Record<CallbackKind, number> = { handler: 0, listener: 0 }

  constructor(host: DrainHost) {
    this.#host = host
  }

  get refusesRequests(): boolean {
    return this.admits !== 'all' && (this.admits === 'none' || this.#host.requests.namedCount === 0)
  }

  /**
   * Rejects further calls from this member to itself, because their handlers would be interrupted or would delay the
   * leave indefinitely.
   */
  endLocalCalls(): void {
    this.localError ??= new MessagingError('CLOSED', 'this member is leaving. Await your calls before leave().')
  }

  /**
   * Awaits `leaving`. A handler or listener that awaits the returned promise, even indirectly, is excluded from the
   * drain.
   */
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

  /**
   * Waits until received messages are delivered, then until running handlers and listeners finish, then for outgoing
   * requests.
   */
  async finishStarted(signal: AbortSignal): Promise<void> {
    const { receiver, handlers, requests, topics } = this.#host
    const blocked = this.#blocked
    const hasListeners = (): boolean => topics()?.hasListenersBeyond(blocked.listener) === true
    this.hasAwaitedCallbacks ||= !receiver.isEmpty || this.hasHandlers || hasListeners()
    await this.#while(receiver.markWaiting(), signal)
    // Returns after a timeout, because another `markRunning()` call would reset the counter that the next stage uses.
    if (signal.aborted) return
    const running = handlers.markRunning()
    await this.#while(() => running() > blocked.handler || hasListeners(), signal)
    const inFlight = requests.markInFlight()
    await this.#while(() => inFlight().remote > 0 || inFlight().local > blocked.handler, signal)
  }

  /** Waits until this member has no call in flight, so that a sequence of calls can finish. */
  finishCalls(signal: AbortSignal): Promise<void> {
    const { requests, topics, connections, driver } = this.#host
    return this.#while(() => {
      driver.batcher.send()
      const { local, remote } = requests.markInFlight()()
      const isAnswered = remote === 0 && local <= this.#blocked.handler
      // Messages that were waiting for schema validation may reach the local listeners only at this stage.
      if (topics()?.hasListenersBeyond(this.#blocked.listener)) return true
      // Ignores store traffic, because the store's handover waits for that separately.
      return (
        !isAnswered || topics()?.isFlushed === false || connections.unacknowledged({ ignoresStore: true }).length > 0
      )
    }, signal)
  }

  /** Waits for the handlers of notifications that other members sent before they received the leave message. */
  finishLateArrivals(signal: AbortSignal): Promise<void> {
    const { receiver, connections, driver } = this.#host
    this.endLocalCalls()
    return this.#while(() => {
      if (!this.hasHandlers && receiver.isEmpty) return false
      // Pauses the senders, because they can keep sending to a member that has left for as long as the connection is
      // open.
      for (const member of connections.connected()) driver.input({ kind: 'flow', member, flow: Flow.paused })
      return true
    }, signal)
  }

  /** Waits for a moment at which no call of the application to another member is in flight. */
  finishLastCalls(isUnacknowledged: () => boolean, signal: AbortSignal): Promise<void> {
    const { requests, driver, topics } = this.#host
    const isPending = (): boolean => {
      driver.batcher.send()
      return isUnacknowledged() || topics()?.isFlushed === false || requests.namedCount > this.#blocked.handler
    }
    // The usual interval could stay in step with a periodic sender, and miss every pause between its calls.
    return this.#while(isPending, signal, 1)
  }

  /** @internal Whether a handler is running that does not await `leave()`. */
  get hasHandlers(): boolean {
    return this.#host.handlers.runningCount > this.#blocked.handler
  }

  async #while(isPending: () => boolean, signal: AbortSignal, pollMs = POLL_MS): Promise<void> {
    const { system, driver } = this.#host
    while (!signal.aborted && !driver.closed && isPending()) await pause(system, pollMs, signal)
  }
}
