/** A custom type without timestamps or tombstones. */
import type { ValueType } from '../src/index.ts'

const union = (state: string[], incoming: string[]) => {
  const added = incoming.filter((name) => !state.includes(name))
  return added.length === 0 ? { state, change: undefined } : { state: [...state, ...added].sort(), change: added }
}
export const growOnlySet: ValueType<string[]> = {
  codecId: 'test.growOnlySet',
  empty: () => [],
  encode: (state) => Buffer.from(JSON.stringify(state)),
  decode: (bytes) => JSON.parse(Buffer.from(bytes).toString()),
  merge: union,
  replace: union,
  names: (state) => state,
  dropTombstones: (state) => ({ state, removedCount: 0, remainingCount: 0 }),
  toJson: (state) => state,
  fromJson: (json) => json as string[],
}
