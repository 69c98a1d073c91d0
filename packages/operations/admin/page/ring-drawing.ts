/**
 * The ring diagram. The outer band shows who owns each key range, and one inner band per zone shows each instance's
 * total share.
 */
import type { MemberJson } from '../src/api/members.ts'
import type { PartitionPictureJson } from '../src/overview/partition-picture.ts'
import type { RingPictureJson } from '../src/overview/ring-picture.ts'
import { coloursFor, HUES } from './colours.ts'
import { shape } from './dom.ts'

/** Number of segments into which the server divides the key space. */
const PIECES = 720
const keyBand: Band = { inner: 92, outer: 98 }
/** Radii of the area that shows the shares, for a ring with one zone and for a ring with several. */
const shareBands = { one: { inner: 62, outer: 88 }, several: { inner: 46, outer: 88 } }

/** The inner and outer radius of a band in the diagram. */
interface Band {
  readonly inner: number
  readonly outer: number
}

/** Display data for one instance of a ring, or for one partition. */
export interface Segment {
  readonly id: string
  readonly zone: string
  /** The owners of a partition. */
  readonly owners?: string
  /** The share of keys that lookups route to the instance. */
  readonly ownership: number
  /** The share of keys that the instance's tokens cover. */
  readonly covered: number
  /** CSS classes for the colour. With several zones, the hue identifies the zone, and neighbours differ in tone. */
  readonly colour: string
  /** The displayed state: `dead`, `unhealthy`, or otherwise the instance's ring state and read-only flag. */
  readonly condition: string
  readonly tone: 'alive' | 'suspect' | 'dead'
}

/** Returns display data for a ring's instances. An unhealthy instance whose member is dead is shown as dead. */
export function segments({ instances }: RingPictureJson, members: ReadonlyMap<string, MemberJson>): readonly Segment[] {
  const zones = [...new Set(instances.map(({ zone }) => zone))]
  const places = new Map<string, number>()
  const colourOf = coloursFor(instances.map(({ id }) => id))
  return instances.map(({ id, zone, state, healthy, readOnly, ownership, effectiveOwnership }) => {
    const place = places.get(zone) ?? 0
    places.set(zone, place + 1)
    const colour = zones.length > 1 ? `hue${zones.indexOf(zone) % HUES} tone${place % 3}` : colourOf(id)
    const isDead = !healthy && members.get(id)?.state === 'dead'
    return {
      id,
      zone,
      ownership: effectiveOwnership ?? ownership,
      covered: ownership,
      colour,
      condition: isDead ? 'dead' : healthy ? `${state.toLowerCase()}${readOnly ? ', read-only' : ''}` : 'unhealthy',
      tone: !healthy ? 'dead' : state === 'ACTIVE' ? 'alive' : 'suspect',
    }
  })
}

/** Returns display data for the partitions of a partition ring. */
export const partitionSegments = ({ partitions }: PartitionPictureJson): readonly Segment[] =>
  partitions.map(({ id, state, locked, owners, ownership }, index) => ({
    id: String(id),
    zone: '',
    owners: owners.join(', ') || 'none',
    ownership,
    covered: ownership,
    colour: `hue${index % HUES} tone0`,
    condition: `${state.toLowerCase()}${locked ? ', locked' : ''}`,
    tone: state === 'Active' ? 'alive' : state === 'Missing' ? 'dead' : 'suspect',
  }))

/**
 * Yields the SVG arcs, each tagged with its instance ID. Each zone gets its own band, because every zone has an owner
 * for each key.
 */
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

/** Returns the SVG path of a band's sector. `from` and `to` are fractions of a full turn, clockwise from the top. */
function sector(from: number, to: number, { inner, outer }: Band): string {
  // SVG does not draw an arc whose start and end points coincide.
  const end = Math.min(to, from + 0.9999)
  const point = (share: number, radius: number) =>
    `${(radius * Math.sin(2 * Math.PI * share)).toFixed(2)} ${(-radius * Math.cos(2 * Math.PI * share)).toFixed(2)}`
  const large = end - from > 0.5 ? 1 : 0
  return `M${point(from, outer)}A${outer} ${outer} 0 ${large} 1 ${point(end, outer)}L${point(end, inner)}A${inner} ${inner} 0 ${large} 0 ${point(from, inner)}Z`
}
