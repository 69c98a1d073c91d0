/** The record, outside the product, of every call of every key, and its judgement. */
import type { Journal } from '../harness/journal.ts'
import { timeText } from '../harness/trace.ts'
import { firstUnexplained, type Operation } from './linearizability.ts'
import type { Action } from './model.ts'

export type MapInvariant = 'linearizable' | 'no-return' | 'listed-once' | 'at-rest' | 'no-slow-call' | 'no-failed-call'

/** How many calls a violation shows. */
const SHOWN_CALLS = 8

export interface CallRecord {
  readonly key: string
  readonly by: string
  action: Action
  start: number
  startMs: number
  end: number | undefined
  endMs: number
}

interface WrongClock {
  readonly offsetMs: number
  readonly fromMs: number
  toMs: number
}

type Judged = CallRecord & Operation

export class History {
  readonly #journal: Journal<MapInvariant>
  readonly #clocks: WrongClock[] = []
  #records: CallRecord[] = []
  #sequence = 0

  constructor(journal: Journal<MapInvariant>) {
    this.#journal = journal
  }

  get hasHadWrongClock(): boolean {
    return this.#clocks.length > 0
  }

  begin(key: string, by: string, action: Action): CallRecord {
    const startMs = this.#journal.now
    const record = { key, by, action, start: this.#sequence++, startMs, end: undefined, endMs: Infinity }
    this.#records.push(record)
    return record
  }

  /** Says that a call cannot have taken effect until now. */
  postpone(record: CallRecord): void {
    record.start = this.#sequence++
    record.startMs = this.#journal.now
  }

  resolve(record: CallRecord, action: Action): void {
    Object.assign(record, { action, end: this.#sequence++, endMs: this.#journal.now })
  }

  /** A write that has rejected, or whose process has ended, may take effect at any later time. */
  abandon(record: CallRecord): void {
    record.endMs = this.#journal.now
  }

  /** Returns the function to call when the clock is right again. */
  noteWrongClock(offsetMs: number): () => void {
    const clock = { offsetMs, fromMs: this.#journal.now, toMs: Infinity }
    this.#clocks.push(clock)
    return () => {
      clock.toMs = this.#journal.now
    }
  }

  /** Checks the results up to a time, and forgets all calls. No key may have a value afterwards. */
  judge(untilMs = Infinity): void {
    const records = this.#records.flatMap((each) => this.#judged(each, untilMs))
    this.#records = []
    for (const [key, calls] of Map.groupBy(records, (each) => each.key)) {
      this.#journal.count('checked calls', calls.length)
      const wrong = firstUnexplained(calls)
      if (!wrong) continue
      const earlier = calls.filter((each) => each !== wrong && each.start < wrong.end!).slice(-SHOWN_CALLS)
      const what = `no order of ${key} explains ${textOf(wrong)}, after ${earlier.map(textOf).join('; ')}`
      this.#journal.violate(hasReturned(wrong, calls) ? 'no-return' : 'linearizable', what, wrong.endMs)
    }
  }

  #judged(record: CallRecord, untilMs: number): Judged[] {
    const { action, startMs, endMs } = record
    const end = endMs <= untilMs ? record.end : undefined
    if (startMs > untilMs || (end === undefined && action.kind === 'get')) return []
    const offsets = this.#clocks.flatMap((each) => (each.fromMs <= endMs && each.toMs >= startMs ? each.offsetMs : []))
    return [{ ...record, end, aheadMs: Math.max(0, ...offsets), behindMs: -Math.min(0, ...offsets) }]
  }
}

/** Whether a read has a value that an earlier call had deleted, or had found to be gone. */
function hasReturned({ action, start }: Judged, calls: readonly Judged[]): boolean {
  if (action.kind !== 'get' || action.value === undefined) return false
  const setEnd = calls.find((each) => each.action.kind === 'set' && each.action.value === action.value)?.end
  const isGone = (each: Action): boolean => each.kind === 'delete' || (each.kind === 'get' && each.value === undefined)
  return calls.some(
    (each) => isGone(each.action) && each.start > (setEnd ?? Infinity) && (each.end ?? Infinity) < start,
  )
}

export function textOf({ by, action, startMs, end, endMs }: CallRecord): string {
  const { kind, ...details } = action
  const result = Object.entries(details).map(([name, value]) => ` ${name} ${value}`)
  const span = `${timeText(startMs)} to ${end === undefined ? 'no result' : timeText(endMs)}`
  return `${kind}${result.join('')} by ${by} (${span})`
}
