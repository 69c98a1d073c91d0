/** Leaving a ring as one step of a shutdown that has a time limit. */
import { type TimeLimit, withTimeout } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'

/**
 * Fraction of the time limit given to the application's shutdown hooks. The rest is reserved for announcing the
 * departure.
 */
const SHARE_FOR_HOOKS = 0.75

/** What a shutdown uses of a `Ring`. */
interface LeavingRing {
  readonly key: string
  readonly instance: { readonly id: string }
  leave(options: { readonly signal: AbortSignal }): Promise<void>
}

/** Leaves the ring within the limit. Rejects like `ring.leave`, and with LEAVE_FAILED if the limit expires. */
export async function leaveRing(ring: LeavingRing, limit: TimeLimit): Promise<void> {
  const timeoutMs = limit.atMost(Number.POSITIVE_INFINITY) * SHARE_FOR_HOOKS
  if (await limit.allows(withTimeout(limit.timers, timeoutMs, limit.signal, (signal) => ring.leave({ signal })))) return
  throw new RingError('LEAVE_FAILED', `timed out removing ${ring.instance.id} from ${ring.key}`)
}
