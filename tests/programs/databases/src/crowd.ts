/** Measures many waiters for one lease, each with its own store, as separate processes would have. */
import { createLeases, type LeaseStore } from '@hearsay/lease'
import { raisePriority } from '@hearsay/test-kit/processes/programs.ts'

const MEMBERS = 101
/**
 * Number of waiters kept for the handover measurement. Keeping all of them in one process would distort the latency.
 */
const CANDIDATES = 10
/** Number of handovers that are measured. */
const HAND_OVERS = 5

const pause = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms))

/** Waits until the members' initial requests have subsided. Gives up if the store is polled continuously. */
async function settled(count: () => Promise<number>): Promise<void> {
  for (let attempts = 0, last = await count(); attempts < 20; attempts++) {
    await pause(500)
    const next = await count()
    if (next - last <= 2) return
    last = next
  }
}

/** Resolves when the store has reported a lease to a watcher. */
function whenWatching(store: LeaseStore): Promise<void> {
  const watch = store.watch!.bind(store)
  return new Promise((resolve) => {
    store.watch = (lease, onChange, signal) =>
      watch(
        lease,
        (state) => {
          resolve()
          onChange(state)
        },
        signal,
      )
  })
}

/**
 * Measures the request rate while a hundred members wait for a held lease, then the median latency of several
 * handovers. `count` returns the total number of requests so far.
 */
export async function crowd(
  open: () => LeaseStore,
  count: () => Promise<number>,
  { durationMs, observeMs }: { readonly durationMs: number; readonly observeMs: number },
): Promise<{ requestsPerSecond: number; handOverMs: number; bestHandOverMs: number }> {
  const stores = Array.from({ length: MEMBERS }, () => open())
  const watches = stores.slice(1).map(whenWatching)
  const members = stores.map((store) => createLeases({ store, durationMs, logger: false }))
  // The holder shares this process with a hundred clients, and must still renew its lease in time.
  const restorePriority = raisePriority()
  try {
    let held = await members[0]!.hold('crowd')
    const waiting = members.slice(1).map((member) => member.hold('crowd'))
    for (const one of waiting) one.catch(() => {})
    // The store is quiet too while the members are still connecting.
    const hasExpired = await Promise.race([Promise.all(watches).then(() => false), ...waiting])
    if (hasExpired) throw new Error('the holder lost its lease while the other members were connecting')
    await settled(count)
    const [before, started] = [await count(), performance.now()]
    await pause(observeMs)
    const requestsPerSecond = ((await count()) - before) / ((performance.now() - started) / 1000)
    await Promise.all(members.slice(1 + CANDIDATES).map((member) => member.close()))
    const candidates = new Set(waiting.slice(0, CANDIDATES))
    const handOversMs: number[] = []
    while (handOversMs.length < HAND_OVERS) {
      const released = performance.now()
      void held.release()
      const next = await Promise.race([...candidates].map(async (promise) => ({ promise, held: await promise })))
      handOversMs.push(performance.now() - released)
      if (next.held.fence <= held.fence) throw new Error(`the fence ${next.held.fence} follows ${held.fence}`)
      candidates.delete(next.promise)
      held = next.held
      await pause(100)
    }
    return {
      requestsPerSecond,
      handOverMs: handOversMs.toSorted((a, b) => a - b)[Math.floor(HAND_OVERS / 2)]!,
      bestHandOverMs: Math.min(...handOversMs),
    }
  } finally {
    restorePriority()
    await Promise.all(members.map((member) => member.close()))
  }
}
