import { setTimeout as sleep } from 'node:timers/promises'

/** @param {() => boolean} condition */
export async function until(condition) {
  const timeout = AbortSignal.timeout(30_000)
  while (!condition()) {
    if (timeout.aborted) throw new Error(`timed out waiting for ${condition}`)
    await sleep(50)
  }
}
