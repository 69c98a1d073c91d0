/** Returns a uniformly chosen item of a list that is not empty. */
export const pick = <const Item>(random: () => number, items: readonly Item[]): Item =>
  items[Math.floor(random() * items.length)]!
