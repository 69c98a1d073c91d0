/** The one owner of a member's shutdown. It runs the steps of all parts in order, for a leave and for a close. */
import {
  type Leave,
  leaveDefaults,
  type MemberPart,
  type MemberShutdown,
  messageOf,
  TimeLimit,
} from '@hearsay/runtime/internal'
import type { SpreadResult } from '../io/calls.ts'
import type { MemberlistSettings } from '../io/options.ts'

/** Timeout of the leave with which `await using` ends. */
const DISPOSE_TIMEOUT_MS = 5000
/** How long a leaving member looks for a seed that can take over its store. */
const LAST_JOIN_TIMEOUT_MS = 1000

type CloseStage = Extract<keyof MemberPart, `close${string}`>
type LeaveStage = Exclude<keyof MemberPart, CloseStage | 'follow'>

type WaitOptions = Parameters<MemberShutdown['leave']>[0]

/** What a leave needs from its `Memberlist`, which documents these members. */
interface Member {
  readonly phase: string
  readonly isNameInUse: boolean
  readonly hasPendingMoves: boolean
  joinLast(signal: AbortSignal, evenIfNeverJoined: boolean): Promise<void>
  finishMoves(signal: AbortSignal): Promise<void>
}

/** The steps of membership itself. */
interface OwnSteps {
  announce(timeoutMs: number): Promise<SpreadResult>
  close(): Promise<void>
}

const isLoss = (error: unknown): boolean => Object(error).code === 'WRITES_UNCONFIRMED'

export class Shutdown implements MemberShutdown {
  flushTimeoutMs = leaveDefaults.flushTimeoutMs
  goodbyeTimeoutMs = leaveDefaults.goodbyeTimeoutMs
  /** How far the announcement got. */
  spread: SpreadResult = 'timeout'
  readonly #memberlist: Member
  readonly #settings: MemberlistSettings
  readonly #own: OwnSteps
  #parts: readonly MemberPart[] = []
  /** The errors of the leave's steps, in order. */
  readonly #failures: unknown[] = []
  readonly #disposeTimeout = new AbortController()
  // Invariant: each is set at most once, and `#leaving` settles only after `#closing`.
  #leaving: Promise<void> | undefined
  #closing: Promise<void> | undefined

  constructor(memberlist: Member, settings: MemberlistSettings, own: OwnSteps) {
    this.#memberlist = memberlist
    this.#settings = settings
    this.#own = own
  }

  get hasParts(): boolean {
    return this.#parts.length > 0
  }

  get isLeaving(): boolean {
    return this.#leaving !== undefined
  }

  get isClosing(): boolean {
    return this.#closing !== undefined
  }

  add(part: MemberPart): () => void {
    this.#parts = [...this.#parts, part]
    return () => {
      this.#parts = this.#parts.filter((other) => other !== part)
    }
  }

  leave(options: WaitOptions): Promise<void> {
    this.#leaving ??= this.#closing ?? this.#leave(options)
    return this.#parts.reduce((leaving, { follow }) => follow?.(leaving) ?? leaving, this.#leaving)
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async dispose(): Promise<void> {
    const { system, hasInjectedSystem, logger } = this.#settings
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
    const limit = new TimeLimit(this.#settings.system, timeoutMs, cutShort)
    const { isNameInUse } = this.#memberlist
    const leave: Leave = { limit, flushLimit: limit, isNameInUse, seedRetry: 'never', stored: Promise.resolve() }
    await this.#run(leave, 'stop', 'leaveRings', 'unpublish', 'prepare')
    await this.#attempt(() => this.#findPeers(leave))
    await this.#run(leave, 'startHandover', 'drain', 'awaitHandover', 'sayGoodbye')
    // Peers would apply the announcement to the other member with this name.
    if (!leave.isNameInUse) {
      await this.#run(leave, 'beforeAnnouncement')
      await this.#attempt(() => this.#announce(limit))
      await this.#run(leave, 'afterAnnouncement')
    }
    await this.#run(leave, 'finishHandover', 'finishCalls')
    // A `close()` interrupts the leave on purpose, so the steps that it has failed are no error.
    const failures = this.#closing ? [] : [...this.#failures]
    await this.close().catch((error: unknown) => failures.unshift(error))
    const loss = this.#failures.find(isLoss)
    if (loss || failures.length > 0) throw loss ?? failures[0]
  }

  async #findPeers(leave: Leave): Promise<void> {
    const memberlist = this.#memberlist
    const { limit, seedRetry } = leave
    if (seedRetry !== 'never' && !leave.isNameInUse)
      await limit
        .part(LAST_JOIN_TIMEOUT_MS)
        .run((signal) => memberlist.joinLast(signal, seedRetry === 'if-lost-or-unjoined'))
    leave.flushLimit = limit.part(this.flushTimeoutMs || Number.POSITIVE_INFINITY)
    // Wait for members that have just restarted at a new address. They are still listed as left, but may be the only
    // ones that can receive the store.
    if (memberlist.hasPendingMoves) await leave.flushLimit.run((signal) => memberlist.finishMoves(signal))
  }

  async #announce(limit: TimeLimit): Promise<void> {
    const timeoutMs = limit.atMost(this.goodbyeTimeoutMs)
    const announced = this.#own.announce(timeoutMs).then((spread) => (this.spread = spread))
    await (timeoutMs === 0 ? announced : limit.allows(announced))
  }

  async #run(leave: Leave, ...stages: LeaveStage[]): Promise<void> {
    for (const stage of stages) {
      const steps = this.#parts.flatMap((part) => part[stage] ?? [])
      await Promise.all(steps.map((step) => this.#attempt(() => step(leave))))
    }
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
    const stepsOf = (...stages: CloseStage[]): (() => unknown)[] =>
      stages.flatMap((stage) => this.#parts.flatMap((part) => part[stage] ?? []))
    const steps = [
      ...stepsOf('closeClients', 'closeStore', 'closeMessaging'),
      () => this.#own.close(),
      ...stepsOf('closeFiles', 'closed'),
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
