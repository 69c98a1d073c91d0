/** Benchmarks encoding, decoding, merging, cloning and comparing whole rings. */
import { compressSnappy } from '@hearsay/encoding/src/snappy.ts'
import { encodeRingMessage } from '@hearsay/ring/src/instances/encode.ts'
import type { InstanceDesc } from '@hearsay/ring/src/instances/instance-desc.ts'
import { ringDesc } from '@hearsay/ring/src/instances/merge-and-tombstones.ts'
import { RingDesc } from '@hearsay/ring/src/instances/ring-desc.ts'
import { editsBetween } from '@hearsay/ring/src/lookup/instance-edits.ts'
import { WholeTopology } from '@hearsay/ring/src/lookup/topology.ts'
import type { Item } from '../item.ts'
import { lazily } from '../membership/member.ts'
import { NOW_MS, ringOf, type Shape } from './rings.ts'

/** Number of rings prepared at a time for operations that consume one. */
const SPARES = 4

/** The fixtures for one ring shape. */
interface Material {
  readonly ring: RingDesc
  /** The ring as Go writes it. */
  readonly value: Uint8Array
  /** The ring after merging a heartbeat of every instance, one second later. */
  readonly merged: RingDesc
}

function materialOf(shape: Shape): Material {
  const ring = ringDesc.decode(compressSnappy(encodeRingMessage(ringOf(shape))))
  const value = compressSnappy(encodeRingMessage(ring))
  return { ring, value, merged: ringDesc.merge(ring, allLater(ring), NOW_MS).state }
}

const heartbeatAfter = (entry: InstanceDesc): InstanceDesc => entry.with({ timestamp: Number(entry.timestamp) + 1 })

/** Returns a freshly decoded ring with every heartbeat one second later. It shares no objects with `ring`. */
const allLater = (ring: RingDesc): RingDesc =>
  ringDesc.decode(ringDesc.encode(RingDesc.of(Array.from(ring, ([name, entry]) => [name, heartbeatAfter(entry)]))))

/** Returns a copy of the ring whose entries have no cached encoding. */
const unencoded = (ring: RingDesc): RingDesc => RingDesc.of(Array.from(ring, ([name, entry]) => [name, entry.with({})]))

/** Returns the ring after merging heartbeats from 1% of its instances. */
function withHeartbeats(ring: RingDesc): RingDesc {
  const news = [...ring].filter((_, at) => at % 100 === 0)
  const incoming = RingDesc.of(news.map(([name, entry]) => [name, heartbeatAfter(entry)]))
  return ringDesc.merge(ring, ringDesc.decode(ringDesc.encode(incoming), ring), NOW_MS).state
}

const topologyOf = (ring: RingDesc): WholeTopology =>
  WholeTopology.empty().after(editsBetween(RingDesc.empty, [], ring), ring)

/** Summarizes a ring in the same format as the Go side's `summary`. */
function summary(ring: RingDesc): string {
  let heartbeats = 0
  let tokens = 0
  ring.forEach((_, entry) => {
    heartbeats += Number(entry.timestamp)
    for (const token of entry.tokens) tokens ^= token
  })
  return `${ring.size} ${heartbeats} ${tokens >>> 0}`
}

/** The result of an operation: its size, and a summary to compare with Go's. */
interface Made {
  readonly size: number
  summary(): string
}

interface Row {
  readonly what: string
  readonly target: number
  readonly guard?: number
  readonly operation: string
  run(material: Material): Made
  /** Prepares exactly `count` inputs. Leftovers would add garbage collection load to whatever is timed next. */
  renew?(material: Material, count: number): void
}

/** Creates a supply of rings for operations that each consume one. */
function spares(make: (ring: RingDesc) => RingDesc) {
  let rings: RingDesc[] = []
  return {
    take: () => rings.pop()!,
    renew: ({ ring }: Material, count: number) => {
      rings = Array.from({ length: count }, () => make(ring))
    },
  }
}

const asBytes = (value: Uint8Array): Made => ({
  size: value.length,
  summary: () => summary(ringDesc.decode(value)),
})
const asRing = (ring: RingDesc): Made => ({ size: ring.size, summary: () => summary(ring) })

function rows(): Row[] {
  const cold = spares(unencoded)
  const warm = spares(withHeartbeats)
  const newer = spares(allLater)
  let known: { readonly ring: RingDesc; readonly topology: WholeTopology } | undefined
  return [
    {
      what: 'decoded',
      target: 1,
      guard: 3,
      operation: 'ring-decode',
      run: ({ value }) => asRing(ringDesc.decode(value)),
    },
    {
      what: 'encoded the first time',
      target: 1.3,
      operation: 'ring-encode',
      run: () => asBytes(ringDesc.encode(cold.take())),
      renew: cold.renew,
    },
    {
      what: 'encoded again, 1 % changed',
      target: 0.3,
      operation: 'ring-encode-changed',
      run: () => asBytes(ringDesc.encode(warm.take())),
      renew: warm.renew,
    },
    {
      what: 'merged with one that is newer throughout',
      target: 0.5,
      operation: 'ring-merge',
      // A merge makes both rings share their common data, so each run needs a ring that has never been merged.
      run: ({ ring }) => asRing(ringDesc.merge(ring, newer.take(), NOW_MS).state),
      renew: newer.renew,
    },
    {
      what: 'copied, one heartbeat changed',
      target: 0.5,
      operation: 'ring-clone',
      run: ({ ring }) => asRing(ring.with([['ingester-0', heartbeatAfter(ring.get('ingester-0')!)]])),
    },
    {
      what: 'compared, heartbeats differ',
      target: 0.5,
      guard: 3,
      operation: 'ring-compare',
      run: ({ ring, merged }) => {
        if (known?.ring !== ring) known = { ring, topology: topologyOf(ring) }
        if (known.topology.after(editsBetween(ring, known.topology.names, merged), merged) !== known.topology)
          throw new Error('only heartbeats should differ')
        return { size: merged.size, summary: () => '' }
      },
    },
  ]
}

/** Returns the items for all whole-ring operations on one ring shape. */
export function descItemsOf(shape: Shape): Item[] {
  const { instances, tokens } = shape
  const material = lazily(() => materialOf(shape))
  const subject = `desc-${instances}-${tokens}`
  return rows().map(({ what, target, guard, operation, run, renew }): Item => {
    const renewal = renew && { every: SPARES, renew: (count: number) => renew(material(), count) }
    return {
      group: 'ring-values',
      name: `ring of ${instances.toLocaleString('en')} × ${tokens}, ${what}`,
      target,
      guard,
      library: 'dskit',
      operation,
      subject,
      inputs: () => ({ [subject]: material().value }),
      agrees: (golden) => {
        renewal?.renew(1)
        return run(material()).summary() === new TextDecoder().decode(golden)
      },
      work: () => run(material()).size,
      isLarge: instances > 100,
      ...(renewal && { renewal }),
    }
  })
}

/** Rings of three sizes. */
export const descItems = (): Item[] =>
  [100, 1000, 10_000].flatMap((instances) => descItemsOf({ instances, zones: 3, tokens: 512 }))
