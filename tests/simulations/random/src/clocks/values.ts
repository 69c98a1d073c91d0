/** The value types behind one interface, with values that show which writes they contain. */
import type { Merged, ValueType } from '@hearsay/kv'
import { counter, lastWriterMap, orSet, register } from '@hearsay/node'
import type { Lifetime, TypeName } from './case.ts'

/**
 * The visible parts of a value: write numbers for a register or map, 1 for a set, and the multiplicity of each
 * increment for a counter.
 */
export type Parts = Readonly<Record<string, number>>

/**
 * Addition number n adds 4^n, so a counter's digits in base 4 show which additions it contains, and which it counts
 * twice.
 */
export const MAX_ADDITIONS = 25

export interface Values<State = unknown> {
  readonly type: ValueType<State>
  parts(state: State): Parts
  write(state: State, part: string, value: number, lifetime: Lifetime): State
  remove(state: State, part: string): State
}

const values = <State>(each: Values<State>): Values => each as Values

function union(state: string[], incoming: string[]): Merged<string[]> {
  const added = incoming.filter((name) => !state.includes(name))
  return added.length === 0 ? { state, change: undefined } : { state: [...state, ...added].sort(), change: added }
}

/** A custom CRDT, which the deletion log does not cover. */
const growOnlySet: ValueType<string[]> = {
  codecId: 'experiments.growOnlySet',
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

export const valuesOf: Readonly<Record<TypeName, Values>> = {
  register: values({
    type: register<number>(),
    parts: ({ value }): Parts => (value === undefined ? {} : { value }),
    write: (state, _, value, lifetime) => state.set(value, lifetime),
    remove: (state) => state.clear(),
  }),
  map: values({
    type: lastWriterMap<number>(),
    parts: (state) => Object.fromEntries([...state].sort()),
    write: (state, part, value, lifetime) => state.set(part, value, lifetime),
    remove: (state, part) => state.delete(part),
  }),
  set: values({
    type: orSet<string>(),
    parts: (state) => Object.fromEntries([...state].sort().map((part) => [part, 1])),
    write: (state, part, _, lifetime) => state.add(part, lifetime),
    remove: (state, part) => state.delete(part),
  }),
  custom: values({
    type: growOnlySet,
    parts: (state) => Object.fromEntries(state.map((part) => [part, 1])),
    write: (state, part) => [...state, part],
    remove: (state) => state,
  }),
  counter: values({
    type: counter(),
    parts: ({ value }) => {
      if (value < 0) return { negative: value }
      const digits = [...value.toString(4)].reverse().map((digit, index) => [`n${index}`, Number(digit)] as const)
      return Object.fromEntries(digits.filter(([, digit]) => digit > 0))
    },
    write: (state, part, _, lifetime) => state.add(4 ** Number(part.slice(1)), lifetime),
    remove: (state) => state.clear(),
  }),
}
