/** What a store counts and measures. */
import type { KeyTombstones } from './replication/entries.ts'
import type { KvEffect, KvOutcome, PairChannel } from './replication/inputs-effects.ts'

/** Number of received pairs by outcome. */
export type OutcomeCounts = { readonly [outcome in KvOutcome]?: number }

/** Counters since the store was created, and current gauges. The names are those of dskit, without its prefix. */
export interface KvMetrics {
  /** Broadcasts of peers. */
  readonly receivedBroadcasts: number
  readonly receivedBroadcastsBytes: number
  /** Not a pair, without a key, or of an unknown codec. */
  readonly receivedBroadcastsInvalid: number
  /** There was no room for another pair of the key. */
  readonly receivedBroadcastsDropped: number
  /** Full states that peers sent. */
  readonly statePushes: number
  readonly statePushesBytes: number
  /** Full states with a pair that cannot be decoded, or that came while too many others were read. Pairs before the fault were merged. */
  readonly statePushesMalformed: number
  /** Pairs of received states that had no key, or for which there was no room. */
  readonly statePairsSkipped: number
  /** Full states that were made for peers. */
  readonly statePulls: number
  readonly statePullsBytes: number
  /** Results of received broadcasts and of the pairs of full states. A large value counts with each part that was merged. */
  readonly broadcastOutcomes: OutcomeCounts
  readonly statePairOutcomes: OutcomeCounts
  /** Results of the pairs of restored snapshots. */
  readonly snapshotOutcomes: OutcomeCounts
  /** Entries from the far future, counted each time a peer sends them. */
  readonly implausibleEntries: number
  /** Changes that were queued for gossip, by class. */
  readonly broadcasts: { readonly local: number; readonly relayed: number }
  /** Changes that could not be encoded, or that were dropped from the full queue. */
  readonly messagesToBroadcastDropped: number
  /** Changes that are in the gossip queue. */
  readonly messagesInBroadcastQueue: { readonly local: number; readonly gossip: number }
  readonly messagesInBroadcastQueueBytes: number
  readonly casAttempts: number
  readonly casSuccesses: number
  readonly casFailures: number
  /** Keys in memory: deleted, emptied and expired ones count until they are purged. */
  readonly storeCount: number
  readonly keysPurged: number
  /** Tombstones inside values, by key. */
  readonly valueTombstones: ReadonlyMap<string, KeyTombstones>
  /** Bytes of values of undeclared types. */
  readonly foreignBytes: number
  /** Changes that did not fit into the buffer of a prefix watcher, by prefix. */
  readonly watchPrefixDroppedNotifications: ReadonlyMap<string, number>
  readonly pendingKeyNotifications: number
  readonly watchers: number
  /** Errors thrown by listeners. */
  readonly listenerErrors: number
  /** Errors thrown by value types when a value expired or was read for a watcher. */
  readonly typeErrors: number
  /** Durations of edits. */
  readonly requests: readonly KvRequestTimes[]
  /** What went to and came from other stores over connections, confirmed or not. */
  readonly peerMessagesSent: number
  readonly peerMessagesSentBytes: number
  readonly peerMessagesReceived: number
  readonly peerMessagesReceivedBytes: number
  /** Received ones that could not be read. */
  readonly peerMessagesInvalid: number
  /** Received ones for which there was no room. */
  readonly peerMessagesDropped: number
  /** How often the changes for a slow member were forgotten, to be found by a comparison. */
  readonly peerChangesForgotten: number
  /** How often a peer did not acknowledge or relay changes in time, so that they were rerouted or gossiped. */
  readonly peerTimeouts: number
  /** Comparisons with other stores that began here, and keys that differed in them. */
  readonly comparisons: number
  readonly comparedDifferences: number
  /** Whole values that were sent because of a comparison. */
  readonly repairedPairs: number
  /** Keys on which this store and the last one that asked cannot agree, for example since a value type is missing. */
  readonly disagreements: number
  /** Pairs that wait to be merged. */
  readonly inboxPairs: number
  readonly inboxBytes: number
}

/** The counters of {@link KvMetrics}. */
export class Counters {
  receivedBroadcasts = 0
  receivedBroadcastsBytes = 0
  receivedBroadcastsInvalid = 0
  receivedBroadcastsDropped = 0
  statePushes = 0
  statePushesBytes = 0
  statePushesMalformed = 0
  statePairsSkipped = 0
  statePulls = 0
  statePullsBytes = 0
  messagesToBroadcastDropped = 0
  casAttempts = 0
  casSuccesses = 0
  casFailures = 0
  keysPurged = 0
  implausibleEntries = 0
  peerMessagesSent = 0
  peerMessagesSentBytes = 0
  peerMessagesReceived = 0
  peerMessagesReceivedBytes = 0
  peerMessagesInvalid = 0
  peerMessagesDropped = 0
  peerChangesForgotten = 0
  peerTimeouts = 0
  comparisons = 0
  comparedDifferences = 0
  repairedPairs = 0
  readonly broadcasts = { local: 0, relayed: 0 }
  readonly #outcomes: Record<PairChannel, Map<KvOutcome, number>> = {
    broadcast: new Map(),
    'full-state': new Map(),
    snapshot: new Map(),
  }

  observe(effect: KvEffect): void {
    switch (effect.kind) {
      case 'broadcast':
        this.broadcasts[effect.item.class]++
        break
      case 'broadcast-dropped':
        this.messagesToBroadcastDropped++
        break
      case 'purged':
        this.keysPurged++
        break
      case 'implausible':
        this.implausibleEntries += effect.entries.length
        break
      case 'received': {
        const counts = this.#outcomes[effect.channel]
        counts.set(effect.outcome, (counts.get(effect.outcome) ?? 0) + 1)
        const isInvalid = effect.outcome === 'unknown-codec' || effect.outcome === 'empty-key'
        if (isInvalid && effect.channel === 'broadcast') this.receivedBroadcastsInvalid++
        break
      }
    }
  }

  all() {
    return {
      ...this,
      broadcasts: { ...this.broadcasts },
      broadcastOutcomes: outcomeCounts(this.#outcomes.broadcast),
      statePairOutcomes: outcomeCounts(this.#outcomes['full-state']),
      snapshotOutcomes: outcomeCounts(this.#outcomes.snapshot),
    }
  }
}

const outcomeCounts = (counts: ReadonlyMap<KvOutcome, number>): OutcomeCounts => Object.fromEntries(counts)

/** Upper bounds in seconds: the default ones of Prometheus. */
export const DEFAULT_BUCKETS_S: readonly number[] = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

export interface HistogramCounts {
  readonly bucketsS: readonly number[]
  /** For each of {@link bucketsS} the number of durations up to it. */
  readonly buckets: readonly number[]
  readonly count: number
  readonly sumSeconds: number
}

/** Counts durations in buckets of {@link DEFAULT_BUCKETS_S}. */
export class Histogram {
  readonly #buckets = new Array<number>(DEFAULT_BUCKETS_S.length).fill(0)
  #count = 0
  #sumSeconds = 0

  observe(seconds: number): void {
    this.#count++
    this.#sumSeconds += seconds
    for (let index = 0; index < DEFAULT_BUCKETS_S.length; index++)
      if (seconds <= DEFAULT_BUCKETS_S[index]!) this.#buckets[index]!++
  }

  get counts(): HistogramCounts {
    return {
      bucketsS: DEFAULT_BUCKETS_S,
      buckets: [...this.#buckets],
      count: this.#count,
      sumSeconds: this.#sumSeconds,
    }
  }
}

/** The measured operations, by dskit's names. Reads are not measured: they are from memory. */
export type KvRequest = 'CAS' | 'Delete'

/** Durations of an operation, including the waits between attempts and the function of the caller. */
export interface KvRequestTimes extends HistogramCounts {
  readonly operation: KvRequest
  /** 200, or 500 when the operation failed. */
  readonly statusCode: 200 | 500
}

export class RequestTimes {
  readonly #now: () => number
  readonly #histograms = new Map<`${KvRequest} ${200 | 500}`, Histogram>()

  /** `now` is monotonic milliseconds. */
  constructor(now: () => number) {
    this.#now = now
  }

  async measure<Result>(operation: KvRequest, work: () => Result | Promise<Result>): Promise<Result> {
    const since = this.#now()
    try {
      const result = await work()
      this.#observe(`${operation} 200`, since)
      return result
    } catch (error) {
      this.#observe(`${operation} 500`, since)
      throw error
    }
  }

  /** One for each operation and status code that occurred. */
  all(): readonly KvRequestTimes[] {
    return Array.from(this.#histograms, ([name, { counts }]) => {
      const [operation, code] = name.split(' ') as [KvRequest, string]
      return { operation, statusCode: code === '200' ? 200 : 500, ...counts }
    })
  }

  #observe(name: `${KvRequest} ${200 | 500}`, since: number): void {
    const histogram = this.#histograms.get(name) ?? new Histogram()
    this.#histograms.set(name, histogram)
    histogram.observe((this.#now() - since) / 1000)
  }
}
