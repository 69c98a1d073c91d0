/** Suggests corrections for misspelt names. */

/**
 * Returns the candidate with the smallest edit distance from `written`, at most `maxChanges`. The first one wins a tie.
 */
export function nearest(candidates: Iterable<string>, written: string, maxChanges: number): string | undefined {
  let best: string | undefined
  let fewest = maxChanges + 1
  for (const name of candidates) {
    const changes = editDistance(name, written)
    if (changes < fewest) [best, fewest] = [name, changes]
  }
  return best
}

/** Returns the Levenshtein distance between two strings. */
function editDistance(left: string, right: string): number {
  let row = Array.from({ length: right.length + 1 }, (_, index) => index)
  for (let i = 1; i <= left.length; i++) {
    const next = [i]
    for (let j = 1; j <= right.length; j++)
      next.push(Math.min(row[j]! + 1, next[j - 1]! + 1, row[j - 1]! + (left[i - 1] === right[j - 1] ? 0 : 1)))
    row = next
  }
  return row[right.length]!
}
