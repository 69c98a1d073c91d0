/** The record of every call, kept outside the members, and the invariants of the three levels of durability. */
import type { World } from '@hearsay/simulator'
import { Journal } from '../harness/journal.ts'
import { SETTING_KEY, type Setup } from './setup.ts'

const DEFAULT_SAVE_INTERVAL_MS = 5000
const DEFAULT_IDLE_MS = 300_000
const METHOD_TIMEOUT_MS = 10_000
/** Allowance for the round trips of a handover, a load and a save. */
const LATENCY_MS = 250
/** Time for which the last host must retry a failing save, less the longest acceptable pause between attempts. */
const MIN_RETRY_MS = 25_000
/** Allowance for saving a copy after the last attempt to deliver it, including the pause between attempts. */
const TAKE_BACK_MS = 500
/** docs/reference/sharding.md, "Doubtful copies": how long a holder that was absent waits for the other hosts. */
const REUNION_MS = 5000
const NEVER = Number.POSITIVE_INFINITY

export interface Process {
  readonly label: string
  readonly isStopping: boolean
  readonly crashedAtMs: number | undefined
}

export interface Write {
  readonly key: string
  readonly ops: readonly number[]
  readonly setting: number
  readonly by: Process
  readonly sentAtMs: number
  /** What the same process last loaded or saved. */
  readonly stored: readonly number[] | undefined
}

/** A period in which one process, or all of them, could not save. */
interface Outage {
  readonly fromMs: number
  readonly toMs: number
  readonly of: Process | undefined
  /** When the process met a host again that it has to ask before it saves. */
  reunitedAtMs?: number
}

/** An append that has run. Times of events that have not happened are {@link NEVER}. */
interface Op {
  readonly id: number
  readonly key: string
  readonly ranOn: Process
  /** The state that its method saw. */
  readonly predecessors: readonly number[]
  /** The processes whose copy contains it. */
  readonly holders: Set<Process>
  /** All processes whose copy has ever contained it. */
  readonly pastHolders: Set<Process>
  /** When it ran, or was last merged into another copy. */
  appliedAtMs: number
  committedAtMs: number
  /** When the discard of a copy of its key was first logged. */
  reportedAtMs: number
  /** When a leaving holder last failed to deliver it to a crashed receiver. */
  undeliveredAtMs?: number
  /** When a method last ran on a copy that contains it. */
  usedAtMs: number
  /** The process whose write has last contained it. */
  savedBy?: Process
  overwrittenBy: Write | undefined
}

export class Ledger extends Journal {
  readonly #setup: Setup
  /** The operations that no audit has found missing. */
  readonly #ops = new Map<number, Op>()
  readonly #ran = new Set<number>()
  readonly #acknowledged = new Set<number>()
  readonly #rejections = new Map<number, string>()
  readonly #outages: Outage[] = []
  /** The contents of every committed write. */
  readonly #committed = new Set<string>()
  /** The contents of the saves that have not succeeded. Repeating one is right, even if it has committed. */
  readonly #unconfirmed = new Set<string>()
  /** Every value that the row of {@link SETTING_KEY} has had. */
  readonly #settings: number[] = [0]
  /** The calls that have set a value, in the order in which they ran. */
  readonly #sets: { readonly id: number; readonly value: number; readonly on: Process }[] = []
  #lastId = 0
  /** The processes on the smaller side of this episode's partition or pause. */
  readonly #isolated = new Set<Process>()
  /** When the two sides last found each other, or were reconnected. */
  #metAtMs = NEVER
  #healedAtMs = NEVER
  /** The periods after a partition in which a process that had kept its database waited to meet the other hosts. */
  readonly #reunions: Outage[] = []
  #seedless: Process | undefined
  #stoppedAtMs = NEVER
  #hadFault = false

  constructor(world: World, setup: Setup) {
    super(world)
    this.#setup = setup
  }

  /** Time within which a change must reach a working database. */
  get saveDeadlineMs(): number {
    return (this.#setup.saveIntervalMs ?? DEFAULT_SAVE_INTERVAL_MS) + LATENCY_MS
  }

  /** Begins an episode. The partition or full stop of an earlier one no longer permits a loss. */
  beginEpisode(name: string): void {
    this.trace(`episode: ${name}`)
    this.count(`episodes: ${name}`)
    this.#isolated.clear()
    this.#seedless = undefined
    this.#stoppedAtMs = NEVER
  }

  split(isolated: readonly Process[]): void {
    for (const process of isolated) this.#isolated.add(process)
    this.#metAtMs = NEVER
    this.#hadFault = true
  }

  /** Records the end of a partition or pause. */
  healed(): void {
    this.#healedAtMs = this.#metAtMs = this.now
  }

  /** Records that a member has seen another one join or return. */
  met(): void {
    this.#metAtMs = this.now
  }

  /** Records the restart of a member without seeds, which is a cluster of its own until the others find it. */
  startedAlone(process: Process): void {
    this.split([process])
    this.#seedless = process
  }

  crashed({ label }: Process): void {
    this.trace(`${label} crashes`)
    this.#hadFault = true
  }

  fullStop(): void {
    this.#stoppedAtMs = this.now
  }

  outage(durationMs: number, of?: Process): void {
    this.#outages.push({ fromMs: this.now, toMs: this.now + durationMs, of })
    this.#hadFault = true
  }

  /** Records that a process sees a member return that it had declared dead. */
  reunited(process: Process): void {
    const absence = this.#outages.findLast(({ of }) => of === process)
    if (absence && this.now >= absence.toMs && this.now <= absence.toMs + REUNION_MS) absence.reunitedAtMs = this.now
    else if (this.now >= this.#healedAtMs && this.now <= this.#healedAtMs + REUNION_MS)
      this.#reunions.push({ fromMs: this.#healedAtMs, toMs: this.now, of: process })
  }

  newOp(): number {
    return ++this.#lastId
  }

  ran(key: string, id: number, predecessors: readonly number[], on: Process): void {
    this.trace(`${on.label} appends ${id} to ${key} ${summary(predecessors)}`)
    this.require(!this.#ran.has(id), 'at-most-once', () => `operation ${id} of ${key} ran twice`)
    this.#ran.add(id)
    this.#ops.set(id, {
      id,
      key,
      ranOn: on,
      predecessors: [...predecessors],
      holders: new Set([on]),
      pastHolders: new Set([on]),
      appliedAtMs: this.now,
      committedAtMs: NEVER,
      reportedAtMs: NEVER,
      usedAtMs: this.now,
      overwrittenBy: undefined,
    })
    for (const op of this.#known(predecessors)) hold(op, on)
    this.used(predecessors)
  }

  /** Records that a method has run on a copy with these operations, which therefore is not idle. */
  used(ids: readonly number[]): void {
    for (const op of this.#known(ids)) op.usedAtMs = this.now
  }

  ranSet(id: number, value: number, held: number, on: Process): void {
    this.trace(`${on.label} sets ${held} to ${value} in call ${id}`)
    this.count(value === held ? 'sets of the value held' : 'sets of a new value')
    this.#sets.push({ id, value, on })
  }

  /**
   * Begins a durable call that sets a value, and returns the check of its acknowledgement: at some time during the
   * call, the row had that value, or that of a later call on the same holder, with which it can have shared a save.
   */
  setting(id: number): () => void {
    const from = this.#settings.length - 1
    return () => {
      const since = this.#sets.slice(this.#sets.findIndex((each) => each.id === id))
      const isInRow = since.some(({ value, on }) => on === since[0]!.on && this.#settings.includes(value, from))
      this.require(isInRow, 'nothing-lost', () => `call ${id} resolved, but the row never had its value`)
    }
  }

  merged(ids: readonly number[], on: Process): void {
    for (const op of this.#known(ids)) {
      op.appliedAtMs = this.now
      hold(op, on)
    }
  }

  /** Records that a copy is being sent. Call the result with whether the receiver acknowledged it. */
  moving(key: string, from: Process, to: Process): (isAcknowledged: boolean) => void {
    const ops = this.#opsOf(key).filter(({ holders }) => holders.has(from))
    for (const op of ops) hold(op, to)
    return (isAcknowledged) => {
      this.trace(`${from.label} ${isAcknowledged ? 'has moved' : 'failed to move'} ${key} to ${to.label}`)
      for (const { holders } of ops) holders.delete(isAcknowledged ? from : to)
      if (!isAcknowledged && from.isStopping && to.crashedAtMs !== undefined)
        for (const op of ops) op.undeliveredAtMs = this.now
    }
  }

  /** Checks a call of `save`. */
  saving({ key, ops, by, stored }: Write): void {
    if (key === SETTING_KEY) return
    // After a fault, a process may not know what another one has saved.
    const isUnchanged =
      ops.length === 0 || `${ops}` === `${stored}` || (!this.#hadFault && this.#committed.has(`${ops}`))
    const isRetry = this.#unconfirmed.has(`${ops}`)
    this.#unconfirmed.add(`${ops}`)
    this.require(
      !isUnchanged || (isRetry && this.#hadFault),
      'unchanged-not-saved',
      () => `${by.label} saves ${key} ${summary(ops)}`,
    )
  }

  confirmed({ ops, sentAtMs }: Write): void {
    if (this.now - sentAtMs < METHOD_TIMEOUT_MS) this.#unconfirmed.delete(`${ops}`)
  }

  committed(write: Write, previous: readonly number[]): void {
    this.trace(`database commits ${write.key} ${summary(write.ops)} of ${write.by.label}`)
    if (write.key === SETTING_KEY) this.#settings.push(write.setting)
    this.#committed.add(`${write.ops}`)
    for (const op of this.#known(previous)) op.overwrittenBy = write
    for (const op of this.#known(write.ops)) {
      op.committedAtMs = Math.min(op.committedAtMs, this.now)
      op.savedBy = write.by
      op.overwrittenBy = undefined
    }
  }

  /** Records a logged discard. Only the last host without `save` may log one for all keys. */
  reported(key: string | undefined): void {
    this.require(this.#hadFault || this.#isMemoryErased, 'no-false-alarm', () => `a discard of ${key} was logged`)
    for (const op of this.#ops.values())
      if (op.key === key || this.#isMemoryErased) op.reportedAtMs = Math.min(op.reportedAtMs, this.now)
  }

  acknowledged(key: string, id: number): void {
    this.#acknowledged.add(id)
    this.count('appends that resolved')
    this.require(this.#ran.has(id), 'nothing-lost', () => `operation ${id} of ${key} resolved without running`)
    this.replied(key, [id])
  }

  /** Checks the operations that a reply has shown to its caller. */
  replied(key: string, ids: readonly number[]): void {
    if (this.#setup.level !== 'durable') return
    for (const { id, committedAtMs } of this.#known(ids))
      this.require(committedAtMs < NEVER, 'saved-before-reply', () => `operation ${id} of ${key} is not saved`)
  }

  rejected(key: string, id: number, code: string): void {
    const what = `call ${id} of ${key} rejected with ${code}`
    this.trace(what)
    this.count(`rejected: ${code}`)
    this.#rejections.set(id, code)
    this.require(this.#hadFault, 'no-failure', () => what)
  }

  /** Compares the state of a key with the ledger, once all faults have healed and all calls have settled. */
  audit(key: string, state: readonly number[]): void {
    this.trace(`audit of ${key} ${summary(state)}`)
    const present = new Set(state)
    this.require(present.size === state.length, 'at-most-once', () => `${key} has duplicates: ${state}`)
    const ops = this.#opsOf(key)
    for (const op of ops) {
      if (!this.#acknowledged.has(op.id)) this.#checkRejection(op, present.has(op.id))
      else if (this.#setup.level === 'saved') this.#checkDeadline(op)
      if (this.#acknowledged.has(op.id) && !present.has(op.id)) this.#checkLoss(op)
    }
    for (const op of ops) {
      if (!present.has(op.id)) this.#ops.delete(op.id)
      // A crash or a discard that an operation has survived cannot explain its later loss.
      if (this.#setup.level === 'memory') op.reportedAtMs = NEVER
      for (const holder of op.holders) if (holder.crashedAtMs !== undefined) op.holders.delete(holder)
      op.appliedAtMs = Math.max(op.appliedAtMs, op.committedAtMs < NEVER ? op.committedAtMs : 0)
    }
  }

  get #isMemoryErased(): boolean {
    return this.#setup.level === 'memory' && this.#stoppedAtMs < NEVER
  }

  #checkRejection({ id, key, committedAtMs }: Op, isPresent: boolean): void {
    const code = this.#rejections.get(id)
    if (code === undefined || code === 'OUTCOME_UNKNOWN') return
    const isUndone = code === 'NOT_SAVED' && !isPresent && committedAtMs === NEVER
    this.require(isUndone, 'honest-error', () => `operation ${id} of ${key} took effect despite ${code}`)
  }

  /** A holder can crash at any time, so an overdue change is a violation even if it was saved in the end. */
  #checkDeadline(op: Op): void {
    const endMs = Math.min(op.committedAtMs, op.reportedAtMs, crashOf(op), this.now)
    // A leaving member hands over without waiting for the database, and saves only once it gives up on the receiver.
    if (op.undeliveredAtMs !== undefined && endMs <= op.undeliveredAtMs + TAKE_BACK_MS) return
    const waitsMs = this.#reunions
      .filter(({ of }) => op.pastHolders.has(of!))
      .map(({ fromMs, toMs }) => Math.min(toMs, endMs) - Math.max(fromMs, op.appliedAtMs))
    const unsavedMs = this.#longestUptime(op, op.appliedAtMs, endMs) - Math.max(0, ...waitsMs)
    const what = (): string => `operation ${op.id} of ${op.key} was unsaved for ${Math.round(unsavedMs)} ms of uptime`
    this.require(unsavedMs <= this.saveDeadlineMs, 'saved-in-time', what)
  }

  #checkLoss(op: Op): void {
    const cause = this.#permittedCause(op)
    const what = (): string => `${op.key} lacks operation ${op.id}`
    this.count(`lost: ${cause ?? 'without cause'}`)
    this.require(cause !== undefined, 'nothing-lost', what)
    if (cause === 'conflict' || cause === 'full stop') this.require(op.reportedAtMs < NEVER, 'loss-reported', what)
  }

  #permittedCause(op: Op): 'crash' | 'conflict' | 'full stop' | 'blind write' | undefined {
    const { level, merges } = this.#setup
    if (level === 'durable') return undefined
    if (crashOf(op) < op.committedAtMs) return 'crash'
    if (op.overwrittenBy && this.#mayOverwrite(op.overwrittenBy, op)) {
      if (this.#mayGoUnnoticed(op.overwrittenBy, op)) return 'blind write'
      return merges ? undefined : 'conflict'
    }
    if (this.#isMemoryErased || this.#couldNotBeSavedAtStop(op)) return 'full stop'
    // A failed save can still commit after its copy was discarded in a conflict.
    if (op.committedAtMs < op.reportedAtMs || merges) return undefined
    // No database decides here, so the copies of a member that restarted empty must not win.
    if (level === 'memory' && this.#seedless && op.ranOn !== this.#seedless) return undefined
    // A save that commits after its process has ended competes with the next holder, like the other side of a
    // partition.
    const isOrphan = (rival: Op): boolean => rival.committedAtMs < NEVER && crashOf(rival) < rival.committedAtMs
    return this.#rivalsOf(op).some((rival) => this.#isolated.size > 0 || isOrphan(rival)) ? 'conflict' : undefined
  }

  #couldNotBeSavedAtStop(op: Op): boolean {
    const fromMs = this.#stoppedAtMs
    const toMs = fromMs + MIN_RETRY_MS
    return op.committedAtMs > toMs && this.#longestUptime(op, fromMs, toMs) === 0
  }

  /**
   * Whether an unconditional write replaced the changes of the other side of a partition with its own.
   * A process that was absent when the row changed has to check it first.
   */
  #mayOverwrite({ by, sentAtMs, ops }: Write, op: Op): boolean {
    const wasAbsent = this.#outages.some(({ of, toMs }) => of === by && op.committedAtMs < toMs && toMs <= sentAtMs)
    // A copy can change sides in a handover, before the partition or after it.
    const hasOtherSide = this.#rivalsOf(op).some(
      ({ id, ranOn }) => ops.includes(id) && (this.#areApart(ranOn, op.ranOn) || this.#areApart(by, op.savedBy!)),
    )
    return this.#setup.versioning === 'none' && hasOtherSide && !wasAbsent
  }

  /**
   * docs/reference/sharding.md, "Conflicts": an overwritten copy goes to `onConflict` when the partition ends, provided
   * that it is still in memory and the host that overwrote it is still running.
   */
  #mayGoUnnoticed({ by, sentAtMs }: Write, { savedBy, usedAtMs }: Op): boolean {
    const endMs = this.#metAtMs + REUNION_MS
    if (!this.#areApart(by, savedBy!) || sentAtMs > endMs) return false
    const mayBeUnloaded = usedAtMs + (this.#setup.idleMs ?? DEFAULT_IDLE_MS) <= endMs
    return mayBeUnloaded || savedBy!.isStopping || by.isStopping
  }

  #areApart(first: Process, second: Process): boolean {
    return this.#isolated.has(first) !== this.#isolated.has(second)
  }

  /** The operations that ran on another copy: neither saw the other. */
  #rivalsOf({ id, key, predecessors }: Op): Op[] {
    return this.#opsOf(key).filter(
      (other) => other.id !== id && !other.predecessors.includes(id) && !predecessors.includes(other.id),
    )
  }

  /** The longest part of a period in which the holders of an operation ran and had a working database. */
  #longestUptime({ pastHolders }: Op, startMs: number, endMs: number): number {
    let longestMs = 0
    let upSinceMs = startMs
    for (const { fromMs, toMs, of, reunitedAtMs = toMs } of this.#outages) {
      if (of !== undefined && !pastHolders.has(of)) continue
      longestMs = Math.max(longestMs, Math.min(fromMs, endMs) - upSinceMs)
      upSinceMs = Math.max(upSinceMs, reunitedAtMs)
    }
    return Math.max(longestMs, endMs - upSinceMs)
  }

  #known(ids: readonly number[]): Op[] {
    return ids.map((id) => this.#ops.get(id)).filter((op) => op !== undefined)
  }

  #opsOf(key: string): Op[] {
    return Array.from(this.#ops.values()).filter((op) => op.key === key)
  }
}

/** A state in the trace: its length and last operation. */
export const summary = (ops: readonly number[]): string => `(${ops.length} ops, last ${ops.at(-1) ?? 'none'})`

const crashOf = ({ holders }: Op): number => Math.min(...Array.from(holders, ({ crashedAtMs }) => crashedAtMs ?? NEVER))

function hold({ holders, pastHolders }: Op, holder: Process): void {
  holders.add(holder)
  pastHolders.add(holder)
}
