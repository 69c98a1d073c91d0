// The index finds any name like a map does, and crafted names cannot make lookups slow. The same random operations run
// on the index and on a map, with random keys, with degenerate keys, and with names crafted to collide.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { NAME_KEYS, NameIndex } from '../src/table/name-index.ts'
import { seeded } from './harness.ts'

const keysOf = (seed: number): Int32Array => {
  const random = seeded(seed)
  return Int32Array.from({ length: NAME_KEYS }, () => Math.floor(random() * 2 ** 32) | 0)
}
/** All-zero keys, which put every name in one chain. */
const noKeys = new Int32Array(NAME_KEYS)
/** A common suffix that is longer than the initially hashed part of a name. */
const tail = '-of-one-and-the-same-cluster.example'

const name = fc.oneof(
  fc.nat(30).map((number) => `n${number}`),
  fc.nat(30).map((number) => `n${number}${tail}`),
  fc.string({ unit: 'binary', maxLength: 4 }),
  fc.nat(3).map((count) => '\u0000'.repeat(count)),
  fc.constantFrom('\udc80', '\udcff', '\udc80\udc80', 'é', 'e', 'x'.repeat(254), 'x'.repeat(255), 'y'.repeat(300)),
)
const operation = fc.record({ kind: fc.constantFrom('add', 'add', 'add', 'remove'), name })

/** Returns the length of the longest chain. The index must have no gaps. */
const longestChain = (index: NameIndex): number =>
  Math.max(...Array.from({ length: index.size }, (_, record) => index.chainLength(record)))

function compare(index: NameIndex, model: ReadonlyMap<string, number>): void {
  expect(index.size).toBe(model.size)
  for (const [each, record] of model) {
    expect(index.find(each)).toBe(record)
    expect(index.get(record)).toBe(each)
  }
}

/** Creates an index with the names for 0 to `count - 1`. */
function indexOf(count: number, nameOf: (number: number) => string, keys = keysOf(5)): NameIndex {
  const index = new NameIndex(keys)
  index.resize(count)
  for (let number = 0; number < count; number++) index.add(number, nameOf(number))
  return index
}

describe('NameIndex', () => {
  it.each([
    ['random keys', keysOf(1)],
    ['all names in one chain', noKeys],
  ])('matches a map under random operations: %s', async (_, keys) => {
    await fc.assert(
      fc.property(fc.array(operation, { maxLength: 200, size: 'max' }), (operations) => {
        const index = new NameIndex(keys)
        const model = new Map<string, number>()
        const free: number[] = []
        let capacity = 0
        for (const each of operations) {
          const known = model.get(each.name)
          expect(index.find(each.name)).toBe(known ?? -1)
          if (each.kind === 'add' && known === undefined) {
            const record = free.pop() ?? model.size
            if (record >= capacity) {
              capacity = record + 3
              index.resize(capacity)
            }
            index.add(record, each.name)
            model.set(each.name, record)
          } else if (each.kind === 'remove' && known !== undefined) {
            index.remove(known)
            model.delete(each.name)
            free.push(known)
          }
        }
        compare(index, model)
      }),
      { numRuns: runs(60) },
    )
  })

  it.each([
    ['numbered', (number: number) => `member-${number}`],
    ['numbered in front', (number: number) => `${number}${tail}`],
    ['numbered before a very long tail', (number: number) => `${number}-${'x'.repeat(240)}`],
    ['made of two letters', (number: number) => number.toString(2).padStart(20, '0')],
    ['of other scripts', (number: number) => String.fromCharCode(0x4e00 + (number % 5000), 0x3042 + number / 5000)],
  ])('has short chains for 20,000 names that are %s', (_, nameOf) => {
    const index = indexOf(20_000, nameOf)
    expect(longestChain(index)).toBeLessThanOrEqual(17)
    for (let number = 0; number < 20_000; number += 7) expect(index.find(nameOf(number))).toBe(number)
    expect(index.find(nameOf(20_000))).toBe(-1)
    for (let number = 0; number < 20_000; number += 2) index.remove(number)
    for (let number = 0; number < 20_000; number++) expect(index.find(nameOf(number))).toBe(number % 2 ? number : -1)
  })

  it('has short chains for names that consist only of zeros', () => {
    expect(longestChain(indexOf(200, (number) => '\u0000'.repeat(number)))).toBeLessThan(12)
  })

  it('spreads names that collide under one set of keys over many chains under another', () => {
    const [known, others] = [keysOf(11), keysOf(12)]
    // With 64 chains, one name in 64 falls into the same chain as the first.
    const isForged = (each: string): boolean => {
      const both = indexOf(2, (number) => (number === 0 ? 'n0' : each), known)
      return longestChain(both) === 2
    }
    const forged = Array.from({ length: 3000 }, (_, number) => `n${number + 1}`)
      .filter(isForged)
      .slice(0, 30)
    expect(forged).toHaveLength(30)
    expect(longestChain(indexOf(30, (number) => forged[number]!, known))).toBe(30)
    expect(longestChain(indexOf(30, (number) => forged[number]!, others))).toBeLessThan(8)
  })

  it('hashes each name only a few times, regardless of the number of names', () => {
    const multiplications = (count: number): number => {
      let counted = 0
      const { imul } = Math
      Math.imul = (a, b) => {
        counted++
        return imul(a, b)
      }
      try {
        indexOf(count, (number) => `${number}${tail}`)
      } finally {
        Math.imul = imul
      }
      return counted
    }
    expect(multiplications(20_000)).toBeLessThanOrEqual(5 * multiplications(5000))
  })
})
