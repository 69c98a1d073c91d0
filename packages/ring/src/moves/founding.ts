/** Creates the first layout of a ring. No instances can vote on it yet, so the founder asks the oldest members. */
import { codeOf } from '@hearsay/runtime/internal'
import { handoverIn, NO_DATA } from '../instances/marks.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import type { Layout, Seat } from './layout.ts'
import type { RingLink } from './link.ts'
import { unsupported } from './mover.ts'
import type { Founder, MemberCalls } from './protocol.ts'
import { named } from './waits.ts'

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
 * no hooks.
 */
export function obstaclesToFounding(link: RingLink, id: string): string[] {
  const others = link.host.view().instances.filter((other) => other.id !== id && other.tokens.length > 0)
  const without = others.find(({ versions }) => handoverIn(versions) === undefined)
  if (without) throw unsupported(link.key, without.id)
  const hasData = (other: InstanceView): boolean =>
    handoverIn(other.versions) !== NO_DATA && !link.endings.hasEnded(other)
  return others.filter(hasData).map((other) => other.id)
}

/** Returns why the seeds do not show that this member knows every instance, if they do not. */
export function doubtOfSeeds({ host, endings: { lists } }: RingLink): string | undefined {
  const remedy = 'If no other instance has data, pass mayFound: true to join()'
  const unjoined = lists?.flatMap((list) => list.unjoined) ?? []
  if (lists === undefined) return 'DNS has not answered for its seeds. Check the DNS server'
  // A lookup that fails looks like an empty list.
  const empty = lists.find(({ addresses }) => addresses.length === 0)
  if (empty)
    return `its seed ${empty.seed} lists no address. In Kubernetes, set publishNotReadyAddresses: true in the Service, or remove a seed that is not in use. ${remedy}`
  // mutant: list-has-joined
  if (unjoined.length > 0)
    return `its seeds list addresses that have not joined its cluster (${named(unjoined)}). Check the network, the label and the encryption keys. ${remedy}`
  return host.isUnjoined()
    ? 'its member has not reached a seed. Check the seeds, the label and the encryption keys'
    : undefined
}

/** Calls `adopt` with a new layout if no other instance has one, or is founding one. Passes the others' to the link. */
export async function found(
  link: RingLink,
  seat: Omit<Seat, 'since' | 'isLacking'>,
  settings: Pick<Layout, 'replicationFactor' | 'zoneAwareness'>,
  adopt: (layout: Layout) => void,
): Promise<void> {
  const { host } = link
  const founder = { member: host.name, id: seat.id }
  // In one order, so that two founders cannot each get a part of the consent.
  const witnesses = [...new Set([host.name, ...host.members().slice(0, WITNESS_COUNT)])].sort()
  const asked: string[] = []
  let hasConsent = true
  // Seeds that restart together know only each other, and would answer reads from an empty ring. So can
  // an instance whose list is late.
  let mayBeFound = true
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
    const seats = [{ ...seat, since: 0, isLacking: false }]
    adopt({ lineage, epoch: 0, stamp: 0, ...settings, seats, move: null })
  }
  // The witnesses learn the layout before they accept another founder.
  const layout = (hasConsent && link.layout) || null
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
