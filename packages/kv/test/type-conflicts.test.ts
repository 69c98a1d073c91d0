// Goal: of two value types under one key, every store keeps the same one, in any order of arrival.

import { describe, expect, it } from 'vitest'
import { counter, type KvStore, lastWriterMap, orSet, register } from '../src/index.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import { growOnlySet } from './grow-only-set.ts'
import { stickyType } from './machine-peer.ts'
import { Stores } from './stores.ts'

const ring = { ...stickyType, codecId: 'ringDesc' }
const types = [ring, growOnlySet]

/** One value of each type, in the order of precedence. */
const ranked: readonly (readonly [string, AnyValueType, () => unknown])[] = [
  ['ring', ring, () => ring.empty().set('a', 1)],
  ['map', lastWriterMap, () => lastWriterMap.empty().set('a', 1)],
  ['set', orSet, () => orSet.empty().add('a')],
  ['counter', counter, () => counter.empty().add(1)],
  ['register', register, () => register.empty().set(1)],
  ['custom type', growOnlySet, () => ['a']],
]
const pairs = ranked.flatMap((winner, at) =>
  ranked.slice(at + 1).map((loser) => [winner[0], loser[0], winner, loser] as const),
)
const codecsOf = (...stores: KvStore[]) => stores.map((store) => store.entries()[0]?.codecId)

describe.each(pairs)('a %s and a %s', (_winner, _loser, [, kept, keptValue], [, lost, lostValue]) => {
  it('converge in either order and after a restart, and the member that loses is warned', async () => {
    const stores = new Stores()
    const warnings: object[] = []
    const logger = { warn: (_: string, fields: object = {}) => void warnings.push(fields) }
    const [a, c, d] = ['a', 'c', 'd'].map((name) => stores.start(name, { types })) as [KvStore, KvStore, KvStore]
    const b = stores.start('b', { types, logger })
    await a.mergeIn('k', kept, keptValue())
    await stores.system.advance(10)
    await b.mergeIn('k', lost, lostValue())
    const restarted = stores.start('restarted', { types })
    restarted.restore(b.snapshot())
    for (const from of [a, b]) await stores.send(from, c)
    for (const from of [b, a]) await stores.send(from, d)
    for (const store of [b, restarted]) await stores.exchange(store, a)
    expect(codecsOf(a, b, c, d, restarted)).toEqual(Array(5).fill(kept.codecId))
    expect(warnings).toMatchObject([
      { code: 'HEARSAY_TYPE_CONFLICT', key: 'k', lost: lost.codecId, kept: kept.codecId },
    ])
    await expect(b.mergeIn('k', lost, lostValue())).rejects.toMatchObject({ code: 'CODEC_MISMATCH' })
  })
})

it.each(
  ranked
    .slice(1, 4)
    .flatMap(([name, ...rest]) => [true, false].map((isDeleted) => [name, isDeleted, ...rest] as const)),
)(
  'a delayed copy of a %s does not replace the register that followed it (deleted: %s)',
  async (_name, isDeleted, type, value) => {
    const stores = new Stores()
    const [a, behind] = [stores.start('a'), stores.start('behind')]
    await a.mergeIn('k', type, value())
    await stores.send(a, behind)
    await stores.system.advance(10)
    await (isDeleted ? a.delete('k') : a.update('k', type, () => type.empty()))
    await a.mergeIn('k', register, register.empty().set('new'))
    await stores.exchange(behind, a)
    expect([a, behind].map((store) => store.get('k', register)?.value)).toEqual(['new', 'new'])
  },
)

it('a ring is not replaced by another kind of ring', async () => {
  const partitions = { ...stickyType, codecId: 'partitionRingDesc' }
  const stores = new Stores()
  const [a, b] = ['a', 'b'].map((name) => stores.start(name, { types: [ring, partitions] })) as [KvStore, KvStore]
  await a.mergeIn('k', ring, ring.empty().set('a', 1))
  await b.mergeIn('k', partitions, partitions.empty().set('a', 1))
  await stores.exchange(a, b)
  expect(codecsOf(a, b)).toEqual(['ringDesc', 'partitionRingDesc'])
})

it('a ring survives the deletion of an application’s key of the same name', async () => {
  const stores = new Stores()
  const [a, b, c] = ['a', 'b', 'c'].map((name) => stores.start(name, { types })) as [KvStore, KvStore, KvStore]
  await a.mergeIn('k', ring, ring.empty().set('a', 1))
  await b.update('k', register, (state) => state.set(1))
  await b.delete('k')
  await c.delete('k')
  await stores.exchange(b, c, a)
  expect(codecsOf(a, b, c)).toEqual(Array(3).fill('ringDesc'))
})
