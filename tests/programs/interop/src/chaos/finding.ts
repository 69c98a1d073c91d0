/** Scenario results, computed from the members' reports and the packet counters. */
import type { LinkCount } from '@hearsay/test-kit/namespaces/faults.ts'
import type { Report } from './report.ts'

/** A report that one member considers another dead. */
export interface Death {
  readonly by: string
  readonly about: string
  /** Time since the start of the scenario. */
  readonly afterMs: number
}

/** The outcome of a scenario; one JSON line each. */
export interface Finding {
  readonly scenario: string
  readonly cluster: string
  /** How long the fault lasted. */
  readonly faultSeconds: number
  /** Number of suspicions raised after a member's own probe failed. */
  readonly suspicions: number
  /** Number of refutations. */
  readonly refutations: number
  /** Members that were suspected and then refuted the suspicion. */
  readonly refuted: readonly string[]
  /** Reported deaths, once per pair of observer and subject. */
  readonly deaths: readonly Death[]
  /** Time from the end of the fault to convergence, or undefined on timeout. */
  readonly agreedMs: number | undefined
  /** Differences that remained at the timeout. */
  readonly differences: readonly string[]
  /** Packet counts of each directed link. */
  readonly links: readonly LinkCount[]
  /** Further figures of this scenario, in milliseconds unless they say otherwise. */
  readonly figures: Readonly<Record<string, number | undefined>>
}

/** Summarizes the suspicions, refutations and deaths in the reports. Times are relative to `beganMs`. */
export function judged(
  reports: readonly Report[],
  beganMs: number,
): Pick<Finding, 'suspicions' | 'refutations' | 'refuted' | 'deaths'> {
  const suspected = new Set<string>()
  const refuted = new Set<string>()
  const deaths = new Map<string, Death>()
  let suspicions = 0
  let refutations = 0
  for (const { atMs, by, kind, about } of reports) {
    if (kind === 'suspected') {
      suspicions++
      suspected.add(about)
    } else if (kind === 'refuted') {
      refutations++
      if (suspected.has(about)) refuted.add(about)
    } else if (kind === 'gone' && !deaths.has(`${by} ${about}`))
      deaths.set(`${by} ${about}`, { by, about, afterMs: Math.round(atMs - beganMs) })
  }
  return { suspicions, refutations, refuted: [...refuted], deaths: [...deaths.values()] }
}

/** Lists false positives: deaths of members that were running and reachable, and so are not in `mortal`. */
export function wrongDeaths({ deaths }: Pick<Finding, 'deaths'>, mortal: readonly string[]): string[] {
  return deaths
    .filter(({ about }) => !mortal.includes(about))
    .map(({ by, about, afterMs }) => `${by} held ${about} dead after ${afterMs} ms`)
}

/**
 * Minimum number of packets for a meaningful loss rate on a link. At 10 % loss the standard deviation is then 0.42 %,
 * so 2.5 % is 5.9 standard deviations: one of 90 links falls outside 7.5 to 12.5 % by chance about once in 3,000,000
 * runs.
 */
export const enoughPackets = 5000

/** Share of the packets of a link that were dropped. */
export const shareOf = ({ seen, dropped }: Pick<LinkCount, 'seen' | 'dropped'>): number => (seen ? dropped / seen : 0)

/** Lists the UDP links whose loss rate is outside the range, or that carried too few packets. */
export function outsideBand(links: readonly LinkCount[], least: number, most: number): string[] {
  return links
    .filter(({ protocol }) => protocol === 'udp')
    .flatMap((link) => {
      const named = `${link.from} to ${link.to}: ${link.dropped} of ${link.seen}`
      if (link.seen < enoughPackets) return [`${named}, too few`]
      return shareOf(link) >= least && shareOf(link) <= most ? [] : [named]
    })
}

/** Sums the packet counts of all links for one protocol. */
export function total(links: readonly LinkCount[], protocol: LinkCount['protocol']): { seen: number; dropped: number } {
  let seen = 0
  let dropped = 0
  for (const link of links)
    if (link.protocol === protocol) {
      seen += link.seen
      dropped += link.dropped
    }
  return { seen, dropped }
}

/**
 * Formats a result as one JSON line. Groups deaths by subject, and lists links only if their loss rates were measured.
 */
export function jsonLine({ links, deaths, ...finding }: Finding, names: readonly string[]): string {
  const udp = links.filter(({ protocol }) => protocol === 'udp')
  const measured = udp.length > 0 && udp.every(({ seen }) => seen >= enoughPackets)
  return JSON.stringify({
    ...finding,
    deaths: deathsByVictim(deaths),
    dropped: links.length === 0 ? undefined : { udp: total(links, 'udp'), tcp: total(links, 'tcp') },
    ...(measured ? measuredShares(udp, names) : {}),
  })
}

function deathsByVictim(deaths: readonly Death[]): Record<string, { by: string[]; firstMs: number; lastMs: number }> {
  const victims = [...new Set(deaths.map(({ about }) => about))]
  return Object.fromEntries(
    victims.map((victim) => {
      const own = deaths.filter(({ about }) => about === victim)
      const times = own.map(({ afterMs }) => afterMs)
      return [victim, { by: own.map(({ by }) => by), firstMs: Math.min(...times), lastMs: Math.max(...times) }]
    }),
  )
}

function measuredShares(links: readonly LinkCount[], names: readonly string[]): Record<string, unknown> {
  return {
    leastShare: Math.min(...links.map(shareOf)),
    mostShare: Math.max(...links.map(shareOf)),
    fewestPackets: Math.min(...links.map(({ seen }) => seen)),
    links: Object.fromEntries(
      links.map(({ from, to, seen, dropped }) => [`${names[from]}>${names[to]}`, [seen, dropped]]),
    ),
  }
}
