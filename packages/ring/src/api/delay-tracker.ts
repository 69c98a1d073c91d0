/**
 * Measures propagation delay as dskit does: members write timestamped beacons to the store and record the age of other
 * members' beacons on arrival. Accuracy is limited by the clock skew between members.
 */
import type { HistogramCounts, KvStore, UnixMs } from '@hearsay/kv'
import type { Given, ProblemLogger, System } from '@hearsay/runtime'
import { type Checks, hexDigits, number, pause, stringOf } from '@hearsay/runtime/internal'
import { type Beacons, beacon, DELAY_TRACKER_KEY, propagationDelayTracker } from '../mimir/beacons.ts'

/** The local member, which publishes and measures beacons. */
interface TrackerHost {
  readonly name: string
  readonly kv: KvStore
  /** Receives the delays, in seconds. */
  readonly delays: { observe(seconds: number): void; readonly counts: HistogramCounts }
}

/** Options of the propagation delay tracker. */
export interface DelayTrackerOptions {
  /** Approximate interval between beacons, across the whole cluster. Default 60 000. */
  readonly beaconIntervalMs?: number | undefined
  /** Age at which a beacon is deleted. Default 600 000. */
  readonly beaconLifetimeMs?: number | undefined
  /** Logs a warning when a beacon's delay exceeds this threshold; 0 disables the warning. Default 0. */
  readonly logLongerThanMs?: number | undefined
}

export const delayTrackerChecks: Checks<DelayTrackerOptions> = {
  beaconIntervalMs: number(1),
  beaconLifetimeMs: number(1),
  logLongerThanMs: number(0),
}

/** A histogram of propagation delays, with beacon counts. */
export interface DelayMetrics extends HistogramCounts {
  readonly beaconsPublished: number
  readonly beaconsReceived: number
}

/** Publishes beacons and measures their delay between `start` and `close`. */
export class DelayTracker {
  readonly #node: TrackerHost
  readonly #logger: ProblemLogger | undefined
  readonly #options: Required<Given<DelayTrackerOptions>>
  readonly #clock: Omit<System, 'afterIo'>
  readonly #closing = new AbortController()
  /** Ids of beacons to skip: those published locally and those already measured. */
  readonly #seen = new Set<string>()
  /** Id of the local beacon being written. It must stay in `#seen` although the store does not contain it yet. */
  #publishing: string | undefined
  #startedAtMs = 0
  // Invariant: each beacon is counted at most once: in `#published` if it is local, otherwise in `#received`.
  #published = 0
  #received = 0

  constructor(
    node: TrackerHost,
    { beaconIntervalMs = 60_000, beaconLifetimeMs = 600_000, logLongerThanMs = 0 }: DelayTrackerOptions,
    logger: ProblemLogger | undefined,
    clock: Omit<System, 'afterIo'>,
  ) {
    this.#node = node
    this.#options = { beaconIntervalMs, beaconLifetimeMs, logLongerThanMs }
    this.#logger = logger
    this.#clock = clock
  }

  /** Starts publishing and measuring. Call it after the first join round completes. */
  start(): void {
    this.#startedAtMs = this.#clock.wallNow()
    void this.#measureAll()
    void this.#publishAll()
  }

  get metrics(): DelayMetrics {
    return { beaconsPublished: this.#published, beaconsReceived: this.#received, ...this.#node.delays.counts }
  }

  close(): void {
    this.#closing.abort()
  }

  async #publishAll(): Promise<void> {
    const { signal } = this.#closing
    const { beaconIntervalMs } = this.#options
    await pause(this.#clock, this.#clock.random() * beaconIntervalMs, signal, false)
    while (!signal.aborted) {
      await this.#publish().catch((error: unknown) => {
        if (!signal.aborted)
          this.#logger?.warn('failed to publish a propagation beacon', {
            error: stringOf(error),
            code: 'HEARSAY_BEACON_UNPUBLISHED',
          })
      })
      await pause(this.#clock, beaconIntervalMs, signal, false)
    }
  }

  /** Deletes expired beacons, and publishes a new one unless a recent one exists. */
  async #publish(): Promise<void> {
    const { kv, name } = this.#node
    const { beaconIntervalMs, beaconLifetimeMs } = this.#options
    const now = this.#clock.wallNow()
    const live = kv.get(DELAY_TRACKER_KEY, propagationDelayTracker) ?? propagationDelayTracker.empty()
    const isRecent = [...live.values()].some(({ publishedAt }) => now - Number(publishedAt) < beaconIntervalMs)
    // As in dskit, a beacon id is never 0.
    const id = isRecent ? undefined : String(BigInt(`0x${hexDigits(this.#clock, 16)}`) || 1n)
    if (id !== undefined) this.#seen.add(id)
    this.#publishing = id
    const { changed } = await kv.update(DELAY_TRACKER_KEY, propagationDelayTracker, (beacons) => {
      const young = [...beacons].filter(([, { publishedAt }]) => now - Number(publishedAt) < beaconLifetimeMs)
      return new Map(id === undefined ? young : [...young, [id, beacon(now as UnixMs, name)]])
    })
    this.#publishing = undefined
    if (id !== undefined && changed) this.#published++
  }

  async #measureAll(): Promise<void> {
    const { signal } = this.#closing
    const changes = this.#node.kv.watch<Beacons>(DELAY_TRACKER_KEY, { prefix: false, signal })
    for await (const { value } of changes) {
      for (const [id, { publishedAt, publishedBy }] of value)
        if (!this.#seen.has(id)) this.#measure(id, Number(publishedAt), publishedBy)
      for (const id of this.#seen) if (!value.has(id) && id !== this.#publishing) this.#seen.delete(id)
    }
  }

  #measure(id: string, publishedAtMs: number, publishedBy: string): void {
    this.#seen.add(id)
    // A beacon published before the start arrived in a full state sync, so its age does not measure gossip delay.
    if (publishedAtMs < this.#startedAtMs) return
    this.#received++
    const delayMs = this.#clock.wallNow() - publishedAtMs
    if (delayMs < 0) return
    this.#node.delays.observe(delayMs / 1000)
    const { logLongerThanMs } = this.#options
    if (logLongerThanMs > 0 && delayMs >= logLongerThanMs)
      this.#logger?.warn('a propagation beacon arrived late', {
        publishedBy,
        delayMs,
        code: 'HEARSAY_BEACON_LATE',
      })
  }
}
