/** The members that are reached through a relay. Each is dialled directly until that works again, and reported meanwhile. */
import type { MessagingSystem } from '../../system.ts'
import type { BrokenLink } from '../../telemetry/metrics.ts'
import type { Verdict } from './dial-watch.ts'
import type { Hop } from './hops.ts'

/** Delays between direct dials. The last one repeats. */
const REDIAL_DELAYS_MS = [500, 1000, 2000, 4000]
/**
 * Direct dials that must have been blocked, while a relayed connection stayed open, before a link is reported. A relay can also win the race
 * to a member that has just restarted or resumed.
 */
const DIALS_BEFORE_REPORT = 2
/** The same for dials that connect and get no answer, as behind a proxy. They take about 30 s, which is too long for a member that is only slow. */
const SLOW_DIALS_BEFORE_REPORT = 10

interface Link {
  /** The hops of its open relayed connections, oldest first. */
  readonly hops: Set<Hop>
  lastRelay: string
  dials: number
  blockedDials: number
  isReported: boolean
  disarm?: () => void
}

interface BrokenLinksOptions {
  readonly system: MessagingSystem
  dialDirectly(member: string, judged: (verdict: Verdict) => void): void
  onChange(link: BrokenLink, isBroken: boolean): void
}

export class BrokenLinks {
  readonly #options: BrokenLinksOptions
  /** Has entries only for live members. */
  readonly #links = new Map<string, Link>()

  constructor(options: BrokenLinksOptions) {
    this.#options = options
  }

  /** The relay that last reached a member, if the direct link has not worked since. */
  lastRelay(member: string): string | undefined {
    return this.#links.get(member)?.lastRelay
  }

  reported(): BrokenLink[] {
    return Array.from(this.#links).flatMap(([member, link]) => (link.isReported ? [describe(member, link)] : []))
  }

  /** A relayed connection has opened. Returns the function to call when it has closed. */
  relayed(member: string, hop: Hop): () => void {
    const known = this.#links.get(member)
    const link = known ?? { hops: new Set(), lastRelay: hop.member, dials: 0, blockedDials: 0, isReported: false }
    link.hops.add(hop)
    link.lastRelay = hop.member
    this.#links.set(member, link)
    if (!known) this.#redial(member, link)
    return () => {
      link.hops.delete(hop)
      if (link.hops.size === 0 && !link.isReported && this.#links.get(member) === link) this.forget(member)
    }
  }

  /** The member was reached directly. */
  healed(member: string): void {
    const link = this.#links.get(member)
    this.forget(member)
    if (link?.isReported) this.#options.onChange(describe(member, link), false)
  }

  forget(member: string): void {
    this.#links.get(member)?.disarm?.()
    this.#links.delete(member)
  }

  close(): void {
    for (const member of this.#links.keys()) this.forget(member)
  }

  #redial(member: string, link: Link): void {
    const { system, dialDirectly, onChange } = this.#options
    const delayMs = REDIAL_DELAYS_MS[Math.min(link.dials, REDIAL_DELAYS_MS.length - 1)]!
    link.disarm = system.arm(delayMs, () => this.#redial(member, link))
    const isBroken = link.blockedDials >= DIALS_BEFORE_REPORT || link.dials >= SLOW_DIALS_BEFORE_REPORT
    const judged = (verdict: Verdict): void => {
      if (verdict === 'blocked') link.blockedDials++
    }
    link.dials++
    dialDirectly(member, judged) // mutant: redial-directly
    if (!isBroken || link.isReported) return
    link.isReported = true
    onChange(describe(member, link), true)
  }
}

const describe = (member: string, { hops }: Link): BrokenLink => ({ member, relay: Array.from(hops).at(-1)?.member })
