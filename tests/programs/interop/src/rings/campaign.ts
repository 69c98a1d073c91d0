/** Runs random queries on random rings in both dskit and hearsay. */
import type { UnixMs } from '@hearsay/kv'
import { ignoreUnhealthyReplication, quorumReplication, RingView } from '@hearsay/ring'
import { Chance } from '@hearsay/test-kit/chance.ts'
import type { RingOracle } from '../ring-oracle.ts'
import { compare, type Tally } from './compare.ts'
import { ourAnswer, randomQuestions } from './questions.ts'
import { randomRing } from './random-ring.ts'

/** Number of rings that are queried concurrently. */
const AT_ONCE = 16

/** Queries successive rings until the requested number of results has been compared. */
export async function askAboutRings(
  oracle: RingOracle,
  cases: number,
  firstSeed = 1,
): Promise<Tally & { rings: number }> {
  const tally: Tally = { equal: 0, declined: 0, differences: [] }
  let seed = firstSeed
  while (tally.equal < cases && tally.differences.length < 10)
    await Promise.all(Array.from({ length: AT_ONCE }, () => askAboutRing(oracle, tally, seed++)))
  return { ...tally, rings: seed - firstSeed }
}

/** Compares the query results for the ring of one seed. */
export async function askAboutRing(oracle: RingOracle, tally: Tally, seed: number): Promise<void> {
  const chance = new Chance(seed)
  const nowMs = Date.now()
  const random = randomRing(chance, Math.floor(nowMs / 1000))
  const questions = randomQuestions(chance, random, nowMs)
  const { ignoreUnhealthy, ...options } = random.options
  const strategy = ignoreUnhealthy ? ignoreUnhealthyReplication : quorumReplication
  const view = new RingView(random.ring, nowMs as UnixMs, { ...options, strategy })
  const theirs = await oracle.askRing(random.ring, random.options, questions)
  for (const [index, question] of questions.entries())
    compare(tally, question, ourAnswer(view, question), theirs[index]!)
}
