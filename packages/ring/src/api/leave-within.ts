/** Leaving a ring within a time limit: as one step of a shutdown, or at the end of `await using`. */
import { messageOf, TimeLimit, withTimeout } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { type RingOptions, ringLoggerOf } from '../options/ring-options.ts'
import { nodeSystem } from '../system.ts'

/**
 * Fraction of the time limit given to the application's shutdown hooks. The rest is reserved for announcing the
 * departure.
 */
const SHARE_FOR_HOOKS = 0.75
/** Timeout of the leave with which `await using` ends. A member's disposal has the same. */
const DISPOSE_TIMEOUT_MS = 5000

/** What a shutdown uses of a `Ring`. */
interface LeavingRing {
  readonly key: string
  readonly instance: { readonly id: string }
  readonly isClosed: boolean
  leave(options: { readonly signal: AbortSignal }): Promise<void>
}

/** Leaves the ring within the limit. Rejects like `ring.leave`, and with LEAVE_FAILED if the limit expires. */
export async function leaveRing(ring: LeavingRing, limit: TimeLimit): Promise<void> {
  const timeoutMs = limit.atMost(Number.POSITIVE_INFINITY) * SHARE_FOR_HOOKS
  if (await limit.allows(withTimeout(limit.timers, timeoutMs, limit.signal, (signal) => ring.leave({ signal })))) return
  throw new RingError('LEAVE_FAILED', `timed out removing ${ring.instance.id} from ${ring.key}`)
}

/** Never rejects, because the error would hide the result of the block. `wasLeaving` says that a leave is in progress. */
export async function leaveOnDisposal(ring: LeavingRing, options: RingOptions, wasLeaving: boolean): Promise<void> {
  const { system = nodeSystem } = options
  // The real clock limits the leave too, because nobody may be advancing an injected one.
  const expired = new AbortController()
  const disarm = nodeSystem.arm(DISPOSE_TIMEOUT_MS, () => expired.abort(), true)
  try {
    await leaveRing(ring, new TimeLimit(system, DISPOSE_TIMEOUT_MS, expired.signal))
  } catch (error) {
    // The caller of the earlier leave has the error, and a close interrupts the leave on purpose.
    if (wasLeaving || ring.isClosed) return
    ringLoggerOf(options).warn(
      'the leave failed while the ring was being disposed: await leave() to handle the error',
      {
        ring: ring.key,
        instance: ring.instance.id,
        error: messageOf(error),
        code: 'HEARSAY_RING_DISPOSE_FAILED',
      },
    )
  } finally {
    disarm()
  }
}
