/** Generates a case from a seed: a cluster, its faults and its workload. */
import { World } from '@hearsay/simulator'
import { RELEASES, type Release } from '../../../kit/releases.ts'

/**
 * The implementation that a member runs. `go` is modelled as a store without connections under memberlist's policy.
 * Releases are real.
 */
export type Program = 'today' | 'go' | Release

/**
 * `missing`: dials are refused. `stalled`: traffic is dropped silently. `one-way`: traffic is dropped in one direction
 * only.
 */
export type LinkFault = 'missing' | 'stalled' | 'one-way'

export const scenarios = ['healthy', 'links', 'crashes', 'mixed', 'joins', 'mixed-links'] as const
export type Scenario = (typeof scenarios)[number]

export interface DisseminationCase {
  readonly seed: number
  readonly scenario: Scenario
  /** The program of each member, in name order. */
  readonly programs: readonly Program[]
  readonly changeCount: number
  readonly intervalMs: number
  readonly links?: {
    readonly faults: readonly LinkFault[]
    /** Share of the pairs of members whose connection is faulty. */
    readonly share: number
    /** Number of members whose connections are all faulty. */
    readonly isolatedCount: number
    /** The faults begin at random times during the writes, instead of before the cluster starts. */
    readonly isSudden: boolean
    /** Whether packets are also lost on a faulty link. */
    readonly cutsPackets: boolean
    /**
     * Whether messaging relays connections around faults. Relaying hides most faults from the store, so most cases
     * disable it.
     */
    readonly isRelayed: boolean
  }
  /** Relays that crash after they have acknowledged a batch, and before they have forwarded it. */
  readonly crashCount: number
  /** Members that join during the writes. */
  readonly joinCount: number
}

/** Smallest cluster that uses relays: it must have more members than one member has peers. */
const SMALLEST_WITH_RELAYS = 40
/** Largest mixed cluster. The peer selection of 46ded5b is modelled only for sizes at which it forms a full mesh. */
const LARGEST_MIXED = 64

export function drawCase(seed: number, maxNodes: number): DisseminationCase {
  const random = new World({ seed }).random('dissemination')
  const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)]!
  const scenario = scenarios[seed % scenarios.length]!
  const isMixed = scenario === 'mixed' || scenario === 'mixed-links'
  const least = scenario === 'crashes' ? SMALLEST_WITH_RELAYS : 0
  const most = Math.max(least, isMixed ? Math.min(maxNodes, LARGEST_MIXED) : maxNodes)
  const size = pick([Math.min(4, most), 8, 12, 24, 40, 60, 100, 200].filter((each) => each >= least && each <= most))
  const others = pick<readonly Program[]>([['go'], ['607bccd'], ['46ded5b'], ['addca39'], ['go', ...RELEASES]])
  const otherShare = isMixed ? pick([0.1, 0.5, 0.9]) : 0
  // A rolling upgrade proceeds in name order, so members of one version are adjacent.
  const isContiguous = random() < 0.5
  const isOther = (index: number): boolean => index < size - 1 && (isContiguous ? index / size : random()) < otherShare
  const programs = Array.from({ length: size }, (_, index) => (isOther(index) ? pick(others) : 'today'))
  const share = pick([0, 0.02, 0.2, 0.6, 1])
  const links = {
    faults: pick<readonly LinkFault[]>([['missing'], ['stalled'], ['one-way'], ['missing', 'stalled', 'one-way']]),
    share,
    isolatedCount: share === 0 ? pick([1, 2]) : 0,
    isSudden: random() < 0.5,
    cutsPackets: share === 0.02,
    isRelayed: Math.floor(seed / scenarios.length) % 4 === 3,
  }
  return {
    seed,
    scenario,
    programs,
    changeCount: 100,
    intervalMs: pick([30, 300]),
    ...((scenario === 'links' || scenario === 'mixed-links') && { links }),
    crashCount: scenario === 'crashes' ? 6 : 0,
    joinCount: scenario === 'joins' ? 8 : 0,
  }
}

export function describeCase({ seed, scenario, programs, intervalMs, links }: DisseminationCase): string {
  const counts = [...new Set(programs)].map((each) => `${programs.filter((other) => other === each).length} ${each}`)
  const which = links && (links.share > 0 ? `${100 * links.share} % of links` : `${links.isolatedCount} isolated`)
  const faults = links
    ? `, ${which} ${links.isSudden ? 'suddenly ' : ''}${links.faults.join('/')}${links.isRelayed ? ', relayed' : ''}`
    : ''
  return `seed ${seed}, ${scenario}: ${counts.join(', ')}, every ${intervalMs} ms${faults}`
}
