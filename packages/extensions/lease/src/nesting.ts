/**
 * Detects deadlocks among the leases of this process. Work is taken to wait for every acquisition that it starts,
 * unless it says otherwise, because JavaScript does not reveal who awaits a promise. Leases are identified by their
 * holder names, which are unique, so two stores on one database need no special case.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Hold } from './hold.ts'

/** A lease whose callback is running. */
interface Work {
  readonly hold: Hold
  readonly waits: Set<Wait>
}

const enclosing = new AsyncLocalStorage<readonly Work[]>()
/** The running callbacks, by holder name. */
const running = new Map<string, Work>()

const enclosingWork = (): readonly Work[] => (enclosing.getStore() ?? []).filter(({ hold }) => running.has(hold.holder))

/** Returns the leases under which the calling code runs. */
export const enclosingHolds = (): readonly Hold[] => enclosingWork().map(({ hold }) => hold)

export async function runAsHolder<Result>(hold: Hold, callback: () => Promise<Result> | Result): Promise<Result> {
  const work: Work = { hold, waits: new Set() }
  running.set(hold.holder, work)
  try {
    return await enclosing.run([...enclosingWork(), work], callback)
  } finally {
    running.delete(hold.holder)
  }
}

/** Runs a callback as if no work enclosed it. Other async context, such as a trace, is kept. */
export function runOutsideWork<Result>(callback: () => Result): Result {
  return running.size === 0 ? callback() : enclosing.run([], callback)
}

/** One acquisition, which all the work that encloses the calling code waits for. */
export class Wait {
  readonly #waiters = enclosingWork()
  #blocker: string | undefined
  #hasEnded = false

  constructor() {
    for (const { waits } of this.#waiters) waits.add(this)
  }

  /**
   * Records who holds the wanted lease. If that closes a cycle, returns the names of its leases, from the wanted one to
   * one that the caller holds. The wait is then not recorded, so that a cycle fails only one call.
   */
  blockedBy(holder: string): readonly string[] | undefined {
    if (this.#hasEnded) return undefined
    this.#blocker = holder
    const cycle = this.#pathFrom(this, new Set())
    if (cycle) this.#blocker = undefined
    return cycle
  }

  end(): void {
    this.#hasEnded = true
    for (const { waits } of this.#waiters) waits.delete(this)
  }

  #pathFrom(wait: Wait, visited: Set<Work>): readonly string[] | undefined {
    const work = wait.#blocker === undefined ? undefined : running.get(wait.#blocker)
    // A lost lease becomes free even if its work never ends.
    if (!work?.hold.isHeld || visited.has(work)) return undefined
    if (this.#waiters.includes(work)) return [work.hold.name]
    visited.add(work)
    for (const next of work.waits) {
      const path = this.#pathFrom(next, visited)
      if (path) return [work.hold.name, ...path]
    }
    return undefined
  }
}
