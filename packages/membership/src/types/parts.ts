/**
 * The parts that are built on a memberlist. Each fills its slot when it is created, and finds the others there when
 * the member starts, so neither the order of creation nor an omitted argument changes what a member does.
 */
import type { Capability, TimeLimit } from '@hearsay/runtime/internal'
import type { IncarnationStore } from './incarnation-store.ts'
import type { MemberProblem } from './problems.ts'

export interface Parts {
  /** Set by a `SeedJoiner`. */
  seeds?: { stop(): void }
  messaging?: MessagingPart
  store?: StorePart
  rings?: RingsPart
  /** Announces the leave in another program's protocol. */
  serf?: { leave(limit: TimeLimit): Promise<unknown> }
}

export interface SeedStatus {
  readonly seed: string
  readonly outcome: 'pending' | 'joined' | 'failed'
  readonly reason?: string
  readonly code?: 'NAME_IN_USE'
}

interface Part {
  /** The object that the application has created. */
  readonly api: object
  /** What the part adds to a node, under the names that it has there. */
  readonly methods: object
  /** What the member advertises for this part, unless the application has a delegate protocol of its own. */
  readonly capabilities?: readonly Capability[]
}

interface MeasuredPart extends Part {
  problems(): readonly MemberProblem[]
  metrics(): object
}

export interface RingsPart extends Part {
  /** Connects to the other parts, before the member listens. */
  connect(): void
  problems(): readonly MemberProblem[]
}

export interface MessagingPart extends MeasuredPart {
  /** Buffers what arrives for the application, until `release`. */
  hold(): void
  /** Resolves when the other members list this one. */
  announce(signal: AbortSignal | undefined): Promise<void>
  release(): void
  /** Ends the background work that would contact peers during the leave. */
  prepareLeave(): void
  /** Finishes pending messages, requests and handlers. Requests are admitted until `stored` resolves. */
  drain(limit: TimeLimit, stored: Promise<void>): Promise<void>
  sayGoodbye(limit: TimeLimit): Promise<void>
  /** Handles the calls that have crossed the announcement. */
  finishLateCalls(limit: TimeLimit, flushLimit: TimeLimit): Promise<void>
  /** Waits for the application's last calls if `mayWait`, and warns of the work that closing will interrupt. */
  finishLastCalls(limit: TimeLimit, mayWait: boolean): Promise<void>
  /** Wraps the promise of a `leave()`, so that `drain` need not wait for a handler that awaits it. */
  follow(leaving: Promise<void>): Promise<void>
  close(): void
  /** Ends the application's listeners, after the memberlist has delivered its last events. */
  closeListeners(): void
}

export interface StorePart extends MeasuredPart {
  /** How long a leave waits for pending work, in milliseconds; 0 means no limit. */
  readonly flushTimeoutMs: number | undefined
  readonly isMergingState: boolean
  readonly hasRestoredData: boolean
  /** The directory in which the store is saved. */
  readonly files:
    | { readonly path: string; readonly incarnationStore: IncarnationStore; open(): Promise<void> }
    | undefined
  /** Connects to the other parts, before the member listens. */
  connect(): void
  /** Resolves when the state of the seeds is readable. */
  loadState(signal: AbortSignal | undefined): Promise<void>
  /** Removes what lasts only as long as this member. */
  unpublish(): Promise<unknown>
  /** Returns when a leaving member should try its seeds once more, to find a peer for the store. */
  seedRetry(): 'never' | 'if-lost' | 'if-lost-or-unjoined'
  /** Resolves when a member that stays has the writes so far. */
  startHandover(limit: TimeLimit, isNameInUse: boolean): Promise<void>
  /** Waits for the handover, including what was written during the drain. */
  awaitHandover(): Promise<void>
  /** Rejects further writes, and delivers the last ones. */
  finishHandover(): Promise<void>
  close(): void
  /** Saves and unlocks the files. Throws WRITES_UNCONFIRMED if writes end with this member. */
  closeFiles(): Promise<void>
}
