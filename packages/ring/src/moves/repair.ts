/** Brings one replica up to date in the background, while it serves. */
import type { Disarm } from '@hearsay/runtime'
import { KeyRanges } from '../lookup/range-set.ts'
import { repairsOf } from './plan.ts'
import { Pull } from './pull.ts'
import type { Target } from './transfer.ts'

/** How long a repair waits for further missed writes, and for callers to learn that the replica is back. */
const DELAY_MS = 2000
/** Interval of the attempts while sources are missing, or a hook fails. */
const RETRY_MS = 5000
/** A replica rests for this many times the duration of a repair, up to a limit, before it begins the next. */
const REST_FACTOR = 3
const MAX_REST_MS = 30_000
/** Interval of the repair that finds the writes whose callers ended before they could report a miss. */
export const FULL_REPAIR_MS = 86_400_000

/** What a repair uses of its instance. */
export interface Replica {
  /** Returns a signal that aborts with the next layout, or `undefined` while the instance cannot be repaired. */
  repairSignal(): AbortSignal | undefined
  onFailure(reason: string): void
}

export class Repair {
  readonly #target: Target
  readonly #replica: Replica
  /** The keys that may lack writes: those for the next repair, and those of the running one. */
  #pending = KeyRanges.none
  #running: KeyRanges | undefined
  /** When the latest repair of all keys began. It covers every earlier miss. */
  #fullStartMs = Number.NEGATIVE_INFINITY
  /** The keys that the daily repair has yet to compare. */
  #unverified = KeyRanges.none
  #disarm: Disarm | undefined
  #disarmFull: Disarm | undefined
  #isClosed = false

  constructor(target: Target, replica: Replica) {
    this.#target = target
    this.#replica = replica
    // Instances that start together do not repair together.
    this.#scheduleFull(FULL_REPAIR_MS * (0.5 + target.link.host.system.random() / 2))
  }

  /** Whether any of these keys may lack acknowledged writes. */
  isBehind(keys: KeyRanges): boolean {
    return (
      !(this.#pending.isEmpty && !this.#running) && keys.overlaps(this.#pending.union(this.#running ?? KeyRanges.none))
    )
  }

  /** Repairs keys soon, unless a repair has begun since they missed their last write. */
  add(keys: KeyRanges, missedAgoMs = 0): void {
    if (this.#target.link.host.system.now() - missedAgoMs < this.#fullStartMs) return
    this.#pending = this.#pending.union(keys)
    this.#schedule(DELAY_MS)
  }

  /** Forgets the misses so far, because the instance begins to copy all of its keys. */
  clear(): void {
    this.#pending = KeyRanges.none
  }

  close(): void {
    this.#isClosed = true
    this.#disarm?.()
    this.#disarmFull?.()
  }

  #schedule(delayMs: number): void {
    if (this.#isClosed || this.#running) return
    this.#disarm ??= this.#target.link.host.system.arm(delayMs, () => void this.#run(), false)
  }

  #scheduleFull(delayMs: number): void {
    const onDue = (): void => {
      this.#unverified = KeyRanges.all // mutant: daily-repair
      this.#schedule(DELAY_MS)
      this.#scheduleFull(FULL_REPAIR_MS)
    }
    this.#disarmFull = this.#target.link.host.system.arm(delayMs, onDue, false)
  }

  async #run(): Promise<void> {
    const { link, id } = this.#target
    const { system } = link.host
    this.#disarm = undefined
    if (this.#pending.isEmpty && this.#unverified.isEmpty) return
    const signal = this.#replica.repairSignal()
    if (signal === undefined) return this.#schedule(DELAY_MS)
    const [placement, startMs, known] = [link.placement!, system.now(), this.#pending]
    const unverified = this.#unverified
    const keys = known.union(unverified)
    if (known.share === 1) this.#fullStartMs = startMs
    this.#running = known
    this.#unverified = KeyRanges.none
    this.#pending = KeyRanges.none
    const copies = repairsOf(placement, id, keys)
    const pull = new Pull(this.#target, placement.layout, signal)
    const outcome = await pull.run(copies)
    if (outcome.outcome === 'failed') this.#replica.onFailure(outcome.reason)
    const unfinished = pull.unfinished(copies)
    if (unfinished.isEmpty) link.counters.repairsCompleted++
    this.#unverified = this.#unverified.union(unfinished.within(unverified))
    this.#pending = this.#pending.union(unfinished.within(known))
    this.#running = undefined
    const restMs = Math.min(REST_FACTOR * (system.now() - startMs), MAX_REST_MS)
    this.#schedule(Math.max(restMs, unfinished.isEmpty ? DELAY_MS : RETRY_MS))
  }
}
