/** Suggests corrections for misspelt names. */
import { distance } from 'fastest-levenshtein'

/**
 * Returns the candidate with the smallest edit distance from `written`, at most `maxChanges`. The first one wins a tie.
 */
export function nearest(candidates: Iterable<string>, written: string, maxChanges: number): string | undefined {
  let best: string | undefined
  let fewest = maxChanges + 1
  for (const name of candidates) {
    // The distance is at least the difference in length, and computing it for a very long name would take seconds.
    if (Math.abs(name.length - written.length) >= fewest) continue
    const changes = distance(name, written)
    if (changes < fewest) [best, fewest] = [name, changes]
  }
  return best
}
