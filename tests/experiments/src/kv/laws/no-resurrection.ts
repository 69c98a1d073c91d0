import type { Change, StoreView } from '../observer.ts'
import { lineOf, type Mark, type Reading, type Removal } from '../reading.ts'
import { kvLaw } from './law.ts'

/** The removals that one store has seen, including those whose tombstones it has purged. */
class Graves {
  readonly #removals = new Map<string, Removal>()

  learn(key: string, { removals }: Reading): void {
    for (const removal of removals) {
      const line = lineOf(key, removal)
      const before = this.#removals.get(line)
      if (before === undefined || removal.rank >= before.rank) this.#removals.set(line, removal)
    }
  }

  /** Discards the removals of a key that the store has purged. */
  forget(key: string): void {
    for (const line of this.#removals.keys()) if (line.startsWith(`${key}\u0000`)) this.#removals.delete(line)
  }

  /** Returns the removal that covers a mark: one on the same line with an equal or higher rank. */
  over(key: string, mark: Mark): Removal | undefined {
    const removal = this.#removals.get(lineOf(key, mark))
    return removal && removal.rank >= mark.rank ? removal : undefined
  }

  /** Whether any removal is known on the mark's line. */
  has(key: string, mark: Mark): boolean {
    return this.#removals.has(lineOf(key, mark))
  }
}

/** Invariant: a removed entry does not reappear while its tombstone is retained. */
export const noResurrection = kvLaw(
  {
    name: 'no-resurrection',
    law: 'What was removed from a value does not come back while its tombstone is kept, unless it is written again: not in a store that knows, nor at the end in any',
  },
  (history, check) => {
    const graves = new Map<StoreView, Graves>()
    const young = (removal: Removal): boolean => history.isKept(removal.buriedAtMs, history.setting.tombstoneMs)
    // Each member expires an entry by its own clock, so the entry outranks the expiry of a member that is ahead.
    const isEarlyExpiry = (
      { rank, buriedAtMs }: Removal,
      { expiresAtMs = Number.POSITIVE_INFINITY, ...mark }: Mark,
    ): boolean =>
      rank === mark.rank && buriedAtMs >= expiresAtMs && history.wallMs - history.setting.skewMs < expiresAtMs
    const look = (own: Graves, store: StoreView, key: string, reading: Reading, whose: string): void => {
      for (const mark of reading.marks) {
        if (!own.has(key, mark)) continue
        const removal = own.over(key, mark)
        check(
          removal === undefined || !young(removal) || isEarlyExpiry(removal, mark),
          store,
          () => `${key}: ${mark.name} of ${mark.rank} is there again, removed up to ${removal?.rank} as ${whose} knows`,
        )
      }
    }
    return {
      changed({ store, key, reading }: Change) {
        const own = graves.get(store) ?? new Graves()
        graves.set(store, own)
        own.learn(key, reading)
        look(own, store, key, reading, 'it')
      },
      // Purging a key also discards its tombstones.
      purged(store, key) {
        graves.get(store)?.forget(key)
      },
      end(stores) {
        for (const knowing of stores) {
          const own = graves.get(knowing)
          for (const store of own ? stores : [])
            for (const key of store.keys().filter((each) => !history.purgedKeys.has(each)))
              look(own!, store, key, store.read(key)!, knowing.member)
        }
      },
    }
  },
)
