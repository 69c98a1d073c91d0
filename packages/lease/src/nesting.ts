/** Tracks which leases the calling code runs under, so that a wait for one of them can be reported as a deadlock. */
import { AsyncLocalStorage } from 'node:async_hooks'

const enclosing = new AsyncLocalStorage<readonly string[]>()
/** The holders whose work is running. */
const active = new Set<string>()

/** The holders of the leases whose work has made the current call. */
export const enclosingHolders = (): readonly string[] =>
  (enclosing.getStore() ?? []).filter((holder) => active.has(holder))

export async function runAsHolder<Result>(holder: string, work: () => Promise<Result> | Result): Promise<Result> {
  active.add(holder)
  try {
    return await enclosing.run([...enclosingHolders(), holder], work)
  } finally {
    active.delete(holder)
    // Before Node.js 24, an enabled storage slows down every promise of the process.
    if (active.size === 0) enclosing.disable()
  }
}
