// Tests the limits on cached lookup plans and on decoded partition rings.
import { compressSnappy } from '@hearsay/encoding'
import { expect, it } from 'vitest'
import { RingView } from '../src/lookup/ring-view.ts'
import { decodePartitionRing, MAX_PARTITIONS } from '../src/partitions/partition-ring-desc.ts'
import { at, I, ring } from './rings.ts'

it('a view caches the results of its last 32 lookup plans', () => {
  const view = new RingView(ring({ a: I(1000, 'ACTIVE', [1]) }), at(1000))
  const results = Array.from({ length: 33 }, (_, index) => view.preferred({ token: 0 }, index + 1))
  expect([33, 2, 1].map((count) => view.preferred({ token: 0 }, count) === results[count - 1])).toEqual([
    true,
    true,
    false,
  ])
  expect(view.preferred({ token: 0 }, 1).map(({ id }) => id)).toEqual(['a'])
})

it.each<[string, (id: number) => number[]]>([
  ['partitions', (id) => [0x0a, 4, 0x08, (id & 127) | 128, ((id >> 7) & 127) | 128, id >> 14]],
  ['owners', (id) => [0x12, 5, 0x0a, 3, id & 127, (id >> 7) & 127, id >> 14]],
])('a ring with too many %s is rejected', (_, field) => {
  const { length } = field(0)
  const message = new Uint8Array((MAX_PARTITIONS + 1) * length)
  for (let id = 0; id <= MAX_PARTITIONS; id++) message.set(field(id), id * length)
  expect(() => void decodePartitionRing(compressSnappy(message))).toThrow('more than 131072 partitions or owners')
})
