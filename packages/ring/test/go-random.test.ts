// Checks the port of Go's math/rand against recorded output, the definition of its constants, and a naive full
// generator.
import { createHash } from 'node:crypto'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { GoRandom, goConstants, reduceSeed, shardSeed } from '../src/lookup/shuffle-shards.ts'
import { constantsOfGo } from './go-random-table.ts'

const MODULUS = 2n ** 31n - 1n

/** Reduces a 64-bit Go seed. */
const seedOf = (seed: bigint): number => reduceSeed(Number(BigInt.asIntN(32, seed >> 32n)), Number(seed & 0xffff_ffffn))

const draws = (seed: number, count: number): number[] => {
  const random = new GoRandom(seed)
  return Array.from({ length: count }, () => random.uint32())
}

describe('GoRandom', () => {
  it("has a constant table equal to the one computed from the generator's definition", () => {
    const bytes = Buffer.alloc(607 * 8)
    for (const [word, constant] of constantsOfGo().entries()) {
      bytes.writeBigUInt64BE(constant, word * 8)
      expect(goConstants.high[word]).toBe(bytes.readInt32BE(word * 8))
      expect(goConstants.low[word]).toBe(bytes.readInt32BE(word * 8 + 4))
    }
    const digest = createHash('sha256').update(bytes).digest('hex')
    expect(digest).toBe('71ca56841e25ce194c2600faac906bb84e97d268a3bc453ff9f1a1410af1d228')
  })

  it.each([
    [0n, [4059586549, 1052117029, 2817310706, 233405013]],
    [MODULUS, [4059586549, 1052117029, 2817310706, 233405013]],
    [-MODULUS, [4059586549, 1052117029, 2817310706, 233405013]],
    [1n, [2596996162, 4039455774, 2854263694, 1879968118]],
    [2n ** 63n - 1n, [2596996162, 4039455774, 2854263694, 1879968118]],
    [2n, [718533573, 1138399573, 221139384, 511004081]],
    [-1n, [1697317822, 256193504, 1440782448, 2414742152]],
    [42n, [1602144611, 283469975, 2594563336, 896869500]],
    [-(2n ** 63n), [3576951867, 3155860137, 4073607750, 3782561357]],
  ])('produces the same numbers as Go for seed %i', (seed, expected) => {
    expect(draws(seedOf(seed), expected.length)).toEqual(expected)
  })

  it('matches Go after the first 273 numbers, when it switches to the full state', () => {
    expect(draws(seedOf(1n), 1000).at(-1)).toBe(1935624125)
  })

  it('produces the same numbers with lazy and with full state initialization', async () => {
    const any = fc.oneof(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }), fc.constantFrom(0n, MODULUS - 1n))
    await fc.assert(
      fc.property(any, (seed) => {
        expect(draws(seedOf(seed), 700)).toEqual(naiveDraws(seed, 700))
      }),
      { numRuns: runs(50) },
    )
  })
})

describe('shuffle shard seeds', () => {
  it.each([
    ['tenant-1', '', 1656954240, [473989800, 2554148951, 2239962155, 1723562194, 720388420]],
    ['tenant-1', 'zone-a', 47992049, [389085022, 1129191885, 2938445658, 1332221950, 4103019389]],
    ['tenant-1', 'zone-b', 393077080, [4177371814, 4000065279, 4040418665, 3648263064, 1307056406]],
    ['user-1', '', 1080777628, [2297682257, 4074377809, 2396993140, 1924635470, 599425021]],
    ['', 'zone-a', 196542802, [1830415062, 1947838173, 3994921134, 235470785, 492407914]],
    ['日本', 'z', 1000329067, [3076911290, 652563648, 2899929835, 4042189699, 1177167949]],
  ])('match dskit for %j in zone %j', (identifier, zone, seed, expected) => {
    expect(shardSeed(identifier, zone)).toBe(seed)
    expect(draws(seed, expected.length)).toEqual(expected)
  })
})

/** A naive implementation of Go's math/rand generator, using bigints. */
function naiveDraws(seed: bigint, count: number): number[] {
  let x = ((seed % MODULUS) + MODULUS) % MODULUS || 89_482_311n
  const next = (): bigint => {
    x = (x * 48_271n) % MODULUS
    return x
  }
  for (let discarded = 0; discarded < 20; discarded++) next()
  const words = constants.map((constant) => (next() << 40n) ^ (next() << 20n) ^ next() ^ constant)
  let tap = 0
  let feed = 334
  return Array.from({ length: count }, () => {
    tap = (tap + 606) % 607
    feed = (feed + 606) % 607
    words[feed] = BigInt.asUintN(64, words[feed]! + words[tap]!)
    return Number((words[feed]! >> 31n) & 0xffff_ffffn)
  })
}

const constants = constantsOfGo()
