/** The contract between a memberlist, which owns the shutdown of a member, and the parts that are built on it. */
import type { TimeLimit } from './timers.ts'

/** A leave in progress. Its steps share this object. */
export interface Leave {
  /** The caller's timeout and signal. */
  readonly limit: TimeLimit
  /** The limit for pending work: `flushTimeoutMs`, counted from `startHandover`. */
  flushLimit: TimeLimit
  /** Whether another member has this name. Peers then reject this member, and its leave is not announced. */
  isNameInUse: boolean
  /** Set by `prepare` if the member needs a peer: when to try the seeds once more. */
  seedRetry: 'never' | 'if-lost' | 'if-lost-or-unjoined'
  /** Set by `startHandover`. Resolves when a member that stays has the writes so far. */
  stored: Promise<void>
}

type LeaveStep = (leave: Leave) => unknown
type CloseStep = () => unknown

/**
 * The steps of one part, in the order in which they run. A stage runs that step of every part, and ends
 * when all have settled. A step that fails does not stop the others; `leave()` rejects after it has closed the member.
 */
export interface MemberPart {
  /** Ends background work, such as retries of seeds. */
  readonly stop?: LeaveStep
  /** Runs the rings' hooks, which may still write and send, and removes the instances. */
  readonly leaveRings?: LeaveStep
  /** Removes from the store what lasts only as long as this member. */
  readonly unpublish?: LeaveStep
  /** Prepares the handover. The memberlist then looks for peers, as {@link Leave.seedRetry} requests. */
  readonly prepare?: LeaveStep
  /** Starts to hand over the store, without waiting for it. */
  readonly startHandover?: LeaveStep
  /** Finishes pending messages, requests and handlers. */
  readonly drain?: LeaveStep
  /** Waits for the handover, including what was written during the drain. */
  readonly awaitHandover?: LeaveStep
  /** Notifies the connected peers. */
  readonly sayGoodbye?: LeaveStep
  /** Announces the leave in another program's protocol. Skipped if the name is in use, like the announcement. */
  readonly beforeAnnouncement?: LeaveStep
  /** Handles the calls that crossed the announcement. Skipped if the name is in use. */
  readonly afterAnnouncement?: LeaveStep
  /** Rejects further writes and delivers the last ones. Throws WRITES_UNCONFIRMED if they end with this member. */
  readonly finishHandover?: LeaveStep
  /** Waits for the application's last calls, and warns of the work that closing will interrupt. */
  readonly finishCalls?: LeaveStep

  /** Closes what uses the store or messaging. The steps from here on also run for a `close()` without a leave. */
  readonly closeClients?: CloseStep
  readonly closeStore?: CloseStep
  /** The memberlist itself closes after this stage. */
  readonly closeMessaging?: CloseStep
  /**
   * Saves and unlocks the files, to which the store and the memberlist no longer write. Throws WRITES_UNCONFIRMED if
   * the writes depended on that save. Only `leave()` reports that error.
   */
  readonly closeFiles?: CloseStep
  /** Runs when everything is closed. */
  readonly closed?: CloseStep

  /** Wraps the promise that a caller of `leave()` gets, so that `drain` need not wait for a handler that awaits it. */
  readonly follow?: (leaving: Promise<void>) => Promise<void>
}

/** The shutdown of a member, as its parts see it: `memberlist.shutdown`. */
export interface MemberShutdown {
  /** How long a leave waits for pending work, in milliseconds; 0 means no limit. */
  flushTimeoutMs: number
  /** How long a leave waits for its announcement to be gossiped, in milliseconds. */
  goodbyeTimeoutMs: number
  /** Whether a leave has begun. It does not run the hooks of a ring that is joined afterwards. */
  readonly isLeaving: boolean
  readonly isClosing: boolean
  /** Registers the steps of a part. Returns a function that removes them, for a part that is closed earlier. */
  add(part: MemberPart): () => void
  /** Runs all steps, once. The caller has validated the options. */
  leave(options: { readonly timeoutMs?: number | undefined; readonly signal?: AbortSignal | undefined }): Promise<void>
  /** Leaves with a short timeout, and closes. */
  dispose(): Promise<void>
}

export const leaveDefaults = { flushTimeoutMs: 10_000, goodbyeTimeoutMs: 20_000 }
