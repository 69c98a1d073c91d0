/** Property tests for the algebraic laws of a value type, usable with any test library. */
import assert from 'node:assert/strict'
import { asUnixMs, type UnixMs } from './types/system.ts'
import type { Merged, ValueType } from './types/value-type.ts'

/** The test functions of Vitest, `node:test` or a similar library. */
export interface TestLibrary {
  readonly describe: (title: string, body: () => void) => unknown
  readonly it: (title: string, body: () => void) => unknown
}

/** Returns a random number in [0, 1). */
export type Random = () => number

export interface LawOptions<State> extends TestLibrary {
  /**
   * Returns a random state that could exist at `wallNow`, including tombstones but no later timestamps. States should
   * often share entries and timestamps, or the tests will exercise few conflicts.
   */
  readonly arbitraryState: (random: Random, wallNow: UnixMs) => State
  /** Number of cases for each law. Default 200. */
  readonly runs?: number | undefined
  /** Seed of the random numbers. Default 1. */
  readonly seed?: number | undefined
  /** Laws that the type is known to violate, each with a reason that is shown in the test title. */
  readonly except?: { readonly [law in Law]?: string | undefined } | undefined
  /** Maps a state to the value used for comparisons. Default: its JSON form, ignoring property order. */
  readonly view?: ((state: State) => unknown) | undefined
}

export type Law =
  | 'idempotent'
  | 'commutative'
  | 'associative'
  | 'change is sound'
  | 'change is minimal'
  | 'codec round trip'
  | 'JSON round trip'
  | 'replace removes what is missing'
  | 'replace by itself changes nothing'
  | 'tombstones drop once'
  | 'deletions go with merges'
  | 'pure'

/** The wall-clock time used in every test case. */
const WALL_NOW = asUnixMs(1_700_000_000_000)

/** Declares one test for each law. */
export function checkLaws<State>(type: ValueType<State>, options: LawOptions<State>): void {
  const { describe, it, except = {}, runs = 200, seed = 1 } = options
  const subject = new Subject(type, options.view)
  describe(`the laws of ${type.codecId}`, () => {
    for (const [law, holds] of Object.entries(laws) as [Law, LawCheck][]) {
      const reason = except[law]
      if (reason !== undefined) {
        it(`${law}: excepted, ${reason}`, () => {})
        continue
      }
      it(law, () => {
        for (let run = 0; run < runs; run++) {
          const random = mulberry32(seed * 7919 + run)
          const any = () => subject.normal(options.arbitraryState(random, WALL_NOW))
          holds(subject, any(), any(), any())
        }
      })
    }
  })
}

// biome-ignore lint/suspicious/noExplicitAny: the laws are the same for every state
type LawCheck = (type: Subject<any>, a: any, b: any, c: any) => void

const laws: { readonly [law in Law]: LawCheck } = {
  idempotent(type, a, b) {
    assert.equal(type.merge(a, a).change, undefined, 'merging a state with itself reports a change')
    const once = type.merge(a, b).state
    const twice = type.merge(once, b)
    assert.equal(twice.change, undefined, 'merging the same state twice reports a change')
    type.same(twice.state, once)
  },

  commutative(type, a, b) {
    type.same(type.merge(a, b).state, type.merge(b, a).state)
  },

  associative(type, a, b, c) {
    type.same(type.merge(type.merge(a, b).state, c).state, type.merge(a, type.merge(b, c).state).state)
  },

  'change is sound'(type, a, b, c) {
    type.sound(a, type.merge(a, b), 'merge')
    type.sound(a, type.replace(a, type.visible(c)), 'replace')
  },

  'change is minimal'(type, a, b) {
    const { state, change } = type.merge(a, b)
    if (change === undefined) return
    assert.ok(type.names(change).length > 0, 'the change has no names')
    const known = new Set([...type.names(state), ...type.names(a)])
    for (const name of type.names(change)) assert.ok(known.has(name), `${name} is in the change but not in the state`)
    assert.equal(
      type.merge(state, change).change,
      undefined,
      'merging a change into the state that contains it reports a change',
    )
  },

  'codec round trip'(type, a, b) {
    const bytes = type.type.encode(a)
    const decoded = type.type.decode(bytes)
    type.equivalent(decoded, a)
    // The bytes are borrowed, so overwriting them must not change the decoded state.
    const borrowed = bytes.slice()
    const kept = type.type.decode(borrowed)
    borrowed.fill(0xff)
    type.same(kept, a)
    assert.deepEqual(type.type.encode(kept), type.type.encode(decoded))
    const steps = type.type.decodeInSteps?.(bytes)
    let step = steps?.next()
    while (step && !step.done) step = steps?.next()
    if (step?.done) type.equivalent(step.value, decoded)
    const parts = type.type.decodeInParts?.(bytes)
    if (parts) {
      let joined = type.type.empty()
      for (let part = parts.next(); !part.done; part = parts.next()) joined = type.merge(joined, part.value).state
      type.equivalent(joined, decoded)
    }
    // Decoding must give the same result with or without the optional `known` state.
    const related = type.merge(a, b).state
    for (const known of [a, decoded, b, related]) type.equivalent(type.type.decode(bytes, known), decoded)
    type.equivalent(type.type.decode(type.type.encode(related), decoded), related)
  },

  'JSON round trip'(type, a) {
    type.equivalent(type.type.fromJson(JSON.parse(JSON.stringify(type.type.toJson(a)))), a)
  },

  'replace removes what is missing'(type, a, b) {
    const wanted = type.visible(b)
    const replaced = type.replace(a, wanted).state
    const allowed = new Set(type.names(wanted))
    for (const name of type.names(type.visible(replaced))) assert.ok(allowed.has(name), `${name} was not removed`)
    const after = type.visible(type.merge(replaced, a).state)
    for (const name of type.names(after))
      assert.ok(allowed.has(name), `${name} reappeared after merging an older state`)
  },

  'replace by itself changes nothing'(type, a) {
    assert.equal(type.replace(a, a).change, undefined, 'replacing a state with itself reports a change')
    assert.equal(
      type.replace(a, type.visible(a)).change,
      undefined,
      'replacing a state with its visible part reports a change',
    )
  },

  'tombstones drop once'(type, a) {
    for (const limit of [asUnixMs(WALL_NOW - 1000), undefined]) {
      const once = type.type.dropTombstones(a, limit)
      const twice = type.type.dropTombstones(once.state, limit)
      assert.equal(twice.removedCount, 0, 'tombstones were dropped twice')
      assert.equal(twice.state, once.state, 'returned a new object although nothing was dropped')
      assert.equal(twice.remainingCount, once.remainingCount)
      if (once.removedCount === 0) assert.equal(once.state, a, 'returned a new object although nothing was dropped')
      if (limit === undefined) assert.equal(once.remainingCount, 0, 'tombstones remain')
    }
  },

  // Deletion must distribute over merge: deleting before or after a merge gives the same result.
  'deletions go with merges'(type, a, b) {
    const { writtenAfter } = type.type
    if (writtenAfter === undefined) return
    assert.equal(
      type.names(writtenAfter(a, WALL_NOW, WALL_NOW)).length,
      0,
      'writtenAfter returned entries later than the current time',
    )
    for (const ageMs of [0, 1, 10, 100, 1000, 10_000]) {
      const left = (state: unknown): unknown => writtenAfter(state, asUnixMs(WALL_NOW - ageMs), WALL_NOW)
      const younger = left(a)
      type.same(left(type.merge(a, b).state), type.merge(younger, left(b)).state)
      assert.equal(left(younger), younger, 'returned a new object although no entry was older')
    }
  },

  pure(type, a, b) {
    const before = [type.view(a), type.view(b), type.view(type.type.empty())]
    type.merge(a, b)
    type.replace(a, b)
    type.replace(a, type.visible(b))
    type.visible(a)
    type.names(a)
    type.type.encode(a)
    assert.deepEqual([type.view(a), type.view(b), type.view(type.type.empty())], before, 'an argument was mutated')
  },
}

/** Wraps the type under test with a fixed clock and assertions on its states. */
class Subject<State> {
  readonly type: ValueType<State>
  readonly #view: (state: State) => unknown

  constructor(type: ValueType<State>, view?: (state: State) => unknown) {
    this.type = type
    this.#view = view ?? ((state) => type.toJson(state))
  }

  /** Returns a deep copy of the state's view, so that a later mutation of the state can be detected. */
  view(state: State): unknown {
    return structuredClone(this.#view(state))
  }

  same(actual: State, expected: State): void {
    assert.deepEqual(this.#view(actual), this.#view(expected))
  }

  /**
   * Asserts that two states are equal, including data that the view hides: merging either into the other changes
   * nothing.
   */
  equivalent(actual: State, expected: State): void {
    this.same(actual, expected)
    assert.equal(this.merge(actual, expected).change, undefined, 'part of the original state was lost')
    assert.equal(
      this.merge(expected, actual).change,
      undefined,
      'the result contains data that the original state does not',
    )
  }

  /** Normalizes a state as a store does, by merging it into the empty state. */
  normal(state: State): State {
    return this.type.merge(this.type.empty(), state, WALL_NOW).state
  }

  merge(state: State, incoming: State): Merged<State> {
    return this.type.merge(state, incoming, WALL_NOW)
  }

  replace(state: State, next: State): Merged<State> {
    return this.type.replace(state, next, WALL_NOW)
  }

  visible(state: State): State {
    return this.type.dropTombstones(state, undefined).state
  }

  names(state: State): readonly string[] {
    return this.type.names(state)
  }

  /** Merging the change into the old state must give the new one. */
  sound(before: State, { state, change }: Merged<State>, method: string) {
    if (change === undefined) return this.same(state, before)
    assert.deepEqual(
      this.#view(this.merge(before, change).state),
      this.#view(state),
      `merging the change from ${method} does not produce its resulting state`,
    )
  }
}

/** A small seeded pseudorandom number generator. */
function mulberry32(seed: number): Random {
  let state = seed >>> 0
  return () => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296
  }
}
