/** Runs random queries and merges on random partition rings in both dskit and hearsay. */
import { isDeepStrictEqual } from 'node:util'
import { asUnixMs, type Merged } from '@hearsay/kv'
import { PartitionRingDesc, partitionRingDesc, ringDesc } from '@hearsay/ring'
import { OwnerState } from '@hearsay/ring/internal'
import { owner, partition } from '@hearsay/ring/src/partitions/partition-ring-desc.ts'
import { partitionTokens } from '@hearsay/ring/src/tokens/tokens.ts'
import { Chance } from '@hearsay/test-kit/chance.ts'
import type { RingOracle } from '../ring-oracle.ts'
import { normal, ourAnswers, randomQuestions } from './partition-questions.ts'
import { randomPartitions } from './random-partitions.ts'

/** A difference, with the seed that reproduces it. */
export interface PartitionDifference {
  readonly seed: number
  readonly question: unknown
  readonly ours: unknown
  readonly theirs: unknown
}

/** Result of a campaign. */
export interface PartitionTally {
  equal: number
  readonly differences: PartitionDifference[]
}

/** Number of rings that are queried concurrently. */
const AT_ONCE = 16

/** Queries successive rings until the requested number of results has been compared. */
export async function askAboutPartitions(
  oracle: RingOracle,
  cases: number,
  firstSeed: number,
): Promise<PartitionTally> {
  const tally: PartitionTally = { equal: 0, differences: [] }
  for (let seed = firstSeed; tally.equal < cases && tally.differences.length < 10; seed += AT_ONCE)
    await Promise.all(Array.from({ length: AT_ONCE }, (_, index) => askAboutRing(oracle, tally, seed + index)))
  return tally
}

async function askAboutRing(oracle: RingOracle, tally: PartitionTally, seed: number): Promise<void> {
  const chance = new Chance(seed)
  const nowMs = Date.now()
  const rings = randomPartitions(chance, Math.floor(nowMs / 1000))
  const questions = randomQuestions(chance, rings, nowMs)
  const theirs = await oracle.ask<unknown[]>('partition-ring', {
    partitions: base64(partitionRingDesc.encode(rings.partitions)),
    instances: base64(ringDesc.encode(rings.instances)),
    questions,
  })
  for (const [index, ours] of ourAnswers(rings, questions, nowMs).entries()) {
    const question = questions[index]!
    const expected = normal(question, ours, theirs[index])
    if (isDeepStrictEqual(ours, expected)) tally.equal++
    else tally.differences.push({ seed, question, ours, theirs: theirs[index] })
  }
}

/**
 * Merges random copies of partition rings in both implementations. Returns the number of matches and the differences.
 */
export async function mergePartitionsAlike(
  oracle: RingOracle,
  count: number,
  firstSeed: number,
): Promise<PartitionTally> {
  const tally: PartitionTally = { equal: 0, differences: [] }
  const merge = async (seed: number): Promise<void> => {
    const copies = randomCopies(new Chance(seed))
    const { state, change } = await oracle.ask<{ state: string; change: string | null }>('merge-partition-rings', {
      rings: copies.map((ring) => base64(partitionRingDesc.encode(ring))),
    })
    let ours: Merged<PartitionRingDesc> = { state: PartitionRingDesc.empty, change: undefined }
    for (const ring of copies) ours = partitionRingDesc.merge(ours.state, ring, asUnixMs(Date.now()))
    const theirs = { state: decoded(state), change: change === null ? undefined : decoded(change) }
    if (isDeepStrictEqual(shown(ours), shown(theirs))) tally.equal++
    else tally.differences.push({ seed, question: 'merge', ours: shown(ours), theirs: shown(theirs) })
  }
  for (let seed = firstSeed; seed < firstSeed + count; seed += 100)
    await Promise.all(
      Array.from({ length: Math.min(100, firstSeed + count - seed) }, (_, index) => merge(seed + index)),
    )
  return tally
}

/**
 * Generates two to four copies of a ring, each with a random version of every register (state, lock and owner). The
 * implementations agree if the timestamp determines the value, timestamps are nonzero, and tokens are derived from the
 * id.
 */
function randomCopies(chance: Chance): PartitionRingDesc[] {
  const dates = [100, 200, 300]
  const written = Array.from({ length: 6 }, () => dates.map(() => chance.upTo(4)))
  const copy = (): PartitionRingDesc => {
    const partitions = written.map((states, id) => {
      const [state, lock] = [chance.upTo(2), chance.upTo(2)]
      return partition({
        id,
        tokens: partitionTokens(id).subarray(0, 8),
        state: states[state]!,
        stateTimestamp: dates[state]!,
        stateChangeLocked: states[lock]! % 2 === 1,
        stateChangeLockedTimestamp: dates[lock]!,
      })
    })
    const owners = written.map((states, index) => {
      const version = chance.upTo(2)
      const state = states[version]! === 0 ? OwnerState.Deleted : OwnerState.Active
      return [
        `i-${index}`,
        owner({ ownedPartition: states[version]!, state, updatedTimestamp: dates[version]! }),
      ] as const
    })
    return PartitionRingDesc.empty.with(
      partitions.filter(() => chance.often(0.7)),
      owners.filter(() => chance.often(0.7)),
    )
  }
  return Array.from({ length: 2 + chance.upTo(2) }, copy)
}

const shown = ({ state, change }: Merged<PartitionRingDesc>) => ({
  state: partitionRingDesc.toJson(state),
  change: change && partitionRingDesc.toJson(change),
})
const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64')
const decoded = (text: string): PartitionRingDesc => partitionRingDesc.decode(Buffer.from(text, 'base64'))
