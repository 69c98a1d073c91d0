/** Leaving a ring as one step of a shutdown that has a time limit. */
import { type TimeLimit, withTimeout } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import type { Ring } from './ring.ts'

/**
 * Fraction of the time limit given to the application's shutdown hooks. The rest is reserved for announcing the
 * departure.
 */
const SHARE_FOR_HOOKS = 0.75

/** Leaves the ring within the limit. Returns the error instead of throwing it, so that the shutdown continues. */
export async function leaveRing(ring: Ring, limit: TimeLimit): Promise<RingError | undefined> {
  try {
    const timeoutMs = limit.atMost(Number.POSITIVE_INFINITY) * SHARE_FOR_HOOKS
    if (await limit.allows(withTimeout(limit.timers, timeoutMs, limit.signal, (signal) => ring.leave({ signal }))))
      return undefined
    return new RingError('LEAVE_FAILED', `timed out removing ${ring.instance.id} from ${ring.key}`)
  } catch (error) {
    return error as RingError
  }
}
