/** Polls for a condition in other processes, and includes the last observed state in the timeout error. */
import { setTimeout as sleep } from 'node:timers/promises'

/** Default limit. No longer than the push/pull interval, so that repair cannot hide a lost change. */
const CONVERGENCE_MS = 30_000

const MAX_POLL_INTERVAL_MS = 100

/** Timeout for waits that do not test the cluster, such as process startup or the response to a test command. */
export const PATIENCE_MS = 120_000

/** Resolves with the first result of `look` that is neither undefined nor false. */
export async function waitFor<T>(
  what: string,
  look: () => T | Promise<T>,
  { timeoutMs = CONVERGENCE_MS, view }: { timeoutMs?: number; view?: () => unknown } = {},
): Promise<NonNullable<Exclude<T, false>>> {
  const startMs = performance.now()
  for (;;) {
    const found = await look()
    if (found !== undefined && found !== false && found !== null) return found as NonNullable<Exclude<T, false>>
    const waitedMs = performance.now() - startMs
    if (waitedMs > timeoutMs)
      throw new Error(`waited ${timeoutMs} ms in vain: ${what}${view ? `; last seen: ${JSON.stringify(view())}` : ''}`)
    // Each poll costs CPU time in two processes, so a long wait polls less often.
    await sleep(Math.min(20 + waitedMs / 20, MAX_POLL_INTERVAL_MS))
  }
}
