/** Leaving a ring as one step of a shutdown, within its time limit, or at the end of `await using`. */
import type { Disarm } from '@hearsay/runtime'
import { type TimeLimit, type Timers, withTimeout } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import type { Registration } from '../lifecycler/registration.ts'
import { nodeSystem } from '../system.ts'

/**
 * Fraction of the time limit given to the application's shutdown hooks. The rest is reserved for announcing the
 * departure.
 */
const SHARE_FOR_HOOKS = 0.75
/** Real time after which a clock that has not advanced counts as paused. */
const STALL_MS = 2500

/** What a shutdown uses of a `Ring`. */
interface LeavingRing {
  readonly key: string
  readonly instance: { readonly id: string }
  readonly isClosed: boolean
  leave(options: { readonly signal: AbortSignal }): Promise<void>
}

interface DisposedRing extends LeavingRing {
  close(): Promise<void>
}

/** Leaves the ring within the limit. Rejects like `ring.leave`, and with LEAVE_FAILED if the limit expires. */
export async function leaveRing(ring: LeavingRing, limit: TimeLimit): Promise<void> {
  const timeoutMs = limit.atMost(Number.POSITIVE_INFINITY) * SHARE_FOR_HOOKS
  if (await limit.allows(withTimeout(limit.timers, timeoutMs, limit.signal, (signal) => ring.leave({ signal })))) return
  throw new RingError('LEAVE_FAILED', `timed out removing ${ring.instance.id} from ${ring.key}`)
}

/**
 * Leaves the ring, and closes it unless its instance goes on running. Only the hooks have a time limit: each other step
 * ends by itself, and cutting one short would leave keys without a running owner.
 */
export async function leaveOnDisposal(ring: DisposedRing, registration: Registration, clock: Timers): Promise<void> {
  const stalled = new AbortController()
  const stuck = Promise.withResolvers<never>()
  // Nobody may be advancing an injected clock. The hooks and the move then end first, so that the entry may still go.
  const stopWatching = watchStalls(clock, () => {
    if (!stalled.signal.aborted) return stalled.abort()
    const message = `${ring.instance.id} could not be removed from ${ring.key}, because the clock of its system is paused`
    stuck.reject(new RingError('LEAVE_FAILED', `${message}. Advance it, or call close() inside the block`))
  })
  const leave = async (): Promise<void> => {
    const { signal } = stalled
    registration.hookLimit.start()
    // The caller of an earlier leave has its error. If its move has failed, the instance is still running.
    if (registration.isLeaving) await ring.leave({ signal }).catch(() => {})
    if (!registration.isOver) await ring.leave({ signal })
  }
  try {
    await Promise.race([leave(), stuck.promise])
  } catch (error) {
    // A close interrupts the leave on purpose.
    if (!ring.isClosed) throw error
  } finally {
    stopWatching()
    if (registration.isOver || stalled.signal.aborted) await ring.close()
  }
}

/** Calls `onStall` for each period of real time in which the clock has not advanced. */
function watchStalls(clock: Timers, onStall: () => void): Disarm {
  let disarm: Disarm
  const watch = (sinceMs: number): void => {
    const check = (): void => {
      const now = clock.now()
      watch(now)
      if (now === sinceMs) onStall()
    }
    disarm = nodeSystem.arm(STALL_MS, check, true)
  }
  watch(clock.now())
  return () => disarm()
}
