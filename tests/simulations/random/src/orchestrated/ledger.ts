/** The record, outside the product, of every write, of its copies, and of what the current step excuses. */
import { Journal } from '../harness/journal.ts'
import { timeText } from '../harness/trace.ts'
import type { Volume } from '../replicas/volume.ts'

export type Invariant =
  | 'quorum-read'
  | 'no-loss'
  | 'leave-in-time'
  | 'catch-up'
  | 'placement'
  | 'recovery'
  | 'reports-loss'
  | 'reports-wait'
  | 'reports-copies'
  | 'true-advice'
  | 'refuses-hooks'
  | 'one-read'
  | 'no-failed-call'
  | 'no-failed-move'
  | 'no-warning'

/** How many violations of one invariant the trace shows. */
const MAX_TRACED = 4

export interface Write {
  readonly id: number
  readonly key: string
  readonly history: string[]
  isAcknowledged: boolean
  /** Whether a fault or a full stop has destroyed its last copy. */
  isExcused: boolean
}

/** The data of one instance: a volume, or the memory of a process. */
export interface Copy {
  readonly volume: Volume
  /** Whether a join has resolved with it. Before that, the ring may discard it. */
  isJoined: boolean
  /** The keys that a running `drop` is about to delete. */
  readonly dropping: Set<string>
}

export type KeysByCopy = ReadonlyMap<Copy, ReadonlySet<string>>

/** What may happen during a step. Everything else is a violation. */
export interface Allowance {
  failedCalls?: boolean
  failedJoins?: boolean
  failedLeaves?: boolean
  /** Whether an instance is stopped or unreachable, so that an error may advise `acceptLoss`. */
  advice?: boolean
  /** Whether so many copies are gone that acknowledged writes may be. */
  loss?: boolean
  /** Codes, without `HEARSAY_`. */
  warnings?: readonly string[]
}

export class Ledger extends Journal<Invariant> {
  readonly writes: Write[] = []
  readonly copies = new Set<Copy>()
  /** When each warning was last logged, by code. */
  readonly warnedAtMs = new Map<string, number>()
  /** Since when the current step allows a loss, if it does. */
  lossAllowedAtMs: number | undefined
  #allowances: Allowance[] = []
  readonly #violationCounts = new Map<string, number>()

  override violate(checker: Invariant | 'no-exception', what: string): void {
    const count = this.#violationCounts.get(checker) ?? 0
    this.#violationCounts.set(checker, count + 1)
    if (count < MAX_TRACED) super.violate(checker, what)
  }

  /** Allows something until the ring is calm again. */
  allow(allowance: Allowance): void {
    this.#allowances.push(allowance)
    if (allowance.loss) this.lossAllowedAtMs ??= this.now
  }

  allows(what: Exclude<keyof Allowance, 'warnings'>): boolean {
    return this.#allowances.some((each) => each[what])
  }

  allowsWarning(code: string): boolean {
    return this.#allowances.some(({ warnings }) => warnings?.includes(code.replace('HEARSAY_', '')))
  }

  endAllowances(): void {
    this.#allowances = []
    this.lossAllowedAtMs = undefined
  }

  begin(key: string): Write {
    const write = { id: this.writes.length, key, history: [], isAcknowledged: false, isExcused: false }
    this.writes.push(write)
    this.note(write.id, 'sent')
    return write
  }

  note(id: number, what: string): void {
    this.writes[id]!.history.push(`${what} at ${timeText(this.now)}`)
  }

  /** A handler can store a write after the end of its first copy. */
  stored(id: number, { volume, isJoined }: Copy): void {
    if (isJoined) this.writes[id]!.isExcused = false
    this.note(id, `stored on ${volume.name}`)
  }

  keysByCopy(): KeysByCopy {
    return new Map(this.copies.values().map((copy) => [copy, new Set(copy.volume.data.keys())]))
  }

  /**
   * Records the end of a copy. Only a fault excuses anything, and only the writes that the ring has nowhere else. If it
   * interrupts a leave, the keys that others have gained since `keysAtLeave` do not count: the move is undone.
   */
  destroy(copy: Copy, isByFault: boolean, keysAtLeave?: KeysByCopy): void {
    this.copies.delete(copy)
    for (const write of this.writes) {
      const { id, key } = write
      if (!copy.volume.has(key, id)) continue
      this.note(id, `ended with ${copy.volume.name}`)
      const isOn = (other: Copy): boolean =>
        other.isJoined &&
        other.volume.has(key, id) &&
        !other.dropping.has(key) &&
        (keysAtLeave?.get(other)?.has(key) ?? true)
      if (isByFault && !this.copies.values().some(isOn)) write.isExcused = true
    }
  }

  /** The writes that a read must have if it begins now. */
  due(key?: string): Write[] {
    return this.writes.filter((each) => each.isAcknowledged && !each.isExcused && (key ?? each.key) === each.key)
  }

  isNowhere({ key, id }: Write): boolean {
    return !this.copies.values().some(({ volume }) => volume.has(key, id))
  }
}

export const story = ({ id, key, history }: Write): string => `write ${id} of ${key} (${history.join(', ')})`

export const textOf = (error: unknown): string => `${Object(error).code} ${error}`
