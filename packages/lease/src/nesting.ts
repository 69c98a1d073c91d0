/** Tracks which leases the calling code runs under, so that a wait for one of them can be reported as a deadlock. */
import { AsyncLocalStorage } from 'node:async_hooks'

const enclosing = new AsyncLocalStorage<readonly string[]>()
/** Holder names of the leases whose callbacks are currently running. */
const active = new Set<string>()

/** Returns the holder names of the leases under which the calling code runs. */
export const enclosingHolders = (): readonly string[] =>
  (enclosing.getStore() ?? []).filter((holder) => active.has(holder))

export async function runAsHolder<Result>(holder: string, work: () => Promise<Result> | Result): Promise<Result> {
  active.add(holder)
  try {
    return await enclosing.run([...enclosingHolders(), holder], work)
  } finally {
    active.delete(holder)
    // Disable the `AsyncLocalStorage` when idle, because before Node.js 24 it slows down every promise in the process.
    if (active.size === 0) enclosing.disable()
  }
}
