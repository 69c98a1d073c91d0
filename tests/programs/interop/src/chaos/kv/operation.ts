/** Store operations of a chaos run and their outcomes. Times are Unix milliseconds unless stated otherwise. */

/** An entry is written, an entry is removed, or a whole key is deleted. */
export type OperationKind = 'write' | 'remove' | 'delete'

/** What is known when an operation begins. */
export interface Intent {
  readonly kind: OperationKind
  /** The member that performs the operation. */
  readonly by: string
  readonly key: string
  /** The entry of the key; empty when the key is deleted. */
  readonly name: string
  /** The fault that was active when the operation began. */
  readonly fault: string
  readonly startedMs: number
}

/**
 * Outcome of an operation. `done`: applied to the member's local store. `nothing`: a no-op. `unknown`: the process was
 * killed before it responded, so the operation may have been applied.
 */
export type Outcome = 'pending' | 'done' | 'nothing' | 'unknown'

/** One operation. The judge fills in what is learned later. */
export interface Operation extends Intent {
  readonly id: number
  outcome: Outcome
  /** Time at which the response arrived. */
  endedMs: number | undefined
  /** Timestamp of the entry, in Unix seconds. A lower bound for Go operations and for deletions. */
  timestamp: number
  /** Whether enough members confirmed the operation in time. Undefined if no confirmation was awaited. */
  confirmed: boolean | undefined
}
