import type { StoreView } from '../observer.ts'
import { lineOf, type Mark } from '../reading.ts'
import { kvLaw } from './law.ts'

/** Invariant: merging is monotonic, so an entry never reverts to an older write. */
export const lineOrder = kvLaw(
  {
    name: 'line-order',
    law: 'What a store shows gives way only to what is later, and goes only when it was removed, or the key was deleted after it, or its time is over',
  },
  (history, check) => {
    const shown = new Map<StoreView, Map<string, ReadonlyMap<string, Mark>>>()
    return {
      // After a purge, older values of the key may legitimately reappear.
      purged(store, key) {
        shown.get(store)?.delete(key)
      },
      changed({ store, key, origin, reading }) {
        const own = shown.get(store) ?? new Map<string, ReadonlyMap<string, Mark>>()
        shown.set(store, own)
        const before = own.get(key) ?? new Map<string, Mark>()
        const now = new Map(reading.marks.map((mark) => [lineOf(key, mark), mark]))
        own.set(key, now)
        for (const [line, was] of before) {
          const is = now.get(line)
          if (is !== undefined)
            check(is.rank >= was.rank, store, () => `${key}: ${was.name} was of ${was.rank}, and is of ${is.rank}`)
          // Removals by a local edit are recorded in the history only after this event.
          else if (origin !== 'local')
            check(
              history.mayBeGone(key, was),
              store,
              () => `${key}: ${was.name} of ${was.rank} is gone, and was not removed`,
            )
        }
      },
    }
  },
)
