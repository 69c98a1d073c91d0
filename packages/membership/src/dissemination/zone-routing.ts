/** dskit's zone-aware routing: the zone in a member's metadata, and the targets that it allows. */

import { isLive, NO_PEER, type PeerIndex, type PeerTable } from '../types/members.ts'
import type { RoundChoice, Routing } from './peer-selection.ts'

/** Role numbers, as dskit encodes them in metadata. Unknown numbers are preserved and treated as `member`. */
export const ZoneRole = { member: 1, bridge: 2 } as const
/** Maximum length of a zone name, in UTF-8 bytes. @limit */
export const MAX_ZONE_BYTES = 16

const VERSION = 1
const HEADER_BYTES = 3

/** The zone of a member, and whether it gossips to other zones. */
export interface ZonePlace {
  /** The zone name, or an empty string if it is unknown. */
  readonly zone: string
  /** A {@link ZoneRole} value. */
  readonly role: number
}

const unknownPlace: ZonePlace = { zone: '', role: ZoneRole.member }
const utf8 = new TextEncoder()
const text = new TextDecoder()

/**
 * Encodes a zone and role as member metadata. `tail` holds application data, which dskit ignores. The zone must satisfy
 * {@link isZone}.
 */
export function encodeZoneMeta({ zone, role }: ZonePlace, tail: Uint8Array = new Uint8Array(0)): Uint8Array {
  const name = utf8.encode(zone)
  const meta = new Uint8Array(HEADER_BYTES + name.length + tail.length)
  meta.set([VERSION, role, name.length])
  meta.set(name, HEADER_BYTES)
  meta.set(tail, HEADER_BYTES + name.length)
  return meta
}

/** Decodes the zone and role from member metadata. Metadata in any other format yields an unknown zone. */
export function decodeZoneMeta(meta: Uint8Array): ZonePlace {
  if (meta.length < HEADER_BYTES || meta[0] !== VERSION) return unknownPlace
  const [role, length] = [meta[1]!, meta[2]!]
  const isComplete = length > 0 && meta.length >= HEADER_BYTES + length
  return { role, zone: isComplete ? text.decode(meta.subarray(HEADER_BYTES, HEADER_BYTES + length)) : '' }
}

/** Returns the part of the metadata that belongs to the application: all of it, unless it starts with a zone. */
export const afterZoneMeta = (meta: Uint8Array): Uint8Array =>
  meta.length >= HEADER_BYTES && meta[0] === VERSION ? meta.subarray(HEADER_BYTES + meta[2]!) : meta

/** Returns whether `zone` is a valid zone name: 1 to 16 bytes. */
export const isZone = (zone: string): boolean => zone !== '' && utf8.encode(zone).length <= MAX_ZONE_BYTES

/** Counters of a {@link ZoneRouting}. */
export interface ZoneRoutingMetrics {
  /** Rounds for which targets were selected. */
  readonly choices: number
  /** Rounds that were unrestricted because a zone had no live bridge. Counted only after the member has joined. */
  readonly skipped: number
}

const noRestriction: RoundChoice = { isCandidate: () => true, preferred: NO_PEER }

/**
 * Zone-aware gossip: members gossip within their zone, and only bridges gossip to the bridges of other zones. When a
 * zone has no live bridge, there is no restriction.
 */
export class ZoneRouting implements Routing {
  readonly #own: ZonePlace
  /** Whether the member has tried its seeds. Until then, a missing bridge is expected. */
  hasJoined = false
  #choices = 0
  #skipped = 0

  /** `own` is the zone and role that the local member announces. */
  constructor(own: ZonePlace) {
    this.#own = own
  }

  get metrics(): ZoneRoutingMetrics {
    return { choices: this.#choices, skipped: this.#skipped }
  }

  choose(table: PeerTable, random: () => number): RoundChoice {
    this.#choices++
    const places = new Map<PeerIndex, ZonePlace>()
    const bridged = new Set<string>()
    const inhabited = new Set<string>()
    for (let peer = 0; peer < table.capacity; peer++) {
      // In dskit, dead and left members also count until they are forgotten, and turn the restriction off.
      if (!table.has(peer) || !isLive(table, peer)) continue
      const place = peer === table.selfIndex ? this.#own : decodeZoneMeta(table.meta(peer))
      places.set(peer, place)
      if (place.zone === '') continue
      if (place.role !== ZoneRole.bridge) inhabited.add(place.zone)
      else if (table.status(peer) === 'alive') bridged.add(place.zone)
    }
    if ([...inhabited].some((zone) => !bridged.has(zone))) {
      if (this.hasJoined) this.#skipped++
      return noRestriction
    }
    return {
      // Recently dead members also receive gossip. Their zone comes from their last known metadata.
      isCandidate: (peer) => this.#isReachable(places.get(peer) ?? decodeZoneMeta(table.meta(peer))),
      preferred: this.#preferred(table, places, random),
    }
  }

  #isReachable({ zone, role }: ZonePlace): boolean {
    if (zone === '' || zone === this.#own.zone) return true
    return this.#own.role === ZoneRole.bridge && role === ZoneRole.bridge
  }

  /** If the local member is a bridge, returns a random alive bridge of another zone. Otherwise returns `NO_PEER`. */
  #preferred(table: PeerTable, places: ReadonlyMap<PeerIndex, ZonePlace>, random: () => number): PeerIndex {
    if (this.#own.role !== ZoneRole.bridge) return NO_PEER
    const bridges = [...places].filter(
      ([peer, { zone, role }]) =>
        zone !== '' && zone !== this.#own.zone && role === ZoneRole.bridge && table.status(peer) === 'alive',
    )
    return bridges[Math.floor(random() * bridges.length)]?.[0] ?? NO_PEER
  }
}
