/** Creates the first layout of a ring. No instances can vote on it yet, so the founder asks the oldest members. */
import { codeOf } from '@hearsay/runtime/internal'
import { handoverIn, lineageIn, UNPLACED } from '../instances/marks.ts'
import type { Layout, Seat } from './layout.ts'
import type { RingLink } from './link.ts'
import { unsupported } from './mover.ts'
import type { Founder, MemberCalls } from './protocol.ts'

/** Number of members whose consent a founder needs. Members that start together all know the oldest ones. */
const WITNESS_COUNT = 8
/** How long a witness refuses other founders, in case the one that it has accepted dies. */
const CONSENT_MS = 5000
/** Number of random lineages for each millisecond of the founding time. */
const LINEAGES_PER_MS = 1024

/** The consent of one member to the founding of one ring. */
export class Witness {
  #consent: { readonly founder: Founder; readonly untilMs: number } | undefined

  answer(link: RingLink, { isRelease, layout: founded, ...founder }: MemberCalls['found'][0]): MemberCalls['found'][1] {
    if (founded) link.adopt(founded, true)
    const now = link.host.system.now()
    const other = this.#consent && this.#consent.untilMs > now ? this.#consent.founder : undefined
    if (other === undefined || other.id === founder.id)
      this.#consent = isRelease ? undefined : { founder, untilMs: now + CONSENT_MS }
    const { layout } = link
    const isInUse = layout?.seats.some(({ id }) => link.routeTo(id)) || (layout && link.holdersOf(layout.lineage)[0])
    return { founder: this.#consent?.founder ?? null, layout: isInUse ? layout! : null, isNew: link.host.isNew() }
  }
}

/**
 * Returns the instances whose data a new ring would lack. Throws {@link RingError} MOVE_UNSUPPORTED if one of them has
 * no hooks, unless this instance is from the same time.
 */
export function obstaclesToFounding(link: RingLink, id: string, isUnplaced: boolean): string[] {
  const others = link.host.view().instances.filter((other) => other.id !== id && other.tokens.length > 0)
  const without = others.filter(({ versions }) => handoverIn(versions) === undefined)
  if (without.length > 0 && !isUnplaced) throw unsupported(link.key, without[0]!.id)
  const holders = others.filter(
    (other) =>
      (lineageIn(other.versions) !== undefined && !link.hasEnded(other)) ||
      (!isUnplaced && handoverIn(other.versions) === UNPLACED),
  )
  return [...without, ...holders].map((other) => other.id)
}

/** Resolves with a new layout if no other instance has one, or is founding one. Passes the others' to the link. */
export async function found(
  link: RingLink,
  seats: readonly Omit<Seat, 'since' | 'isLacking'>[],
  settings: Pick<Layout, 'replicationFactor' | 'zoneAwareness'>,
  hasData: boolean,
  adopt: (layout: Layout) => void,
): Promise<void> {
  const { host } = link
  const founder = { member: host.name, id: seats[0]!.id }
  // In one order, so that two founders cannot each get a part of the consent.
  const witnesses = [...new Set([host.name, ...host.members().slice(0, WITNESS_COUNT)])].sort()
  const asked: string[] = []
  let hasConsent = true
  // Seeds that restart together know only each other, and would answer reads from an empty ring.
  let mayBeFound = !hasData
  for (const member of witnesses) {
    asked.push(member)
    const answer = await link.callMember(member, 'found', { ...founder, isRelease: false }).catch(codeOf)
    // A member without rings or messaging runs no instance.
    if (answer === 'NO_HANDLER' || answer === 'NOT_SUPPORTED') continue
    if (typeof answer === 'object' && answer.layout) link.adopt(answer.layout)
    // Any request may have brought a layout meanwhile, also one that this member has given up before.
    if (link.layout) await giveUpIfUnused(link, link.layout)
    hasConsent = typeof answer === 'object' && answer.founder?.id === founder.id && link.layout === undefined
    if (!hasConsent) break
    mayBeFound &&= typeof answer === 'object' && answer.isNew
  }
  hasConsent &&= !mayBeFound
  if (hasConsent) {
    const lineage = Math.floor(host.system.wallNow()) * LINEAGES_PER_MS + (link.randomId() % LINEAGES_PER_MS)
    const filled = seats.map((seat) => ({ ...seat, since: 0, isLacking: false }))
    adopt({ lineage, epoch: 0, stamp: 0, ...settings, seats: filled, move: null })
  }
  // The witnesses learn the layout before they accept another founder.
  const layout = hasConsent ? link.layout! : null
  await Promise.allSettled(
    asked.map((member) => link.callMember(member, 'found', { ...founder, isRelease: true, layout })),
  )
}

/** Gives up a layout of which no instance has data. It is that of a ring whose instances have left. */
async function giveUpIfUnused(link: RingLink, layout: Layout): Promise<void> {
  const states = await Promise.all(layout.seats.map(({ id }) => link.greet(id)))
  const isInUse = states.some((each) => each !== undefined && each.state !== 'empty')
  if (!isInUse && link.layout === layout && link.holdersOf(layout.lineage).length === 0) link.set(undefined)
}
