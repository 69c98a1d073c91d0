/** Selects the few topics or presence names that the live page lists. */

/** Maximum number of topics or presence names among which the live page selects the largest each second. */
const MAX_RANKED_NAMES = 50_000

/** Returns up to `count` entries in descending order. Equal entries keep their order. */
export function largest<Item>(
  all: ReadonlyMap<string, Item>,
  count: number,
  compare: (left: Item, right: Item) => number,
): (readonly [name: string, item: Item])[] {
  const found: (readonly [string, Item])[] = []
  let ranked = 0
  for (const entry of all) {
    if (++ranked > MAX_RANKED_NAMES) break
    let at = found.length
    while (at > 0 && compare(entry[1], found[at - 1]![1]) > 0) at--
    if (at === count) continue
    found.splice(at, 0, entry)
    if (found.length > count) found.pop()
  }
  return found
}
