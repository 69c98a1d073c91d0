/**
 * Measures how long changes take to reach this member, as dskit does: members put beacons with the time into the store, and look how old the
 * beacons of others are when they arrive. This is as exact as the clocks of the members agree.
 */
import { randomBytes } from 'node:crypto'
import { asUnixMs, type HistogramCounts } from '@hearsay/kv'
import { Histogram } from '@hearsay/kv/internal'
import { type Beacons, beacon, DELAY_TRACKER_KEY, propagationDelayTracker } from '@hearsay/ring'
import type { Given, ProblemLogger } from '@hearsay/runtime'
import { nodeClock } from '@hearsay/runtime'
import { type Checks, number, pause } from '@hearsay/runtime/internal'
import type { HearsayNode } from './node.ts'

/** How a member measures. */
export interface DelayTrackerOptions {
  /** The whole cluster publishes about one beacon in this time. Default 60 000. */
  readonly beaconIntervalMs?: number | undefined
  /** A beacon is deleted at this age. Default 600 000. */
  readonly beaconLifetimeMs?: number | undefined
  /** Log a warning for beacons that took so long; 0: never. Default 0. */
  readonly logLongerThanMs?: number | undefined
}

export const delayTrackerChecks: Checks<DelayTrackerOptions> = {
  beaconIntervalMs: number(1),
  beaconLifetimeMs: number(1),
  logLongerThanMs: number(0),
}

/** The measured delays, and how many beacons there were. */
export interface DelayMetrics extends HistogramCounts {
  readonly beaconsPublished: number
  readonly beaconsReceived: number
}

/** Publishes and measures, from `start` to `close`. */
export class DelayTracker {
  readonly #node: Pick<HearsayNode, 'name' | 'kv'>
  readonly #logger: ProblemLogger | undefined
  readonly #options: Required<Given<DelayTrackerOptions>>
  readonly #wallNowMs: () => number
  readonly #closing = new AbortController()
  /** Ids of beacons that are not measured any more: our own, and those that were measured. */
  readonly #seen = new Set<string>()
  readonly #delays = new Histogram()
  /** Our beacon on its way into the store: it must not be forgotten because it is not there yet. */
  #publishing: string | undefined
  #startedAtMs = 0
  #published = 0
  #received = 0

  constructor(
    node: Pick<HearsayNode, 'name' | 'kv'>,
    { beaconIntervalMs = 60_000, beaconLifetimeMs = 600_000, logLongerThanMs = 0 }: DelayTrackerOptions,
    logger: ProblemLogger | undefined,
    wallNowMs = Date.now,
  ) {
    this.#node = node
    this.#options = { beaconIntervalMs, beaconLifetimeMs, logLongerThanMs }
    this.#logger = logger
    this.#wallNowMs = wallNowMs
  }

  /** Begins, once the first round of joining is over. */
  start(): void {
    this.#startedAtMs = this.#wallNowMs()
    void this.#measureAll()
    void this.#publishAll()
  }

  get metrics(): DelayMetrics {
    return { beaconsPublished: this.#published, beaconsReceived: this.#received, ...this.#delays.counts }
  }

  close(): void {
    this.#closing.abort()
  }

  async #publishAll(): Promise<void> {
    const { signal } = this.#closing
    const { beaconIntervalMs } = this.#options
    await pause(nodeClock, Math.random() * beaconIntervalMs, signal, false)
    while (!signal.aborted) {
      await this.#publish().catch((error: unknown) => {
        if (!signal.aborted)
          this.#logger?.warn('a beacon could not be published', {
            error: String(error),
            code: 'HEARSAY_BEACON_UNPUBLISHED',
          })
      })
      await pause(nodeClock, beaconIntervalMs, signal, false)
    }
  }

  /** Deletes beacons that are too old, and publishes one unless there is a recent one. */
  async #publish(): Promise<void> {
    const { kv, name } = this.#node
    const { beaconIntervalMs, beaconLifetimeMs } = this.#options
    const now = this.#wallNowMs()
    const live = kv.get(DELAY_TRACKER_KEY, propagationDelayTracker) ?? propagationDelayTracker.empty()
    const isRecent = [...live.values()].some(({ publishedAt }) => now - Number(publishedAt) < beaconIntervalMs)
    // dskit's ids are not 0 either.
    const id = isRecent ? undefined : String(randomBytes(8).readBigUInt64BE() || 1n)
    if (id !== undefined) this.#seen.add(id)
    this.#publishing = id
    const { changed } = await kv.update(DELAY_TRACKER_KEY, propagationDelayTracker, (beacons) => {
      const young = [...beacons].filter(([, { publishedAt }]) => now - Number(publishedAt) < beaconLifetimeMs)
      return new Map(id === undefined ? young : [...young, [id, beacon(asUnixMs(now), name)]])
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
    // An older beacon came with the state of a member that we joined. Its age says nothing about gossip.
    if (publishedAtMs < this.#startedAtMs) return
    this.#received++
    const delayMs = this.#wallNowMs() - publishedAtMs
    if (delayMs < 0) return
    this.#delays.observe(delayMs / 1000)
    const { logLongerThanMs } = this.#options
    if (logLongerThanMs > 0 && delayMs >= logLongerThanMs)
      this.#logger?.warn('a beacon took long to get here', {
        publishedBy,
        delayMs,
        code: 'HEARSAY_BEACON_LATE',
      })
  }
}
