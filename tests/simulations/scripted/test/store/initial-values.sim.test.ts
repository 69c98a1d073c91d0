// Goal: startup code that writes a value if there is none does not replace the cluster's value.
import { defineKey, type HearsayNode, lastWriterMap } from '@hearsay/node'
import { Cluster } from '@hearsay/test-kit/simulation/cluster.ts'
import { INITIAL_VALUES_CASES, wrongInitialValues } from '@hearsay/test-kit/simulation/initial-values.ts'
import { expect, it } from 'vitest'

it.each(INITIAL_VALUES_CASES)('the cluster keeps its values when $restart; dataDir: $hasDataDir', async (each) => {
  expect(await wrongInitialValues(each)).toEqual([])
})

const limit = ({ kv }: HearsayNode) => kv.key(defineKey<number>('limit'))
const limits = ({ kv }: HearsayNode) => kv.key(defineKey('limits', { type: lastWriterMap<number>() }))

it.each<[string, (node: HearsayNode) => Promise<unknown>, expected: number[]]>([
  ['key.set wins', (node) => limit(node).set(10), [10, 500]],
  ['a set without a lookup wins', (node) => limits(node).update((map) => map.set('a', 10)), [500, 10]],
  [
    'an entry for an empty map loses',
    (node) => limits(node).update((map) => (map.size === 0 ? map.set('a', 10) : map)),
    [500, 500],
  ],
  [
    'a change to an initial entry in a loop loses',
    async (node) => {
      await limits(node).update((map) => (map.has('a') ? map : map.set('a', 10)))
      await limits(node).update((map) => [...map].reduce((next, [name, value]) => next.set(name, value + 1), map))
    },
    [500, 500],
  ],
  [
    'changes to an initial value lose',
    async (node) => {
      for (let count = 0; count < 20; count++) await limit(node).update((value = 0) => value + 1)
    },
    [500, 500],
  ],
])('on a member that joins earlier initial values late, %s', async (_, write, expected) => {
  const cluster = new Cluster()
  const { node: first } = await cluster.start('first')
  await cluster.finish(limit(first).update((value) => value ?? 500))
  await cluster.finish(limits(first).update((map) => (map.has('a') ? map : map.set('a', 500))))
  await cluster.wait(1000)
  const { node: late } = await cluster.start('late')
  await cluster.finish(write(late))
  await cluster.wait(600_000)
  await cluster.finish(late.join([first.address]))
  await cluster.wait(1000)
  for (const node of [first, late]) expect([limit(node).get(), limits(node).get().get('a')]).toEqual(expected)
})
