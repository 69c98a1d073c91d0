/** Chooses the colours of a ring's instances from their IDs, so that every page shows the same ones. */

/** Number of hues in `ring-drawing.css`. */
export const HUES = 10
/** Each hue has three tones. Further instances reuse the colours. */
const COLOURS = 3 * HUES

/** Returns the colour that an ID prefers. Consecutive initials and consecutive final numbers give consecutive colours. */
function preferred(id: string): number {
  const rest = id.replace(/^[a-z]*/i, '')
  const ordinal = /\d{0,9}$/.exec(rest)![0]
  let hash = 0
  for (const character of rest.slice(0, rest.length - ordinal.length))
    hash = (hash * 31 + character.charCodeAt(0)) % 65_521
  const initial = Math.max(0, Number.parseInt(id.charAt(0), 36) - 10) || 0
  return (initial + hash + Number(ordinal)) % COLOURS
}

/**
 * Returns a function that gives the CSS classes of an ID's colour. An ID gets its preferred colour unless an earlier one
 * of `ids` prefers it too. While there are enough hues, no two share a hue.
 */
export function coloursFor(ids: readonly string[]): (id: string) => string {
  const size = ids.length <= HUES ? HUES : COLOURS
  const taken = new Set<number>()
  const take = (colour: number): boolean => !taken.has(colour % size) && Boolean(taken.add(colour % size))
  const displaced = new Map<string, number>()
  for (const id of ids.toSorted().filter((each) => !take(preferred(each)))) {
    if (taken.size === size) break
    let colour = preferred(id)
    while (!take(colour)) colour = (colour + 1) % COLOURS
    displaced.set(id, colour)
  }
  return (id) => {
    const colour = displaced.get(id) ?? preferred(id)
    return `hue${colour % HUES} tone${Math.floor(colour / HUES)}`
  }
}
