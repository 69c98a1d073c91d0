/** The one owner of a member's shutdown: the leave and the close of all its parts, in order. */
import { type MemberClient, type MemberShutdown, messageOf, TimeLimit } from '@hearsay/runtime/internal'
import type { SpreadResult } from '../io/calls.ts'
import type { MemberlistSettings } from '../options/options.ts'
import type { Seeds } from '../seeds/seeds.ts'
import type { Parts } from '../types/parts.ts'

/** Timeout of the leave with which `await using` ends. */
const DISPOSE_TIMEOUT_MS = 5000
/** How long a leaving member looks for a seed that can take over its store. */
const LAST_JOIN_TIMEOUT_MS = 1000
const DEFAULT_FLUSH_TIMEOUT_MS = 10_000
export const DEFAULT_GOODBYE_TIMEOUT_MS = 20_000

interface WaitOptions {
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

/** What a leave needs from its `Memberlist`, which documents these members. */
interface Member {
  readonly parts: Parts
  readonly settings: MemberlistSettings
  readonly phase: string
  readonly seeds: Seeds
  readonly hasPendingMoves: boolean
  finishMoves(signal: AbortSignal): Promise<void>
}

/** The steps of membership itself. */
interface OwnSteps {
  announce(timeoutMs: number): Promise<SpreadResult>
  close(): Promise<void>
}

const isLoss = (error: unknown): boolean => Object(error).code === 'WRITES_UNCONFIRMED'

export class Shutdown implements MemberShutdown {
  readonly clients: Set<MemberClient> = new Set()
  /** How long a leave waits for its announcement to be gossiped, in milliseconds. */
  goodbyeTimeoutMs: number = DEFAULT_GOODBYE_TIMEOUT_MS
  /** Called when everything is closed. */
  onClosed: (() => void) | undefined
  /** How far the announcement got. */
  spread: SpreadResult = 'timeout'
  readonly #memberlist: Member
  readonly #own: OwnSteps
  /** The errors of the leave's steps, in order. */
  readonly #failures: unknown[] = []
  readonly #disposeTimeout = new AbortController()
  // Invariant: each is set at most once, and `#leaving` settles only after `#closing`.
  #leaving: Promise<void> | undefined
  #closing: Promise<void> | undefined

  constructor(memberlist: Member, own: OwnSteps) {
    this.#memberlist = memberlist
    this.#own = own
  }

  get hasParts(): boolean {
    return Object.keys(this.#memberlist.parts).length > 0
  }

  get isLeaving(): boolean {
    return this.#leaving !== undefined
  }

  get isClosing(): boolean {
    return this.#closing !== undefined
  }

  /** The caller has validated the options. */
  leave(options: WaitOptions): Promise<void> {
    this.#leaving ??= this.#closing?.finally(() => this.#throwLoss()) ?? this.#leave(options)
    return this.#memberlist.parts.messaging?.follow(this.#leaving) ?? this.#leaving
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async dispose(): Promise<void> {
    const { system, hasInjectedSystem, logger } = this.#memberlist.settings
    // Leaving needs timers, and nobody may be advancing an injected clock.
    if (hasInjectedSystem || this.#closing || this.#memberlist.phase !== 'running') return this.close()
    const earlier = this.#leaving
    const cutShort = (): void => this.#disposeTimeout.abort()
    // A leave that is already in progress may have no timeout.
    if (earlier) new TimeLimit(system, DISPOSE_TIMEOUT_MS).allows(earlier).then(cutShort, cutShort)
    try {
      await this.leave({ timeoutMs: DISPOSE_TIMEOUT_MS })
    } catch (error) {
      // The caller of an earlier `leave()` has the error. Only lost writes justify hiding the result of the block.
      if (earlier) return
      if (isLoss(error)) throw error
      logger?.warn(
        'a step of the leave failed while the member was being disposed: await leave() to handle the error',
        {
          error: messageOf(error),
          code: 'HEARSAY_DISPOSE_FAILED',
        },
      )
    }
  }

  /** Once the limit expires, each step ends at once, and the leave is announced without waiting for it to spread. */
  async #leave({ timeoutMs = Number.POSITIVE_INFINITY, signal }: WaitOptions): Promise<void> {
    const disposed = this.#disposeTimeout.signal
    const cutShort = signal ? AbortSignal.any([signal, disposed]) : disposed
    const limit = new TimeLimit(this.#memberlist.settings.system, timeoutMs, cutShort)
    await this.#depart(limit)
    // A `close()` interrupts the leave on purpose, so the steps that it has failed are no error.
    const failures = this.#closing ? [] : [...this.#failures]
    await this.close().catch((error: unknown) => failures.unshift(error))
    this.#throwLoss()
    if (failures.length > 0) throw failures[0]
  }

  /** A `close()` confirms no write, so a leave reports a loss also if it follows one or is interrupted by one. */
  #throwLoss(): void {
    const loss = this.#failures.find(isLoss)
    if (loss) throw loss
  }

  /** A step that fails does not stop the others. */
  async #depart(limit: TimeLimit): Promise<void> {
    const memberlist = this.#memberlist
    const { seeds, messaging, store, serf } = memberlist.parts
    const step = (run: () => unknown): Promise<void> => this.#attempt(run)
    seeds?.stop()
    // Peers reject such a member, and would apply its announcement to the other one.
    const { isNameInUse } = memberlist.seeds
    // The hooks of rings may still write and send.
    await Promise.all([...this.clients].map((client) => step(() => client.leave?.(limit))))
    await step(() => store?.unpublish())
    await step(() => messaging?.prepareLeave())

    await step(() => {
      const retry = isNameInUse ? 'never' : (store?.seedRetry() ?? 'never')
      if (retry === 'never') return
      return limit.part(LAST_JOIN_TIMEOUT_MS).run((signal) => memberlist.seeds.joinLast(signal, retry !== 'if-lost'))
    })
    const flushLimit = limit.part((store?.flushTimeoutMs ?? DEFAULT_FLUSH_TIMEOUT_MS) || Number.POSITIVE_INFINITY)
    // Members that have just restarted at a new address are still listed as left, but may be the only ones that can
    // receive the store.
    if (memberlist.hasPendingMoves) await step(() => flushLimit.run((signal) => memberlist.finishMoves(signal)))

    const stored = step(() => store?.startHandover(limit, isNameInUse))
    await step(() => messaging?.drain(flushLimit, stored))
    await stored
    await step(() => store?.awaitHandover())
    await step(() => messaging?.sayGoodbye(limit))

    if (!isNameInUse) {
      await step(() => serf?.leave(limit))
      await step(() => this.#announce(limit))
      await step(() => messaging?.finishLateCalls(limit, flushLimit))
    }
    await step(() => store?.finishHandover())
    await step(() => messaging?.finishLastCalls(flushLimit, !isNameInUse))
  }

  async #announce(limit: TimeLimit): Promise<void> {
    const timeoutMs = limit.atMost(this.goodbyeTimeoutMs)
    const announced = this.#own.announce(timeoutMs).then((spread) => (this.spread = spread))
    await (timeoutMs === 0 ? announced : limit.allows(announced))
  }

  async #attempt(step: () => unknown): Promise<void> {
    try {
      if (!this.#closing) await step()
    } catch (error) {
      this.#failures.push(error)
    }
  }

  /** Closes every part even if one fails, so that none keeps the process alive. Rejects with the first error. */
  async #close(): Promise<void> {
    const { seeds, messaging, store } = this.#memberlist.parts
    const steps = [
      ...[...this.clients].map((client) => () => client.close()),
      () => seeds?.stop(),
      () => store?.close(),
      () => messaging?.close(),
      () => this.#own.close(),
      // The store and the memberlist no longer write to the files.
      () => store?.closeFiles(),
      () => messaging?.closeListeners(),
      () => this.onClosed?.(),
    ]
    const errors: unknown[] = []
    for (const step of steps)
      try {
        // Awaits only promises, so that a member whose steps are synchronous has stopped when `close()` returns.
        const closing = step()
        if (closing instanceof Promise) await closing
      } catch (error) {
        if (isLoss(error)) this.#failures.push(error)
        else errors.push(error)
      }
    if (errors.length > 0) throw errors[0]
  }
}
