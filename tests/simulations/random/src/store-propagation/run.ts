/** One writer in one cluster of stores with Mimir's defaults. */
import { asUnixMs, KvStore } from '@hearsay/kv'
import { mimir } from '@hearsay/membership'
import { propagationDelayTracker } from '@hearsay/ring/internal'
import { type Beacons, beacon, DELAY_TRACKER_KEY } from '@hearsay/ring/src/mimir/beacons.ts'
import { type DelayModel, logNormal, type SimProcess } from '@hearsay/simulator'
import { formed } from '../profiles/formed.ts'
import type { ProfileName } from '../profiles/profile.ts'
import { seedOf } from '../statistics/random.ts'
import { percentileOfSorted } from '../statistics/summary.ts'

/** Parameters of one run. */
export interface Publishing {
  readonly size: number
  readonly profile: ProfileName
  readonly repetition: number
  /** Beacons, one every {@link PERIOD_MS}. */
  readonly beacons: number
  /** Whether messages are encoded. Traffic is not measured if they are passed by reference. Default true. */
  readonly bytes?: boolean
}

/** Arrival times of one beacon, in seconds after it was published. */
export interface Arrival {
  readonly p50: number
  readonly p99: number
  readonly last: number
}

/** Results of one run. */
export interface Published {
  readonly arrivals: readonly Arrival[]
  /** Number of members that had not received a beacon when the next one was published. */
  readonly missed: number
  /** Bytes sent per member and second, including streams and framing but not TCP overhead. */
  readonly bytesPerSecond: number
  readonly trace: string
  /** Sorted arrival times of the first beacon, downsampled. */
  readonly curve: readonly number[]
}

/** Interval between beacons. */
export const PERIOD_MS = 15_000
/** Framing overhead of dskit’s transport per packet: type, address and digest. */
const FRAME_BYTES = 2 + '10.0.0.1:7946'.length + 16
const PACKET_BUDGET_BYTES = 10 * 1024 * 1024
const CURVE_POINTS = 50

const oneWay = logNormal({ medianMs: 0.25, p99Ms: 1 })
/**
 * Each packet opens its own TCP connection, so it takes three one-way delays: two for the handshake and one for the
 * data.
 */
const byTcp: DelayModel = (random) => oneWay(random) + oneWay(random) + oneWay(random)

/** Publishes beacons from one member, and measures when the others receive them. */
export function publish({ size, profile, repetition, beacons, bytes = true }: Publishing): Published {
  const stores: KvStore[] = []
  const heard = new Map<string, number[]>()
  const cluster = formed({
    seed: seedOf('e14', size, repetition),
    size,
    profile,
    tuning: mimir,
    bytes,
    packetBudgetBytes: PACKET_BUDGET_BYTES,
    network: { delay: byTcp },
    delegates: (process) => {
      const store = storeOf(process)
      stores.push(store)
      store.on('change', ({ change, origin }) => {
        if (origin !== 'remote') return
        for (const id of (change as Beacons).keys()) heard.get(id)?.push(cluster.world.now)
      })
      return [store.delegate()]
    },
  })
  const { world, network } = cluster
  const random = world.random('e14')
  const writer = stores[Math.floor(random() * size)]!
  const startedMs = world.now
  const before = { made: cluster.madeBytes, packets: network.counts.sent }
  const arrivals: Arrival[] = []
  let missed = 0
  let curve: readonly number[] = []
  for (let number = 1; number <= beacons; number++) {
    cluster.run(startedMs + (number - 1) * PERIOD_MS + random() * 1000)
    const publishedMs = world.now
    const times: number[] = []
    heard.set(String(number), times)
    const news: Beacons = new Map([[String(number), beacon(asUnixMs(publishedMs), 'writer')]])
    void writer.mergeIn(DELAY_TRACKER_KEY, propagationDelayTracker, news)
    cluster.run(startedMs + number * PERIOD_MS)
    heard.delete(String(number))
    missed += size - 1 - times.length
    const seconds = times.map((at) => (at - publishedMs) / 1000)
    arrivals.push({
      p50: percentileOfSorted(seconds, 0.5),
      p99: percentileOfSorted(seconds, 0.99),
      last: seconds.at(-1) ?? Number.NaN,
    })
    const step = Math.max(1, Math.floor(seconds.length / CURVE_POINTS))
    if (number === 1) curve = seconds.filter((_, index) => index % step === step - 1)
  }
  const sentBytes = cluster.madeBytes - before.made + FRAME_BYTES * (network.counts.sent - before.packets)
  return {
    arrivals,
    missed,
    bytesPerSecond: sentBytes / size / ((world.now - startedMs) / 1000),
    trace: cluster.trace.hash(),
    curve,
  }
}

const storeOf = ({ node, system }: SimProcess): KvStore =>
  new KvStore({
    system: { ...system, wallNow: () => asUnixMs(system.wallNow()) },
    writer: node.name,
    types: [propagationDelayTracker],
    // Nothing is deleted here, and timers of thousands of stores cost time.
    obsoleteEntriesTimeoutMs: 0,
  })
