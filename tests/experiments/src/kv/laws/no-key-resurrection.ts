import type { StoreView } from '../observer.ts'
import type { Reading } from '../reading.ts'
import { kvLaw } from './law.ts'

/** In dskit a deletion is sticky; in our own types a deleted key can be written again. */
export const noKeyResurrection = kvLaw(
  {
    name: 'no-key-resurrection',
    law: 'What was written to a key until it was deleted does not come back while the deletion is kept: not in a store that knows or has a write that followed it, nor at the end in any; of a key of dskit nothing does at all',
  },
  (history, check) => {
    const deletions = new Map<StoreView, Map<string, number>>()
    /**
     * The deletion that preceded a write, by the write. The deletion log repairs a store that missed the deletion at
     * its next comparison, so only a check at the arrival of the write shows whether the write carried it.
     */
    const preceding = new Map<string, number>()
    const isKept = (deletedAtMs: number): boolean => history.isKept(deletedAtMs, history.setting.obsoleteMs)
    const look = (
      store: StoreView,
      key: string,
      reading: Reading | undefined,
      deletedAtMs: number,
      who: string,
    ): void => {
      if (isKept(deletedAtMs))
        check(
          !history.outlives(reading, { key, deletedAtMs }),
          store,
          () => `${key} has what was there before ${deletedAtMs}, when it was deleted as ${who} knows`,
        )
    }
    return {
      changed({ store, key, origin, change, reading }) {
        const own = deletions.get(store) ?? new Map<string, number>()
        deletions.set(store, own)
        const before = own.get(key) ?? 0
        look(store, key, reading, before, 'it')
        for (const { name, line, rank } of change.marks) {
          // Only a mark that names its writer identifies one write.
          const write = JSON.stringify([key, name, line, rank])
          if (origin === 'local' && line === store.writer) preceding.set(write, before)
          else look(store, key, reading, preceding.get(write) ?? 0, line)
        }
        if (reading.deletedAtMs !== undefined) own.set(key, Math.max(before, reading.deletedAtMs))
      },
      looked(store) {
        for (const [key, deletedAtMs] of deletions.get(store) ?? [])
          if (isKept(deletedAtMs))
            check(store.read(key) !== undefined, store, () => `${key} was deleted, and is forgotten too soon`)
      },
      end(stores) {
        for (const knowing of stores)
          for (const [key, deletedAtMs] of deletions.get(knowing) ?? [])
            for (const store of stores) look(store, key, store.read(key), deletedAtMs, knowing.member)
      },
    }
  },
)
