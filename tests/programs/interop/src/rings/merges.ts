/**
 * Random merges on which dskit and hearsay must agree: one version per name and timestamp, positive timestamps, and no
 * shared tokens.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Merged, UnixMs } from '@hearsay/kv'
import { InstanceDesc, InstanceState, RingDesc, ringDesc } from '@hearsay/ring'
import { mergeRings } from '@hearsay/ring/src/instances/merge-and-tombstones.ts'
import { Chance } from '@hearsay/test-kit/chance.ts'
import type { RingOracle } from '../ring-oracle.ts'

/** The differing results of merging the same rings in dskit and hearsay. */
export interface MergeDifference {
  readonly seed: number
  readonly ours: unknown
  readonly theirs: unknown
}

/** Merges random rings in both implementations, in batches, and returns the differences. */
export async function mergeAlike(oracle: RingOracle, count: number, firstSeed = 1): Promise<MergeDifference[]> {
  const differences: MergeDifference[] = []
  for (let done = 0; done < count; done += 100) {
    const seeds = Array.from({ length: Math.min(100, count - done) }, (_, index) => firstSeed + done + index)
    await Promise.all(
      seeds.map(async (seed) => {
        const nowS = Math.floor(Date.now() / 1000)
        const rings = randomCopies(new Chance(seed), nowS)
        const theirs = shown(await oracle.mergeRings(rings))
        let ours: Merged<RingDesc> = { state: RingDesc.empty, change: undefined }
        for (const ring of rings) ours = mergeRings(ours.state, ring, (nowS * 1000) as UnixMs)
        if (!isDeepStrictEqual(shown(ours), theirs)) differences.push({ seed, ours: shown(ours), theirs })
      }),
    )
  }
  return differences
}

/** Two to four members' copies of a ring, each with some versions of some instances. */
function randomCopies(chance: Chance, nowS: number): RingDesc[] {
  const versions = Array.from({ length: 1 + chance.upTo(8) }, (_, index) => randomVersions(chance, index, nowS))
  return Array.from({ length: 2 + chance.upTo(2) }, () =>
    RingDesc.of(versions.filter(() => chance.often(0.8)).map((some) => [some[0]!.addr, chance.pick(some)] as const)),
  )
}

function randomVersions(chance: Chance, index: number, nowS: number): InstanceDesc[] {
  const states = [...Object.values(InstanceState), InstanceState.ACTIVE, InstanceState.ACTIVE]
  return Array.from({ length: 3 }, (_, version) => {
    const count = chance.upTo(6)
    return new InstanceDesc({
      addr: `i-${index}`,
      id: `i-${index}`,
      timestamp: nowS - 100 + version,
      state: chance.pick(states),
      zone: `zone-${chance.upTo(2)}`,
      tokens: Array.from({ length: count }, () => chance.upTo(1000) * 10 + index),
      registeredTimestamp: chance.upTo(nowS),
      readOnly: chance.often(0.2),
      readOnlyUpdatedTimestamp: chance.upTo(nowS),
      versions: new Map(chance.often(0.2) ? [[1n, BigInt(version)]] : []),
    })
  })
}

const shown = ({ state, change }: Merged<RingDesc>) => ({
  state: ringDesc.toJson(state),
  change: change && ringDesc.toJson(change),
})
