// Whether a pair from a stale snapshot returns to the store when a peer's value of its key arrives.
import { expect, it } from 'vitest'
import { type HintFacts, type HintVerdict, judgeHint, type Revived } from '../src/replica/hint-verdict.ts'

/** The facts that decide a row. The verdict must hold for every value of the others. */
interface Given extends Partial<Pick<HintFacts, 'isPeerOlder' | 'isPeerOutdated'>> {
  readonly kind: HintFacts['kind']
  readonly hasPeerMore?: boolean
  readonly results?: readonly Revived[]
}

const notRemovable = ['nothing', 'grow-only'] as const

const rows: [title: string, given: Given, verdict: HintVerdict][] = [
  ['a saved ring is dropped', { kind: 'soft-state' }, { action: 'drop' }],
  ['a saved deletion spares a newer value', { kind: 'deletion', isPeerOlder: false }, { action: 'log-deletion' }],
  [
    'a saved deletion spares an older value that has more, with a warning',
    { kind: 'deletion', isPeerOlder: true, hasPeerMore: true },
    { action: 'log-deletion', doubt: 'changed-since' },
  ],
  [
    'a saved deletion removes an older value that has nothing more',
    { kind: 'deletion', isPeerOlder: true, hasPeerMore: false },
    { action: 'delete' },
  ],
  [
    'removable parts are merged into an older value, with a warning',
    { kind: 'value', isPeerOlder: true, results: ['removable'] },
    { action: 'merge', doubt: 'removed-by-others' },
  ],
  [
    'other parts are merged into an outdated value that has more, with a warning',
    { kind: 'value', isPeerOlder: true, results: notRemovable, isPeerOutdated: true, hasPeerMore: true },
    { action: 'merge', doubt: 'removed-here' },
  ],
  [
    'other parts are merged into an outdated value that has nothing more',
    { kind: 'value', isPeerOlder: true, results: notRemovable, isPeerOutdated: true, hasPeerMore: false },
    { action: 'merge' },
  ],
  [
    'other parts are merged into an older value that is not outdated',
    { kind: 'value', isPeerOlder: true, results: notRemovable, isPeerOutdated: false },
    { action: 'merge' },
  ],
  [
    'removable parts are withheld from a newer value',
    { kind: 'value', isPeerOlder: false, results: ['removable'] },
    { action: 'withhold' },
  ],
  [
    'grow-only parts are merged into a newer value, with a warning',
    { kind: 'value', isPeerOlder: false, results: ['grow-only'] },
    { action: 'merge', doubt: 'removed-by-peer' },
  ],
  [
    'a saved value that adds nothing, or leaves the key deleted, is merged into a newer value',
    { kind: 'value', isPeerOlder: false, results: ['nothing'] },
    { action: 'merge' },
  ],
]

const valuesOf = (fact: boolean | undefined) => (fact === undefined ? [false, true] : [fact])

it.each(rows)('%s', (_, given, verdict) => {
  for (const isPeerOlder of valuesOf(given.isPeerOlder))
    for (const isPeerOutdated of valuesOf(given.isPeerOutdated))
      for (const hasMore of valuesOf(given.hasPeerMore))
        for (const result of given.results ?? (['removable', ...notRemovable] as const)) {
          const facts = { kind: given.kind, isPeerOlder, isPeerOutdated }
          const judged = judgeHint({ ...facts, hasPeerMore: () => hasMore, wouldRevive: () => result })
          expect(judged, JSON.stringify({ ...facts, hasMore, result })).toEqual(verdict)
        }
})
