/**
 * Follows a call that a callback has made. Only an awaited call can deadlock, so its holder learns who is waiting from
 * probes, which are sent for as long as the callback awaits it (edge chasing).
 */
import { asyncStack, droppable } from '@hearsay/runtime/internal'
import type { ShardingError } from '../errors.ts'
import type { Reports } from '../reports.ts'
import type { ShardingSystem } from '../system.ts'
import { AWAITING_FUNCTION } from '../time-limit.ts'
import type { Frame } from './call-chain.ts'

const FIRST_PROBE_MS = 10
const LAST_PROBE_MS = 250

interface NestedCall {
  readonly frame: Frame
  readonly promise: Promise<unknown>
  readonly isToSelf: boolean
  probe(): void
}

export function followNested(
  { frame, promise, isToSelf, probe }: NestedCall,
  system: ShardingSystem,
  reports: Reports,
): Promise<unknown> {
  const untrack = frame.source.trackCall(isToSelf)
  let isSettled = false
  let wake = (): void => {}
  const settled = (): void => {
    isSettled = true
    untrack()
    wake()
  }
  const follow = async (): Promise<unknown> => {
    for (
      let delayMs = FIRST_PROBE_MS;
      !isSettled && !frame.isFinished;
      delayMs = Math.min(2 * delayMs, LAST_PROBE_MS)
    ) {
      const { promise: woken, resolve } = Promise.withResolvers<void>()
      wake = resolve
      const disarm = system.arm(delayMs, resolve)
      await woken
      disarm()
      if (!isSettled && !frame.isFinished && asyncStack().includes(AWAITING_FUNCTION)) probe()
    }
    try {
      return await promise
    } catch (error) {
      if (frame.isFinished) reports.callback('an unawaited call', frame.source.key, error)
      if ((error as ShardingError).code !== 'INVALID_ARGUMENT') droppable(result)
      throw error
    }
  }
  promise.then(settled, settled)
  const result = follow()
  return result
}
