import { holds, lineOf, type Mark } from '../reading.ts'
import { kvLaw } from './law.ts'

/** `whenPropagated` reports only the members that are proven to have the value. */
export const honestProof = kvLaw(
  {
    name: 'honest-proof',
    law: 'When whenPropagated resolves, so many members as were asked for have it; of one that was restarted and is back, as soon as that is known to who waits',
  },
  (history, check) => ({
    confirmed(confirmation) {
      const { store, key, fraction, marks, removals, isDeletion, sinceMs, proven, unprovenCount } = confirmation
      const all = proven.length + unprovenCount
      check(
        proven.length >= fraction * all,
        store,
        () => `${key}: ${proven.length} of ${all} members were proven, which is less than ${fraction}`,
      )
      for (const { store: other, isKnown } of proven) {
        if (!isKnown) continue
        const reading = other.read(key)
        if (isDeletion) {
          // A store without the key has nothing to delete; it may still receive an old copy later.
          check(
            !history.outlives(reading, confirmation) || !history.hasSince(other, key, sinceMs),
            other,
            () => `${key} is alive, though ${store.member} was told that it is deleted`,
          )
          continue
        }
        if (history.deletedKeys.has(key)) continue
        for (const mark of marks)
          check(
            (reading !== undefined && holds(reading, mark)) || history.mayBeGone(key, mark),
            other,
            () => `${key}: it does not have ${mark.name} of ${mark.rank}, as ${store.member} was told`,
          )
        // The tombstone of an expired entry is not replicated: each store expires the entry by its own clock.
        const isExpiring = (mark: Mark, { rank }: Mark): boolean =>
          mark.expiresAtMs !== undefined && mark.rank === rank && !history.isRemoved(key, mark)
        for (const removal of removals)
          check(
            !(reading?.marks ?? []).some(
              (mark) =>
                lineOf(key, mark) === lineOf(key, removal) && mark.rank <= removal.rank && !isExpiring(mark, removal),
            ),
            other,
            () => `${key}: it still has ${removal.name}, removed as ${store.member} was told`,
          )
      }
    },
  }),
)
