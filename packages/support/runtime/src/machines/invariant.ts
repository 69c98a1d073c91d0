/** Throws unless `holds`. It is for the `assertInvariants` methods, which only tests call. */
export function invariant(holds: boolean, statement: string): void {
  if (!holds) throw new Error(`broken invariant: ${statement}`)
}

/** Adds up a quantity, to recount a running total. */
export function sumOf<Item>(items: Iterable<Item>, quantityOf: (item: Item) => number): number {
  let sum = 0
  for (const item of items) sum += quantityOf(item)
  return sum
}
