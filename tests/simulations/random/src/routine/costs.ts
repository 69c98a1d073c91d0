/** Measures what each kind of step costs: the bytes that all members send, and the time that the application waits. */
import { ByteCounter } from '@hearsay/test-kit/simulation/byte-counter.ts'
import type { JournalResult } from '../harness/journal.ts'

export interface Cost {
  readonly bytes: number
  readonly waitMs: number
}

/** The sums for each kind of step. */
export type Costs = Readonly<Record<string, Cost>>

export interface MeasuredResult extends JournalResult {
  readonly costs: Costs
}

export class CostMeter extends ByteCounter {
  readonly costs: Record<string, Cost> = {}
  /** The sum of the waits so far. Concurrent ones each count. */
  waitedMs = 0

  async measure<T>(kind: string, step: () => Promise<T>): Promise<T> {
    const { sentBytes, waitedMs } = this
    const result = await step()
    const { bytes = 0, waitMs = 0 } = this.costs[kind] ?? {}
    this.costs[kind] = { bytes: bytes + this.sentBytes - sentBytes, waitMs: waitMs + this.waitedMs - waitedMs }
    return result
  }
}
