/** Compares the token lists from dskit's and hearsay's generators. */
import { isDeepStrictEqual } from 'node:util'
import { GoRandom, randomTokens, spreadMinimizingTokens } from '@hearsay/ring'
import { reduceSeed } from '@hearsay/ring/src/lookup/shuffle-shards.ts'
import type { Chance } from '@hearsay/test-kit/chance.ts'
import type { RingOracle } from '../ring-oracle.ts'

interface TokenList {
  readonly generator: 'random' | 'spread-minimizing'
  readonly seed: string
  readonly instance: string
  readonly zone: string
  readonly zones: readonly string[]
  readonly count: number
  readonly taken: readonly number[]
}

/** Maximum random instance number. Both generators compute all preceding instances first, which is slow. */
const HIGHEST_INSTANCE = 120

/** A high instance number in the last of eight zones, where tokens wrap around the ring. */
const far: TokenList = {
  generator: 'spread-minimizing',
  seed: '0',
  instance: 'ingester-700',
  zone: 'h',
  zones: [...'abcdefgh'],
  count: 512,
  taken: [],
}

/** Generates `count` lists in both implementations, and returns those that differ, with their parameters. */
export async function generateAlike(oracle: RingOracle, count: number, chance: Chance): Promise<TokenList[]> {
  const different: TokenList[] = []
  for (let done = 0; done < count; done += 50) {
    const lists = Array.from({ length: Math.min(50, count - done) }, () => randomList(chance))
    if (done === 0) lists[0] = far
    const theirs = await oracle.ask<number[][]>('tokens', { lists })
    for (const [index, list] of lists.entries())
      if (!isDeepStrictEqual([...generate(list)], theirs[index])) different.push(list)
  }
  return different
}

function randomList(chance: Chance): TokenList {
  const names = Array.from(
    { length: 1 + chance.upTo(7) },
    (_, index) => `${chance.pick(['z', 'Z', 'é', '\u{1F600}'])}${index}`,
  )
  const zones = chance.often(0.1) ? [...names.slice(1), names[0]!, names[0]!].slice(0, 8) : names
  const instance = `${chance.pick(['ingester-zone', 'a/b', ''])}-${chance.pick(['', '0'])}${chance.upTo(chance.upTo(HIGHEST_INSTANCE))}`
  const wanted = { instance, zone: chance.pick(zones), zones, count: chance.upTo(600) }
  const isRandom = chance.often(0.5)
  const list: TokenList = {
    generator: isRandom ? 'random' : 'spread-minimizing',
    seed: ((BigInt(chance.upTo(2 ** 32 - 1)) << 32n) - 2n ** 63n + BigInt(chance.upTo(2 ** 32 - 1))).toString(),
    ...wanted,
    taken: [],
  }
  // Marks some of the tokens that would be generated as already in use.
  return { ...list, taken: [...generate(list)].filter(() => chance.often(0.1)) }
}

function generate({ generator, seed, instance, zone, zones, count, taken }: TokenList): Uint32Array {
  const bits = BigInt(seed)
  const draws = new GoRandom(reduceSeed(Number(BigInt.asIntN(32, bits >> 32n)), Number(BigInt.asUintN(32, bits))))
  const tokens =
    generator === 'random'
      ? randomTokens(() => draws.uint32() / 2 ** 32)
      : spreadMinimizingTokens(instance, zone, zones)
  return tokens.generate(count, new Set(taken))
}
