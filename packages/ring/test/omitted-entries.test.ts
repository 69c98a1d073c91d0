// Goal: the store can date the entries of dskit's values, and omit single ones without harming the others.
import type { ValueType } from '@hearsay/kv/contract'
import { expect, it } from 'vitest'
import { withOrigin } from '../src/instances/marks.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import { beacon, propagationDelayTracker } from '../src/mimir/beacons.ts'
import { replicaDesc } from '../src/mimir/ha-tracker.ts'
import { partitionRingDesc } from '../src/partitions/merge-and-tombstones.ts'
import {
  OwnerState,
  owner,
  PartitionRingDesc,
  PartitionState,
  partition,
} from '../src/partitions/partition-ring-desc.ts'
import { at, I, ring } from './rings.ts'

const [NOW, FAR] = [100_000, 200_000]
const { Active, Inactive, Deleted } = PartitionState
type Fields<Create extends (fields: never) => unknown> = Partial<Parameters<Create>[0]>

/** Partition 1 with the owners a and b. */
function partitions(ofPartition: Fields<typeof partition>, ofB: Fields<typeof owner> = {}) {
  const usual = { ownedPartition: 1, state: OwnerState.Active, updatedTimestamp: NOW }
  const one = partition({ id: 1, tokens: Uint32Array.of(1), state: Active, stateTimestamp: NOW, ...ofPartition })
  return new PartitionRingDesc(
    new Map([[1, one]]),
    new Map(Object.entries({ a: owner(usual), b: owner({ ...usual, ...ofB }) })),
  )
}

it.each<[string, unknown, unknown, string[]]>([
  ['an instance', ringDesc, ring({ a: I(NOW), b: I(FAR) }), ['a']],
  ['an owner', partitionRingDesc, partitions({}, { updatedTimestamp: FAR }), ['1', 'a']],
  ['a replica', replicaDesc, { ...replicaDesc.empty(), replica: 'b', receivedAt: at(FAR) }, []],
  [
    'a beacon',
    propagationDelayTracker,
    new Map(Object.entries({ a: beacon(at(NOW), ''), b: beacon(at(FAR), '') })),
    ['a'],
  ],
])('%s can be omitted by its name, or for a date in the far future', (_, valueType, state, others) => {
  const type = valueType as Required<ValueType<unknown>>
  expect(type.implausible(state, at(NOW))).toMatchObject([{ name: 'b', timestampMs: at(FAR) }])
  expect(type.names(type.withoutImplausible(state, at(NOW)))).toEqual(others)
  expect(type.names(type.withoutImplausible(state, at(FAR)))).toEqual(type.names(state))
  expect(type.names(type.without(state, (name) => name.startsWith('b')))).toEqual(others)
  expect(type.without(state, () => false)).toBe(state)
})

it.each([
  ['stays, unlocked, for a remaining owner', partitions({ stateChangeLocked: true }), [false]],
  ['is dropped if the remaining owner is deleted', partitions({}, { state: OwnerState.Deleted }), []],
  ['is dropped with an omitted owner if it is inactive', partitions({ state: Inactive }), []],
  ['is dropped with an omitted owner if it is deleted', partitions({ state: Deleted }), []],
])('an omitted partition %s', (_, state, locks) => {
  const remaining = partitionRingDesc.without!(state, (name) => name !== 'b')
  expect([...remaining.partitions.values()].map(({ stateChangeLocked }) => stateChangeLocked)).toEqual(locks)
})

it('a ring reports the origin of its entries, and the last write of those that are not deleted', () => {
  const facts = <State>(type: ValueType<State>, state: State, names: string[]) =>
    names.map((name) => ({ origin: type.originOf!(state, name), at: type.writtenAtOf!(state, name) }))
  const instances = ring({
    a: I(1, 'ACTIVE', [], { versions: withOrigin(undefined, { name: 'a', address: '10.0.0.1:7946' }) }),
    b: I(2),
    c: I(3, 'LEFT'),
  })
  expect(facts(ringDesc, instances, ['a', 'b', 'c'])).toEqual([{ origin: 'hearsay', at: 1000 }, { at: 2000 }, {}])
  const locked = partitions({ stateChangeLockedTimestamp: FAR }, { state: OwnerState.Deleted })
  expect(facts(partitionRingDesc, locked, ['1', 'a', 'b'])).toEqual([
    { origin: 'creator', at: at(FAR) },
    { at: at(NOW) },
    {},
  ])
  expect(facts(partitionRingDesc, partitions({ state: Deleted }), ['1'])).toEqual([{ origin: 'creator' }])
})
