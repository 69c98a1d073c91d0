/**
 * What each member has certainly received: a lower bound, derived from its own edits, its reads, and the time for which
 * it has been connected to others. It uses no timestamp of the store.
 */
import { type Fault, HOUR_MS, type Key, SETTLE_MS, SNAPSHOT_MS } from './case.ts'
import type { Moment } from './history.ts'

/** A change reaches a member on an established connection within this time. */
const SPREAD_MS = 3000
/**
 * Duration of an anti-entropy round with a member that has just been partitioned. It delays the repair of older
 * differences.
 */
const STALLED_ROUND_MS = 60_000
/** The store checks for due log records every 10 s of elapsed time, whatever the wall clock does. */
const LOG_LAG_MS = 11_000
/** Timestamps further ahead than this may be refused. The limit is an hour; the rest allows for rounding and delays. */
export const PLAUSIBLE_MS = HOUR_MS - 5000

/** A write or deletion of one part of a key. */
export interface Operation {
  readonly key: Key
  /** The affected part, or `undefined` for the whole key. */
  readonly part: string | undefined
  /** The written value, or `undefined` for a deletion. */
  readonly value: number | undefined
  readonly member: number
  /** Identifier of the writing process, unique across members. */
  readonly process: number
  readonly atMs: number
  /**
   * Bounds of the wall-clock expiry time. They differ only if the model cannot determine which write the operation
   * continues.
   */
  readonly deadline: Deadline
  /**
   * Upper bound of the operation's timestamp: its writer's clock, or the timestamp of an operation that it must follow.
   */
  readonly datedMs: number
  /** Identifies the saved value, if the operation is a write-back. */
  readonly copy: number | undefined
  /** Operations that the writer had already seen, and that therefore cannot override this one. */
  readonly follows: ReadonlySet<Operation>
  /** Writes that must not be visible once this operation has arrived. */
  readonly replaces: ReadonlySet<Operation>
  /** Whether the store is allowed to ignore the operation. */
  readonly isOptional: boolean
  /** Whether the writer's clock was more than an hour off and the writer was warned. Such an operation is optional. */
  readonly isExcused: boolean
  /**
   * Whether the operation is excused because its writer's clock was behind. It may then be ordered before the writes
   * that it replaces.
   */
  readonly isBackdated: boolean
  /** Whether some member's clock has passed the deadline. */
  hasLapsed: boolean
  /**
   * Whether a fast clock expired the operation early. No copy may then be left, and only the deletion log removes the
   * writes it replaced.
   */
  hasLapsedEarly: boolean
  /**
   * Whether hours passed while a member with a fast clock preferred the operation, so that the others no longer reject
   * it.
   */
  hasMatured: boolean
}

export interface Deadline {
  readonly earliestMs: number
  readonly latestMs: number
}

export class Member {
  offsetMs = 0
  /** Identifier of the running process, or `undefined` while the member is stopped. */
  process: number | undefined
  isCutOff = false
  /**
   * Whether the clock was set back while this process ran. The next counter increment may then begin a separate count.
   */
  wasSetBack = false
  /** Time of the member's last start or clock step. */
  disturbedAtMs = 0
  /** The highest timestamp that the member may have used. Later writes may have to be ordered after it. */
  latestOrderMs = 0
  /** The highest offset that each other member's clock has had since the two were last connected for a while. */
  readonly peerOffsetsMs = new Map<Member, number>()
  /** Operations that the member has applied, including expired ones, each with the monotonic time of its arrival. */
  readonly knows = new Map<Operation, number>()
  /** Writes that the member has received, and that have not expired by its own clock since. */
  readonly holds = new Map<Operation, number>()

  /** A member whose clock is far behind may reject or hide an operation whose timestamp appears to be in the future. */
  mayRefuse({ datedMs }: Operation, trueMs: number): boolean {
    return this.offsetMs < 0 && datedMs > trueMs + this.offsetMs + PLAUSIBLE_MS
  }

  /**
   * A member whose clock is ahead may accept an operation that correct clocks reject, and then orders it after their
   * writes.
   */
  mayPrefer({ isExcused, datedMs, hasMatured }: Operation, trueMs: number): boolean {
    return hasMatured || (isExcused && datedMs > trueMs + PLAUSIBLE_MS && this.offsetMs > 0)
  }
}

export class Knowledge {
  readonly members: readonly Member[]
  /** The true time up to which the members have applied their due deletion log records. */
  logCheckedMs = 0
  readonly #skips: { readonly atMs: number; readonly ms: number }[] = []
  readonly #hasDataDir: boolean
  #processCount = 0
  #partitionedAtMs = 0

  constructor(size: number, hasDataDir: boolean) {
    this.members = Array.from({ length: size }, () => new Member())
    this.#hasDataDir = hasDataDir
  }

  apply(fault: Fault, { atMs, trueMs }: Moment): void {
    if (fault.kind === 'skip') {
      this.#skips.push({ atMs, ms: fault.ms })
      for (const member of this.members) {
        member.disturbedAtMs = atMs
        for (const operation of [...member.knows.keys(), ...member.holds.keys()])
          operation.hasMatured ||= fault.ms > HOUR_MS && member.mayPrefer(operation, trueMs - fault.ms)
      }
    } else if (fault.kind === 'partition') {
      if (fault.members.length > 0 || this.members.some(({ isCutOff }) => isCutOff)) this.#partitionedAtMs = atMs
      for (const [index, member] of this.members.entries()) member.isCutOff = fault.members.includes(index)
    } else {
      const member = this.members[fault.member]!
      member.disturbedAtMs = atMs
      member.wasSetBack = fault.kind === 'clock' && (member.wasSetBack || fault.offsetMs < member.offsetMs)
      if (fault.kind === 'clock') member.offsetMs = fault.offsetMs
      else if (fault.kind === 'start') member.process = ++this.#processCount
      else {
        member.process = undefined
        const savedAtMs = !this.#hasDataDir ? -1 : fault.kind === 'crash' ? atMs - SNAPSHOT_MS - 500 : atMs
        for (const known of [member.knows, member.holds])
          for (const [operation, sinceMs] of known) if (sinceMs > savedAtMs) known.delete(operation)
      }
    }
  }

  /** Whether all members have been running and connected for long enough to have the same older data. */
  isSettled({ atMs }: Moment): boolean {
    const isStable = ({ process, isCutOff, disturbedAtMs }: Member): boolean =>
      process !== undefined && !isCutOff && atMs - disturbedAtMs >= SETTLE_MS
    return atMs - this.#partitionedAtMs >= SETTLE_MS && this.members.every(isStable)
  }

  /**
   * The highest clock offset that a member may use for timestamps: its own, or one that two peers have reached, which
   * outvotes it.
   */
  orderOffsetMs({ offsetMs, peerOffsetsMs }: Member): number {
    const [, secondMs = offsetMs] = [...peerOffsetsMs.values()].sort((a, b) => b - a)
    return secondMs - offsetMs > HOUR_MS / 2 ? secondMs : offsetMs
  }

  /** Exchanges sufficiently old operations between connected members, and applies expiry. */
  advance(operations: readonly Operation[], now: Moment): void {
    const recentSkips = this.#skips.filter(({ atMs }) => now.atMs - atMs < LOG_LAG_MS)
    this.logCheckedMs = recentSkips.reduce((trueMs, { ms }) => trueMs - ms, now.trueMs - LOG_LAG_MS)
    const running = this.members.filter(({ process }) => process !== undefined)
    const isRepairDelayed =
      this.members.some(({ isCutOff }) => isCutOff) && now.atMs - this.#partitionedAtMs < STALLED_ROUND_MS + SETTLE_MS
    for (const from of running)
      for (const to of running) {
        if (from === to || from.isCutOff !== to.isCutOff) continue
        const stableAtMs = Math.max(from.disturbedAtMs, to.disturbedAtMs, this.#partitionedAtMs)
        const isSettled = now.atMs - stableAtMs >= SETTLE_MS
        const knownMs = isSettled ? from.offsetMs : (to.peerOffsetsMs.get(from) ?? from.offsetMs)
        to.peerOffsetsMs.set(from, Math.max(knownMs, from.offsetMs))
        if (isSettled) transfer(from, to, now, isRepairDelayed ? stableAtMs + SPREAD_MS : 0)
      }
    for (const member of running) {
      const orderMs = now.trueMs + this.orderOffsetMs(member)
      if (member.latestOrderMs < orderMs || member.latestOrderMs > orderMs + HOUR_MS) member.latestOrderMs = orderMs
    }
    for (const operation of operations)
      for (const member of this.members) {
        if (member.process === undefined || now.trueMs + member.offsetMs < operation.deadline.earliestMs) continue
        operation.hasLapsed = true
        operation.hasLapsedEarly ||= now.trueMs < operation.deadline.earliestMs
        member.holds.delete(operation)
      }
  }
}

/** Transfers the operations that `from` has received since `fromMs`. */
function transfer(from: Member, to: Member, { atMs, trueMs }: Moment, fromMs: number): void {
  for (const kind of ['knows', 'holds'] as const)
    for (const [operation, sinceMs] of from[kind]) {
      if (to[kind].has(operation) || sinceMs < fromMs) continue
      if (atMs - sinceMs < (operation.process === from.process ? SPREAD_MS : SETTLE_MS)) continue
      if (from.mayRefuse(operation, trueMs) || to.mayRefuse(operation, trueMs)) continue
      // While the writer's clock is still skewed, other members reject the operation, so their writes are concurrent
      // with it.
      if (from.offsetMs !== 0 && operation.datedMs > trueMs + to.offsetMs + PLAUSIBLE_MS) continue
      if (kind === 'holds' && isReplacedFromFuture(operation, from, trueMs)) continue
      to[kind].set(operation, atMs)
    }
}

/** Whether a member may have dropped a write for one that correct clocks reject. It can then pass on neither. */
const isReplacedFromFuture = (write: Operation, { holds }: Member, trueMs: number): boolean =>
  [...holds.keys()].some((each) => each.isExcused && each.datedMs > trueMs + PLAUSIBLE_MS && each.replaces.has(write))
