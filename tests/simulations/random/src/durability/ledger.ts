/** The record of every call, kept outside the members, and the invariants of a state with and without `save`. */
import type { World } from '@hearsay/simulator'
import { Journal } from '../harness/journal.ts'
import { SETTING_KEY, type Setup } from './setup.ts'

export interface Process {
  readonly label: string
  readonly crashedAtMs: number | undefined
}

export interface Write {
  readonly key: string
  readonly ops: readonly number[]
  readonly setting: number
  readonly by: Process
}

/** An append that has run. */
interface Op {
  readonly id: number
  readonly key: string
  readonly ranOn: Process
  /** The state that its method saw. */
  readonly predecessors: readonly number[]
  /** The processes whose copy contains it. */
  readonly holders: Set<Process>
  isCommitted: boolean
  /** Whether the discard of a copy of its key has been logged. */
  isReported: boolean
}

export class Ledger extends Journal {
  readonly #setup: Setup
  /** The operations that no audit has found missing. */
  readonly #ops = new Map<number, Op>()
  readonly #ran = new Set<number>()
  readonly #acknowledged = new Set<number>()
  /** The operations whose method threw after it had appended them. */
  readonly #thrown = new Set<number>()
  readonly #rejections = new Map<number, string>()
  /** Every value that the row of {@link SETTING_KEY} has had. */
  readonly #settings: number[] = [0]
  /** The calls that have set a value, in the order in which they ran. */
  readonly #sets: { readonly id: number; readonly value: number; readonly on: Process }[] = []
  #lastId = 0
  /** The processes on the smaller side of this episode's partition or pause. */
  readonly #isolated = new Set<Process>()
  #seedless: Process | undefined
  #hasStopped = false
  #hadFault = false

  constructor(world: World, setup: Setup) {
    super(world)
    this.#setup = setup
  }

  /** Begins an episode. The partition or full stop of an earlier one no longer permits a loss. */
  beginEpisode(name: string): void {
    this.trace(`episode: ${name}`)
    this.count(`episodes: ${name}`)
    this.#isolated.clear()
    this.#seedless = undefined
    this.#hasStopped = false
  }

  split(isolated: readonly Process[]): void {
    for (const process of isolated) this.#isolated.add(process)
    this.#hadFault = true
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
    this.#hasStopped = true
  }

  databaseFailed(): void {
    this.#hadFault = true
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
      isCommitted: false,
      isReported: false,
    })
    this.merged(predecessors, on)
    this.#checkUndone(key, predecessors)
  }

  threw(key: string, id: number, on: Process): void {
    this.trace(`${on.label} appends ${id} to ${key}, and throws`)
    this.count('methods that threw')
    this.#thrown.add(id)
  }

  ranSet(id: number, value: number, held: number, on: Process): void {
    this.trace(`${on.label} sets ${held} to ${value} in call ${id}`)
    this.count(value === held ? 'sets of the value held' : 'sets of a new value')
    this.#sets.push({ id, value, on })
  }

  /**
   * Begins a call that sets a value, and returns the check of its acknowledgement: at some time during the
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

  /** Begins a call that `reads` does not list, and returns the check that its result lacks no earlier call. */
  reading(key: string): (ids: readonly number[]) => void {
    const earlier = this.#opsOf(key).filter(({ id }) => this.#acknowledged.has(id))
    return (ids) => {
      const missing = earlier.find(({ id }) => !ids.includes(id))
      this.require(!missing, 'fresh-result', () => `a result of ${key} lacks operation ${missing!.id}`)
    }
  }

  merged(ids: readonly number[], on: Process): void {
    for (const { holders } of this.#known(ids)) holders.add(on)
  }

  /** Records that a copy is being sent. Call the result with whether the receiver acknowledged it. */
  moving(key: string, from: Process, to: Process): (isAcknowledged: boolean) => void {
    const ops = this.#opsOf(key).filter(({ holders }) => holders.has(from))
    for (const { holders } of ops) holders.add(to)
    return (isAcknowledged) => {
      this.trace(`${from.label} ${isAcknowledged ? 'has moved' : 'failed to move'} ${key} to ${to.label}`)
      for (const { holders } of ops) holders.delete(isAcknowledged ? from : to)
    }
  }

  /** Checks a call of `save`. */
  saving({ key, ops, by }: Write): void {
    if (key === SETTING_KEY) return
    const isChanged = this.#known(ops).some(({ isCommitted }) => !isCommitted)
    this.require(isChanged, 'unchanged-not-saved', () => `${by.label} saves ${key} ${summary(ops)}`)
    this.#checkUndone(key, ops)
  }

  committed({ key, ops, setting, by }: Write): void {
    this.trace(`database commits ${key} ${summary(ops)} of ${by.label}`)
    if (key === SETTING_KEY) this.#settings.push(setting)
    for (const op of this.#known(ops)) op.isCommitted = true
  }

  /** Records a logged discard. Only the last host may log one for all keys. With `save`, there is nothing to lose. */
  reported(key: string | undefined): void {
    const isPlausible = this.#setup.level === 'memory' && (this.#hadFault || this.#hasStopped)
    this.require(isPlausible, 'no-false-alarm', () => `a discard of ${key} was logged`)
    for (const op of this.#ops.values()) op.isReported ||= op.key === key || this.#hasStopped
  }

  acknowledged(key: string, id: number): void {
    this.#acknowledged.add(id)
    this.count('appends that resolved')
    this.require(this.#ran.has(id), 'nothing-lost', () => `operation ${id} of ${key} resolved without running`)
    this.replied(key, [id])
  }

  /** Checks the operations that a reply has shown to its caller. */
  replied(key: string, ids: readonly number[]): void {
    this.#checkUndone(key, ids)
    if (this.#setup.level === 'memory') return
    for (const { id, isCommitted } of this.#known(ids))
      this.require(isCommitted, 'saved-before-reply', () => `operation ${id} of ${key} is not saved`)
  }

  rejected(key: string, id: number, code: string): void {
    const what = `call ${id} of ${key} rejected with ${code}`
    this.trace(what)
    this.count(`rejected: ${code}`)
    this.#rejections.set(id, code)
    this.require(this.#hadFault || (code === 'METHOD_FAILED' && this.#thrown.has(id)), 'no-failure', () => what)
  }

  /** Compares the state of a key with the ledger, once all faults have healed and all calls have settled. */
  audit(key: string, state: readonly number[]): void {
    this.trace(`audit of ${key} ${summary(state)}`)
    const present = new Set(state)
    this.require(present.size === state.length, 'at-most-once', () => `${key} has duplicates: ${state}`)
    this.#checkUndone(key, state)
    const ops = this.#opsOf(key)
    for (const op of ops) {
      if (!this.#acknowledged.has(op.id)) this.#checkRejection(op, present.has(op.id))
      else if (!present.has(op.id)) this.#checkLoss(op)
    }
    for (const op of ops) {
      if (!present.has(op.id)) this.#ops.delete(op.id)
      // A crash or a discard that an operation has survived cannot explain its later loss.
      op.isReported = false
      for (const holder of op.holders) if (hasCrashed(holder)) op.holders.delete(holder)
    }
  }

  #checkUndone(key: string, ids: readonly number[]): void {
    const kept = ids.find((id) => this.#thrown.has(id))
    this.require(kept === undefined, 'throw-undone', () => `${key} has operation ${kept}, whose method threw`)
  }

  #checkRejection({ id, key, isCommitted }: Op, isPresent: boolean): void {
    const code = this.#rejections.get(id)
    if (code === undefined || code === 'OUTCOME_UNKNOWN') return
    const isUndone = code === 'NOT_SAVED' && !isPresent && !isCommitted
    this.require(isUndone, 'honest-error', () => `operation ${id} of ${key} took effect despite ${code}`)
  }

  #checkLoss(op: Op): void {
    const cause = this.#permittedCause(op)
    const what = (): string => `${op.key} lacks operation ${op.id}`
    this.count(`lost: ${cause ?? 'without cause'}`)
    this.require(cause !== undefined, 'nothing-lost', what)
    if (cause === 'conflict' || cause === 'full stop') this.require(op.isReported, 'loss-reported', what)
  }

  #permittedCause(op: Op): 'crash' | 'conflict' | 'full stop' | undefined {
    const { level, merges } = this.#setup
    if (level === 'saved') return undefined
    if (Array.from(op.holders).some(hasCrashed)) return 'crash'
    if (this.#hasStopped) return 'full stop'
    if (merges) return undefined
    // The copies of a member that restarted empty must not win.
    if (this.#seedless && op.ranOn !== this.#seedless) return undefined
    return this.#isolated.size > 0 && this.#hasRival(op) ? 'conflict' : undefined
  }

  /** Whether an operation ran on another copy: neither saw the other. */
  #hasRival({ id, key, predecessors }: Op): boolean {
    return this.#opsOf(key).some(
      (other) => other.id !== id && !other.predecessors.includes(id) && !predecessors.includes(other.id),
    )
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

const hasCrashed = ({ crashedAtMs }: Process): boolean => crashedAtMs !== undefined
