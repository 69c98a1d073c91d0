/** What a seed stands for: a cluster, its faults and its workload. */
import { World } from '@hearsay/simulator'
import { RELEASES, type Release } from '../../../released/sources.ts'

/** `go` is a model: a store without connections on membership with memberlist's policy. The releases are their real stores. */
export type Program = 'today' | 'go' | Release

/** `missing`: dials are refused. `stalled`: nothing arrives, and nothing says so. `one-way`: that holds for one direction only. */
export type LinkFault = 'missing' | 'stalled' | 'one-way'

export const scenarios = ['healthy', 'links', 'crashes', 'mixed', 'joins', 'mixed-links'] as const
export type Scenario = (typeof scenarios)[number]

export interface DisseminationCase {
  readonly seed: number
  readonly scenario: Scenario
  /** In the order of the names. */
  readonly programs: readonly Program[]
  readonly changeCount: number
  readonly intervalMs: number
  readonly links?: {
    readonly faults: readonly LinkFault[]
    /** Share of the pairs of members whose connection is faulty. */
    readonly share: number
    /** Members of which every connection is faulty. */
    readonly isolatedCount: number
    /** The faults begin at random times during the writes, instead of before the cluster starts. */
    readonly isSudden: boolean
    /** Packets between the two members are lost, too. */
    readonly cutsPackets: boolean
    /** Messaging relays connections around the faults. That hides most of them from the store, so most cases go without. */
    readonly isRelayed: boolean
  }
  /** Relays that crash after they have acknowledged a batch, and before they have forwarded it. */
  readonly crashCount: number
  /** Members that join during the writes. */
  readonly joinCount: number
}

/** Relays need more members than one member has peers. */
const SMALLEST_WITH_RELAYS = 40
/** The peer selection of 46ded5b is modelled for clusters in which it connects to everybody. */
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
  // A rolling upgrade goes by name, so that members of one version are neighbours.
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
