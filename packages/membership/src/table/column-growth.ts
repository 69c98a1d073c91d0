/** Resizes the typed arrays of the member table. */

/** Arrays grow by an eighth instead of doubling, because unused memory matters more here than the cost of copying. */
const GROWTH = 1.125
const SPARE = 16

/** The capacity of an array that has to hold `count` items. */
export const capacityFor = (count: number): number => Math.ceil(count * GROWTH) + SPARE

/** Copies an array into a larger one and returns the larger one. */
export function grown<Column extends Uint8Array | Uint16Array | Uint32Array | Int32Array | Float32Array | Float64Array>(
  from: Column,
  into: Column,
): Column {
  into.set(from)
  return into
}
