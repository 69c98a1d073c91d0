// A local partition owner claims only what no other program uses.
import { expect, it } from 'vitest'
import { EntryOrigins } from '../src/dskit/entry-origins.ts'
import type { Entry } from '../src/replica/entry.ts'

const partitionOf: Record<string, string> = { alone: '1', sharing: '2', server: '2' }
const state = ['1', '2', '3', ...Object.keys(partitionOf)]
/** A stand-in for the type of partition rings, in which a partition stays as long as one of its owners does. */
const type = {
  names: (names: string[]) => names,
  originOf: (_: string[], name: string) => (name in partitionOf ? undefined : 'creator'),
  without: (names: string[], isOmitted: (name: string) => boolean) =>
    names.filter((name) => !isOmitted(name) || names.some((owner) => partitionOf[owner] === name && !isOmitted(owner))),
}

it.each([
  ['its partition', 'ingester-partitions', 'alone', [undefined], ['1', 'alone']],
  ['no partition that it shares', 'ingester-partitions', 'sharing', [undefined], ['sharing']],
  ['a whole ring declared to have no foreign owners', 'ingester-partitions', 'alone', [false], state],
  ['a whole ring without a sign of servers', 'app', 'alone', [undefined], state],
  ['only its partition once foreign owners were declared', 'app', 'alone', [true, undefined], ['1', 'alone']],
])('an owner claims %s', (_, key, owner, declarations, claimed) => {
  const [origins, entry] = [new EntryOrigins(), { key, type, state } as unknown as Entry]
  expect(state.filter(origins.foreignIn(entry))).toEqual(state)
  for (const hasForeignOwners of declarations) origins.claim(entry, owner, { hasForeignOwners })
  expect(state.filter((name) => !origins.foreignIn(entry)(name))).toEqual(claimed)
})
