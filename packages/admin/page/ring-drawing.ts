/** The drawing of a ring: outside the key space as it lies, inside what each instance owns of it, with a circle for each zone. */
import type { MemberJson } from '../src/api/members.ts'
import type { RingPictureJson } from '../src/overview/ring-picture.ts'
import { shape } from './dom.ts'

/** Colours of zones; further ones begin again. */
const HUES = 6
/** Pieces of the key space, as the server cuts it. */
const PIECES = 720
const keyBand: Band = { inner: 92, outer: 98 }
/** Where the shares are: for one zone, and for several. */
const shareBands = { one: { inner: 62, outer: 88 }, several: { inner: 46, outer: 88 } }

/** The radii between which something is drawn. */
interface Band {
  readonly inner: number
  readonly outer: number
}

/** An instance as it is shown. */
export interface Segment {
  readonly id: string
  readonly zone: string
  /** The share of keys that lookups give it. */
  readonly ownership: number
  /** The share that its tokens cover. */
  readonly covered: number
  /** Classes of its colour: by zone; where there are none, each has its own. Neighbours differ in tone. */
  readonly colour: string
  /** Its state in the ring, or why that does not count. */
  readonly condition: string
  readonly tone: 'alive' | 'suspect' | 'dead'
}

/** The instances of a ring. A member that is dead is shown as dead even when its last heartbeat is recent. */
export function segments({ instances }: RingPictureJson, members: ReadonlyMap<string, MemberJson>): readonly Segment[] {
  const zones = [...new Set(instances.map(({ zone }) => zone))]
  const places = new Map<string, number>()
  return instances.map(({ id, zone, state, healthy, ownership, effectiveOwnership }, index) => {
    const place = places.get(zone) ?? 0
    places.set(zone, place + 1)
    const colour = zones.length > 1 ? `hue${zones.indexOf(zone) % HUES} tone${place % 3}` : `hue${index % HUES} tone0`
    const isDead = members.get(id)?.state === 'dead'
    return {
      id,
      zone,
      ownership: effectiveOwnership ?? ownership,
      covered: ownership,
      colour,
      condition: isDead ? 'dead' : healthy ? state.toLowerCase() : 'unhealthy',
      tone: isDead || !healthy ? 'dead' : state === 'ACTIVE' ? 'alive' : 'suspect',
    }
  })
}

/** All bands, each piece with the id of its instance. Every zone has an owner for each key, and so a circle of its own. */
export function* ringDrawing(all: readonly Segment[], arcs: RingPictureJson['arcs']): Generator<SVGElement> {
  const zones = [...new Set(all.map(({ zone }) => zone))]
  const { inner, outer } = zones.length > 1 ? shareBands.several : shareBands.one
  const width = (outer - inner) / zones.length
  for (const [index, zone] of zones.entries()) {
    const band = { inner: outer - (index + 1) * width, outer: outer - index * width }
    let start = 0
    for (const segment of all) {
      if (segment.zone !== zone || segment.ownership === 0) continue
      yield piece(segment, start, start + segment.ownership, band, 'shares')
      start += segment.ownership
    }
  }
  let at = 0
  for (const [index, length] of arcs) {
    yield piece(all[index]!, at / PIECES, (at + length) / PIECES, keyBand, 'keys')
    at += length
  }
}

function piece({ id, colour, tone }: Segment, from: number, to: number, band: Band, kind: string): SVGElement {
  const classes = `${kind} ${colour}${tone === 'dead' ? ' silent' : ''}`
  return shape('path', { d: sector(from, to, band), class: classes, 'data-of': id })
}

/** A part of a band, from one share of the full turn to another, clockwise from the top. */
function sector(from: number, to: number, { inner, outer }: Band): string {
  // A full turn would end where it begins, and be nothing.
  const end = Math.min(to, from + 0.9999)
  const point = (share: number, radius: number) =>
    `${(radius * Math.sin(2 * Math.PI * share)).toFixed(2)} ${(-radius * Math.cos(2 * Math.PI * share)).toFixed(2)}`
  const large = end - from > 0.5 ? 1 : 0
  return `M${point(from, outer)}A${outer} ${outer} 0 ${large} 1 ${point(end, outer)}L${point(end, inner)}A${inner} ${inner} 0 ${large} 0 ${point(from, inner)}Z`
}
