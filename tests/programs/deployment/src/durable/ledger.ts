/** The record of all calls to append-only rooms, and its comparison with the database. */
import type { ShardingErrorCode } from '@hearsay/sharding'

/** The end of the room as an acknowledged call left it, or the code of a rejection. */
export type Outcome =
  | { readonly code?: undefined; readonly length: number; readonly last: number | null }
  | { readonly code: ShardingErrorCode }

export interface Call {
  readonly caller: string
  readonly key: string
  /** The unique operation of an append. A read has none. */
  readonly op: number | undefined
  /** Missing while the call is in flight, and if its caller was killed. */
  outcome?: Outcome
}

/** Rejections that faults may cause, and that promise that the call had no effect. */
const WITHOUT_EFFECT: readonly string[] = ['NOT_SAVED', 'LOAD_FAILED', 'UNAVAILABLE']

export const isAcknowledgedAppend = ({ op, outcome }: Call): boolean =>
  op !== undefined && outcome !== undefined && outcome.code === undefined

/** Describes each call whose outcome contradicts the stored operations of its key. */
export function violationsOf(calls: readonly Call[], stored: ReadonlyMap<string, readonly number[]>): string[] {
  return calls.flatMap((call) => {
    const violation = violationOf(call, stored.get(call.key) ?? [])
    return violation ? [`${violation}: ${JSON.stringify(call)}`] : []
  })
}

function violationOf({ op, outcome }: Call, ops: readonly number[]): string | undefined {
  const copies = ops.filter((each) => each === op).length
  if (copies > 1) return 'stored twice'
  if (outcome === undefined || outcome.code === 'OUTCOME_UNKNOWN') return undefined
  if (outcome.code === undefined) {
    if ((ops[outcome.length - 1] ?? null) === outcome.last) return undefined
    return op === undefined ? 'read a change that was lost' : 'acknowledged, but not stored at its position'
  }
  if (!WITHOUT_EFFECT.includes(outcome.code)) return 'unexpected code'
  return copies > 0 ? 'rejected, but stored' : undefined
}
