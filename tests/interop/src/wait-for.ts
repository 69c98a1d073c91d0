/** Waiting for other processes: looked at again and again, with the last view in the error. */
import { setTimeout as sleep } from 'node:timers/promises'

/** Default limit. No longer than the push/pull interval, so that repair cannot hide a lost change. */
const CONVERGENCE_MS = 30_000

/** Limit for what is not a check of the cluster: a process starts, or answers a command of the test. */
export const PATIENCE_MS = 120_000

/** Resolves with the first result of `look` that is neither undefined nor false. */
export async function waitFor<T>(
  what: string,
  look: () => T | Promise<T>,
  { timeoutMs = CONVERGENCE_MS, view }: { timeoutMs?: number; view?: () => unknown } = {},
): Promise<NonNullable<Exclude<T, false>>> {
  const until = performance.now() + timeoutMs
  for (;;) {
    const found = await look()
    if (found !== undefined && found !== false && found !== null) return found as NonNullable<Exclude<T, false>>
    if (performance.now() > until)
      throw new Error(`waited ${timeoutMs} ms in vain: ${what}${view ? `; last seen: ${JSON.stringify(view())}` : ''}`)
    await sleep(20)
  }
}
