/** The counters, gauges and histograms of a store. */
import type { KeyTombstones } from '../replica/entries.ts'
import type { KvEffect, KvOutcome, PairChannel } from '../replica/inputs-effects.ts'

/** Number of received pairs by outcome. */
export type OutcomeCounts = { readonly [outcome in KvOutcome]?: number }

/** Counters since the store was created, and current gauges. The names follow dskit's metrics, without the prefix. */
export interface KvMetrics {
  /** Broadcasts received from peers. */
  readonly receivedBroadcasts: number
  readonly receivedBroadcastsBytes: number
  /** Received broadcasts that were malformed, had no key or used an unknown codec. */
  readonly receivedBroadcastsInvalid: number
  /** Received broadcasts dropped because the key's queue was full. */
  readonly receivedBroadcastsDropped: number
  /** Full states received from peers. */
  readonly statePushes: number
  readonly statePushesBytes: number
  /**
   * Received full states that had an undecodable pair, or arrived while too many others were being read. Pairs before
   * the error were merged.
   */
  readonly statePushesMalformed: number
  /** Pairs in received full states that were skipped because they had no key or the queue was full. */
  readonly statePairsSkipped: number
  /** Full states encoded for peers. */
  readonly statePulls: number
  readonly statePullsBytes: number
  /** Outcomes of received broadcasts and of pairs in full states. A large value counts once per merged part. */
  readonly broadcastOutcomes: OutcomeCounts
  readonly statePairOutcomes: OutcomeCounts
  /** Outcomes of pairs in restored snapshots. */
  readonly snapshotOutcomes: OutcomeCounts
  /** Entries with timestamps far in the future, counted each time a peer sends them. */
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
  /** Tombstones dropped from all values, including those of keys that have been purged since. */
  readonly tombstonesRemoved: number
  /** Total size in bytes of values with undeclared types. */
  readonly foreignBytes: number
  /** Unread changes of watches that failed with WATCH_OVERFLOW, by prefix. Those beyond 100 share `_OTHER`. */
  readonly watchPrefixDroppedNotifications: ReadonlyMap<string, number>
  readonly pendingKeyNotifications: number
  readonly watchers: number
  /** Errors thrown by listeners. */
  readonly listenerErrors: number
  /** Errors thrown by value types when a value expired or was read for a watcher. */
  readonly typeErrors: number
  /** Durations of edits. */
  readonly requests: readonly KvRequestTimes[]
  /** Messages sent to other stores over direct connections, whether or not they were acknowledged. */
  readonly peerMessagesSent: number
  readonly peerMessagesSentBytes: number
  readonly peerMessagesReceived: number
  readonly peerMessagesReceivedBytes: number
  /** Direct messages received that could not be decoded. */
  readonly peerMessagesInvalid: number
  /** Direct messages received that were dropped because the queue was full. */
  readonly peerMessagesDropped: number
  /** Number of times the changes queued for a slow member were discarded and left to anti-entropy. */
  readonly peerChangesForgotten: number
  /** How often a peer did not acknowledge or relay changes in time, so that they were rerouted or gossiped. */
  readonly peerTimeouts: number
  /** Anti-entropy comparisons started by this store. */
  readonly comparisons: number
  readonly comparedDifferences: number
  /** Whole values sent by anti-entropy. */
  readonly repairedPairs: number
  /**
   * Keys on which this store cannot converge with the last peer that compared with it, for example because they have
   * two value types. A value that has expired by only one member's clock does not count.
   */
  readonly disagreements: number
  /** Pairs waiting to be merged. */
  readonly inboxPairs: number
  readonly inboxBytes: number
}

/** The counters of {@link KvMetrics}. */
export class Counters {
  // Invariants: every count is a non-negative integer, and `casSuccesses` is at most `casAttempts`.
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

/** Histogram bucket upper bounds in seconds: the Prometheus defaults. */
export const DEFAULT_BUCKETS_S: readonly number[] = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

export interface HistogramCounts {
  readonly bucketsS: readonly number[]
  /** Cumulative count of durations for each bound in {@link bucketsS}. */
  readonly buckets: readonly number[]
  readonly count: number
  readonly sumSeconds: number
}

/** Counts durations in buckets of {@link DEFAULT_BUCKETS_S}. */
export class Histogram {
  // Invariant: `#buckets` is cumulative, and no bucket exceeds `#count`.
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

/** The timed operations, under dskit's names. Reads come from memory and are not timed. */
export type KvRequest = 'CAS' | 'Delete'

/** Durations of an operation, including retry delays and the time spent in the caller's function. */
export interface KvRequestTimes extends HistogramCounts {
  readonly operation: KvRequest
  /** 200, or 500 when the operation failed. */
  readonly statusCode: 200 | 500
}

export class RequestTimes {
  // Invariant: there is at most one histogram per operation and status code, and none is empty.
  readonly #histograms: { operation: KvRequest; statusCode: 200 | 500; histogram: Histogram }[] = []

  observe(operation: KvRequest, statusCode: 200 | 500, durationMs: number): void {
    let found = this.#histograms.find((each) => each.operation === operation && each.statusCode === statusCode)
    if (found === undefined) {
      found = { operation, statusCode, histogram: new Histogram() }
      this.#histograms.push(found)
    }
    found.histogram.observe(durationMs / 1000)
  }

  /** Returns one histogram for each combination of operation and status code that has occurred. */
  all(): readonly KvRequestTimes[] {
    return this.#histograms.map(({ operation, statusCode, histogram }) => ({
      operation,
      statusCode,
      ...histogram.counts,
    }))
  }
}
