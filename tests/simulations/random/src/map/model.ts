/** What one key of a map may answer, if its calls run one at a time. All times are true ones. */

/** How long after its deadline an extension may still arrive: the 30 s of a call, and 5 s for its last request. */
export const LATE_EXTENSION_MS = 35_000

export type Action =
  | { readonly kind: 'get'; readonly value?: number | undefined }
  | { readonly kind: 'set'; readonly value: number; readonly ttlMs: number }
  | { readonly kind: 'delete' }
  | { readonly kind: 'expire'; readonly ttlMs: number; readonly exists?: boolean }

export interface Call {
  readonly action: Action
  readonly startMs: number
  /** When the call settled, or its process ended. */
  readonly endMs: number
  /** How far a clock was ahead or behind during the call. Either may delay an expiry, and neither may hasten it. */
  readonly aheadMs: number
  readonly behindMs: number
}

/** A value whose deadline is between two times, or none. */
export type State = { readonly value: number; readonly earliestMs: number; readonly latestMs: number } | null

const deadlineOf = ({ startMs, endMs, aheadMs }: Call, ttlMs: number) => ({
  // Clocks and deadlines are rounded to milliseconds.
  earliestMs: startMs + ttlMs - 1,
  latestMs: endMs + ttlMs + aheadMs + 2,
})

/** Returns the state after a call, or `undefined` if the call cannot have its result in this state. */
export function apply(state: State, call: Call): State | undefined {
  const { action } = call
  if (action.kind === 'set') return { value: action.value, ...deadlineOf(call, action.ttlMs) }
  if (action.kind === 'delete') return null
  if (action.kind === 'get' ? action.value === undefined : action.exists === false) return afterMiss(state, call)
  if (state === null || call.startMs - call.behindMs > state.latestMs) return undefined
  if (action.kind === 'get') return action.value === state.value ? state : undefined
  const { earliestMs, latestMs } = deadlineOf(call, action.ttlMs)
  // A key that only a slow clock has shown is past its deadline for the others, which may be removing it.
  const isPast = call.behindMs > 0 && call.endMs > state.earliestMs
  return { value: state.value, earliestMs: isPast ? Math.min(earliestMs, state.earliestMs) : earliestMs, latestMs }
}

/** A miss near the deadline leaves the key to an extension that is in flight. A later one is final. */
function afterMiss(state: State, { startMs, endMs, behindMs }: Call): State | undefined {
  if (state === null) return null
  if (endMs < state.earliestMs) return undefined
  return startMs - behindMs > state.latestMs + LATE_EXTENSION_MS ? null : state
}
