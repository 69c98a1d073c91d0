/** Which seeds a file of results covers, and which are still to be run. */

/** An inclusive range of seeds. */
export type Span = readonly [first: number, last: number]

/** A record that covers a range of seeds. */
interface Spanning {
  readonly seeds: Span
}

/**
 * Selects non-overlapping lines, so that each seed counts once: the totals of a line cannot be split. Longer lines take
 * precedence, and lines added later to fill the gaps do not change the selection.
 */
export function disjoint<Line extends Spanning>(lines: readonly Line[]): Line[] {
  const chosen: Line[] = []
  for (const line of lines.toSorted((a, b) => length(b.seeds) - length(a.seeds)))
    if (!chosen.some(({ seeds }) => seeds[0] <= line.seeds[1] && seeds[1] >= line.seeds[0])) chosen.push(line)
  return chosen.sort((a, b) => a.seeds[0] - b.seeds[0])
}

/** Yields the ranges of seeds that `known` does not cover, each of at most `longest` seeds. `to` may be infinite. */
export function* gaps([from, to]: Span, known: readonly Spanning[], longest: number): Generator<Span, void> {
  for (let first = from; first <= to;) {
    const there = known.find(({ seeds }) => seeds[0] <= first && first <= seeds[1])
    if (there) {
      first = there.seeds[1] + 1
      continue
    }
    const starts = known.map(({ seeds }) => seeds[0]).filter((start) => start > first)
    const last = Math.min(to, first + longest - 1, ...starts.map((start) => start - 1))
    yield [first, last]
    first = last + 1
  }
}

/** Formats the covered ranges for display, such as `1 to 60, 101 to 150`. */
export function spansText(lines: readonly Spanning[]): string {
  const spans: [number, number][] = []
  for (const { seeds } of lines.toSorted((a, b) => a.seeds[0] - b.seeds[0])) {
    const before = spans.at(-1)
    if (before && before[1] + 1 === seeds[0]) before[1] = seeds[1]
    else spans.push([...seeds])
  }
  return spans.map((span) => span.join(' to ')).join(', ')
}

const length = ([first, last]: Span): number => last - first + 1
