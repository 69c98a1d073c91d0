import { expect, it } from 'vitest'
import { DeadInstances, type DeathWatch } from '../src/lookup/ring-changes.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { at, I, ring } from './rings.ts'

it('DeadInstances filters out dead instances, and recomputes only once per death', () => {
  const dead = new Set<string>()
  const deaths = { version: 0, isDead: ({ id }: { readonly id: string }) => dead.has(id), watch: () => () => {} }
  const instances = new DeadInstances(deaths satisfies DeathWatch)
  const whole = new RingView(
    ring({ a: I(1000, 'ACTIVE', [1]), b: I(1000, 'ACTIVE', [2]), c: I(1000, 'ACTIVE', [3]) }),
    at(1000),
  )
  const part = whole.without(new Set(['c']))
  const ids = (view: RingView): string[] => view.instances.map(({ id }) => id)
  expect(instances.leftOut(part)).toBe(part)
  dead.add('a')
  deaths.version++
  const [ofAll, ofPart] = [instances.leftOut(whole), instances.leftOut(part)]
  expect([ids(ofAll), ids(ofPart)]).toEqual([['b', 'c'], ['b']])
  expect(instances.leftOut(whole)).toBe(ofAll)
  expect(instances.leftOut(part)).toBe(ofPart)
  dead.delete('a')
  deaths.version++
  expect(instances.leftOut(part)).toBe(part)
})
