/**
 * Tracks the members that are reached through a relay. Each is redialled directly until that succeeds, and is reported
 * in the meantime. A dial succeeds even on a link that drops large packets, so such a link is tested instead.
 */
import type { MessagingSystem } from '../../system.ts'
import type { BrokenLink } from '../../telemetry/metrics.ts'
import type { Verdict } from './dial-watch.ts'
import type { Hop } from './hops.ts'

/** Delays between direct dials. The last one repeats. */
const REDIAL_DELAYS_MS = [500, 1000, 2000, 4000]
/**
 * Number of direct dials that must be blocked, while a relayed connection stays open, before a link is reported as
 * broken. One is not enough, because a relay can also connect first to a member that has just restarted or resumed.
 */
const DIALS_BEFORE_REPORT = 2
/**
 * Direct dials before a link is reported if they connect but get no reply, as behind a proxy. They span about 30 s, too
 * long for a member that is merely slow.
 */
const SLOW_DIALS_BEFORE_REPORT = 10

interface Link {
  /** The hops of the open relayed connections to the member, oldest first. */
  readonly hops: Set<Hop>
  lastRelay: string | undefined
  /** Whether the link appears to drop large packets, and no test has passed since. */
  isBlackHole: boolean
  dials: number
  blockedDials: number
  isReported: boolean
  disarm?: () => void
}

interface BrokenLinksOptions {
  readonly system: MessagingSystem
  dialDirectly(member: string, judged: (verdict: Verdict) => void): void
  testPath(member: string): void
  onChange(link: BrokenLink, isBroken: boolean): void
}

export class BrokenLinks {
  readonly #options: BrokenLinksOptions
  /** The broken links by member name. Only live members have entries. */
  readonly #links = new Map<string, Link>()

  constructor(options: BrokenLinksOptions) {
    this.#options = options
  }

  /** The relay that last reached a member, if the direct link has not worked since. */
  lastRelay(member: string): string | undefined {
    return this.#links.get(member)?.lastRelay
  }

  /** The relays that last reached any member. */
  relays(): ReadonlySet<string | undefined> {
    return new Set(Array.from(this.#links.values(), ({ lastRelay }) => lastRelay))
  }

  isBlackHole(member: string): boolean {
    return this.#links.get(member)?.isBlackHole ?? false
  }

  reported(): BrokenLink[] {
    return Array.from(this.#links).flatMap(([member, link]) => (link.isReported ? [describe(member, link)] : []))
  }

  /** Records a new relayed connection. Returns the function to call when it closes. */
  relayed(member: string, hop: Hop): () => void {
    const known = this.#links.get(member)
    const link = known ?? newLink()
    link.hops.add(hop)
    link.lastRelay = hop.member
    this.#links.set(member, link)
    if (!known) this.#redial(member, link)
    return () => {
      link.hops.delete(hop)
      const isNeeded = link.hops.size > 0 || link.isReported || link.isBlackHole
      if (!isNeeded && this.#links.get(member) === link) this.forget(member)
    }
  }

  /** Records that a link appears to drop large packets. It is reported once that is confirmed. */
  markBlackHole(member: string, isConfirmed: boolean): void {
    const known = this.#links.get(member)
    const link = known ?? newLink()
    link.isBlackHole = true
    this.#links.set(member, link)
    if (!known) this.#redial(member, link)
    if (isConfirmed) this.#report(member, link)
  }

  /** Records that a link carries large packets, and moves a relayed connection back to it. */
  clearBlackHole(member: string): void {
    const link = this.#links.get(member)
    if (!link?.isBlackHole) return
    this.healed(member)
    if (link.hops.size === 0) return
    // The link stays listed, so that the dial is repeated if it fails.
    Object.assign(link, { isBlackHole: false, isReported: false, dials: 0, blockedDials: 0 })
    this.#links.set(member, link)
    this.#redial(member, link)
  }

  /** Clears the broken link to a member that was reached directly. */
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
    const { system, dialDirectly, testPath } = this.#options
    const delayMs = REDIAL_DELAYS_MS[Math.min(link.dials, REDIAL_DELAYS_MS.length - 1)]!
    link.disarm = system.arm(delayMs, () => this.#redial(member, link))
    const isBroken = link.blockedDials >= DIALS_BEFORE_REPORT || link.dials >= SLOW_DIALS_BEFORE_REPORT
    const judged = (verdict: Verdict): void => {
      if (verdict === 'blocked') link.blockedDials++
    }
    link.dials++
    if (link.isBlackHole) return testPath(member)
    dialDirectly(member, judged)
    if (isBroken) this.#report(member, link)
  }

  #report(member: string, link: Link): void {
    if (link.isReported) return
    link.isReported = true
    this.#options.onChange(describe(member, link), true)
  }
}

const newLink = (): Link => ({
  hops: new Set(),
  lastRelay: undefined,
  isBlackHole: false,
  dials: 0,
  blockedDials: 0,
  isReported: false,
})

const describe = (member: string, { hops, isBlackHole }: Link): BrokenLink => ({
  member,
  relay: Array.from(hops).at(-1)?.member,
  ...(isBlackHole && { dropsLargePackets: true }),
})
