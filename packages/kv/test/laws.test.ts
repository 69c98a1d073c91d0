// Each law check must fail for a type that violates the law.
import { describe, expect, it } from 'vitest'
import { checkLaws, type Law, type Random } from '../src/laws.ts'
import type { ValueType } from '../src/types/value-type.ts'

/** When an entry was written, and whether it was removed. */
type State = ReadonlyMap<string, { readonly at: number; readonly gone: boolean }>
type Entry = { readonly at: number; readonly gone: boolean }

const wins = (a: Entry, b: Entry | undefined) => b === undefined || a.at > b.at || (a.at === b.at && a.gone && !b.gone)

/** A small type that satisfies all laws. */
const lawful: ValueType<State> = {
  codecId: 'test.lawful',
  empty: () => new Map(),
  encode: (state) => new TextEncoder().encode(JSON.stringify([...state])),
  decode: (bytes) => new Map(JSON.parse(new TextDecoder().decode(bytes))),
  merge: (state, incoming) => {
    const change = new Map([...incoming].filter(([name, entry]) => wins(entry, state.get(name))))
    return change.size === 0 ? { state, change: undefined } : { state: new Map([...state, ...change]), change }
  },
  replace: (state, next, wallNow) => {
    const gone = [...state].filter(([name, entry]) => !entry.gone && !next.has(name))
    const buried = gone.map(([name]) => [name, { at: wallNow, gone: true }] as const)
    return lawful.merge(state, new Map([...next, ...buried]), wallNow)
  },
  names: (state) => [...state.keys()],
  dropTombstones: (state, olderThan) => {
    const isOld = (entry: Entry) => entry.gone && (olderThan === undefined || entry.at < olderThan)
    const kept = new Map([...state].filter(([, entry]) => !isOld(entry)))
    const removedCount = state.size - kept.size
    const remainingCount = [...kept.values()].filter((entry) => entry.gone).length
    return { state: removedCount === 0 ? state : kept, removedCount, remainingCount }
  },
  writtenAfter: (state, time) => {
    const kept = new Map([...state].filter(([, { at }]) => at > time))
    return kept.size === state.size ? state : kept
  },
  toJson: (state) => Object.fromEntries(state),
  fromJson: (json) => new Map(Object.entries(json as { [name: string]: Entry })),
}

const arbitraryState = (random: Random, wallNow: number): State =>
  new Map(
    ['a', 'b', 'c'].flatMap((name): [string, Entry][] =>
      random() < 0.6 ? [[name, { at: wallNow - Math.floor(random() * 3) * 900, gone: random() < 0.4 }]] : [],
    ),
  )

/** Returns the laws that a type violates. */
function brokenLaws(type: ValueType<State>, except: { [law in Law]?: string } = {}): string[] {
  const broken: string[] = []
  checkLaws(type, {
    describe: (_, body) => body(),
    it: (title, body) => {
      try {
        body()
      } catch {
        broken.push(title)
      }
    },
    arbitraryState,
    except,
  })
  return broken
}

checkLaws(lawful, { describe, it, arbitraryState })

describe('checkLaws', () => {
  const mergeLike = (merge: ValueType<State>['merge']): ValueType<State> => ({
    ...lawful,
    merge,
    replace: (state, next, wallNow) => lawful.replace(state, next, wallNow),
  })

  const broken: [law: Law, what: string, type: ValueType<State>][] = [
    [
      'idempotent',
      'a merge that always reports a change',
      mergeLike((state, incoming, wallNow) => ({
        state: lawful.merge(state, incoming, wallNow).state,
        change: incoming,
      })),
    ],
    [
      'commutative',
      'the last to arrive wins',
      mergeLike((state, incoming) => {
        const change = new Map(
          [...incoming].filter(([name, entry]) => JSON.stringify(state.get(name)) !== JSON.stringify(entry)),
        )
        return change.size === 0 ? { state, change: undefined } : { state: new Map([...state, ...change]), change }
      }),
    ],
    [
      'associative',
      'the average of two times',
      mergeLike((state, incoming) => {
        const change = new Map(
          [...incoming].flatMap(([name, entry]): [string, Entry][] => {
            const ours = state.get(name)
            if (ours === undefined) return [[name, entry]]
            return ours.at === entry.at ? [] : [[name, { at: (ours.at + entry.at) / 2, gone: ours.gone && entry.gone }]]
          }),
        )
        return change.size === 0 ? { state, change: undefined } : { state: new Map([...state, ...change]), change }
      }),
    ],
    [
      'change is sound',
      'a change that omits an entry',
      mergeLike((state, incoming, wallNow) => {
        const merged = lawful.merge(state, incoming, wallNow)
        return { ...merged, change: merged.change && new Map([...merged.change].slice(0, 1)) }
      }),
    ],
    [
      'change is minimal',
      'a change without entries',
      mergeLike((state, incoming, wallNow) => ({ ...lawful.merge(state, incoming, wallNow), change: new Map() })),
    ],
    [
      'codec round trip',
      'tombstones are not encoded',
      { ...lawful, encode: (state) => lawful.encode(lawful.dropTombstones(state, undefined).state) },
    ],
    [
      'codec round trip',
      'a state that keeps a reference to borrowed bytes',
      {
        ...lawful,
        decode: (bytes) =>
          new Map(
            Array.from(lawful.decode(bytes), ([name, entry]) => [
              name,
              {
                gone: entry.gone,
                get at() {
                  return bytes[0] === 0xff ? 0 : entry.at
                },
              },
            ]),
          ),
      },
    ],
    [
      'JSON round trip',
      'JSON without times',
      {
        ...lawful,
        toJson: (state) => Object.fromEntries([...state].map(([name, { gone }]) => [name, { at: 0, gone }])),
      },
    ],
    ['replace removes what is missing', 'replace that merges', { ...lawful, replace: lawful.merge }],
    [
      'replace removes what is missing',
      'tombstones that keep the old timestamp and lose to the removed entry',
      {
        ...lawful,
        replace: (state, next, wallNow) => {
          const gone = [...state].filter(([name, entry]) => !entry.gone && !next.has(name))
          const buried = gone.map(([name, entry]) => [name, { at: entry.at - 1, gone: true }] as const)
          const change = new Map([...next, ...buried])
          return { state: new Map([...lawful.merge(state, next, wallNow).state, ...buried]), change }
        },
      },
    ],
    [
      'replace by itself changes nothing',
      'tombstones that are stamped again',
      {
        ...lawful,
        replace: (state, next, wallNow) => {
          const buried = [...state.keys()]
            .filter((name) => !next.has(name))
            .map((name) => [name, { at: wallNow + 1, gone: true }] as const)
          return lawful.merge(state, new Map([...next, ...buried]), wallNow)
        },
      },
    ],
    [
      'tombstones drop once',
      'a dropTombstones that always returns a copy',
      {
        ...lawful,
        dropTombstones: (state, limit) => ({
          ...lawful.dropTombstones(state, limit),
          state: new Map(lawful.dropTombstones(state, limit).state),
        }),
      },
    ],
    [
      'deletions go with merges',
      'removals outlive a later deletion',
      { ...lawful, writtenAfter: (state, time) => new Map([...state].filter(([, { at, gone }]) => gone || at > time)) },
    ],
    [
      'pure',
      'merging in place',
      mergeLike((state, incoming, wallNow) => {
        const { change } = lawful.merge(state, incoming, wallNow)
        for (const [name, entry] of change ?? []) (state as Map<string, Entry>).set(name, entry)
        return { state, change }
      }),
    ],
  ]

  it.each(broken)('reports a violation of "%s" for: %s', (law, _, type) => {
    expect(brokenLaws(type)).toContain(law)
  })

  it('has a violating type in this test for every law', () => {
    const all: Law[] = []
    checkLaws(lawful, { describe: (_, body) => body(), it: (title) => all.push(title as Law), arbitraryState })
    expect(new Set(broken.map(([law]) => law))).toEqual(new Set(all))
  })

  it('skips an excepted law, and gives the reason in the test title', () => {
    const type = broken[1]![2]
    const titles: string[] = []
    checkLaws(type, {
      describe: (_, body) => body(),
      it: (title) => titles.push(title),
      arbitraryState,
      except: { commutative: 'the last to arrive wins' },
    })
    expect(titles).toContain('commutative: excepted, the last to arrive wins')
  })
})
