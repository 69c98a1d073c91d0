/** Event counts and peak queue depths of the stores in a run. */
import type { Depths } from './observer.ts'
import type { Stores } from './stores.ts'

/** The counted events, by the label used in reports. */
export const countLabels = [
  'entry written',
  'entry removed',
  'entry with a time to live',
  'counted',
  'several entries at once',
  'key deleted',
  'edit that took its time',
  'edit tried again',
  'edit without effect',
  'edit given up',
  'deleted key written again',
  'wait for propagation',
  'confirmed',
  'not confirmed in time',
  'store lost with its process',
  'store restored from a snapshot',
  'key purged',
  'change merged from gossip',
  'change merged from a state',
  'broadcast dropped, inbox full',
  'message that is no pair',
  'tombstone dropped',
  'message taken over a connection',
  'message lost with its connection',
  'value sent after a comparison',
] as const

/** Events that show the limits of the guarantees. They are not required to occur. */
export const limitLabels = [
  'confirmed by a store that is lost since',
  'deletion confirmed by a store in which the key is alive',
] as const

/** The label of a counted event. */
export type CountLabel = (typeof countLabels)[number] | (typeof limitLabels)[number]

/** Labels of the metrics whose maximum is reported. */
export const mostLabels = [
  'changes waiting',
  'bytes waiting',
  'pairs waiting to be merged',
  'tombstones in one key',
] as const

/** The label of a metric whose maximum is reported. */
export type Most = (typeof mostLabels)[number]

/** Accumulates the counts and maxima of one run. */
export class KvCounts {
  readonly counts: Record<CountLabel, number> = zeros([...countLabels, ...limitLabels])
  readonly most: Record<Most, number> = zeros(mostLabels)

  count(what: CountLabel, by = 1): void {
    this.counts[what] += by
  }

  /** Samples the queue depths of a store. */
  look({ local, relayed, queuedBytes, inboxPairs }: Depths): void {
    this.#note('changes waiting', local + relayed)
    this.#note('bytes waiting', queuedBytes)
    this.#note('pairs waiting to be merged', inboxPairs)
  }

  /** Adds the stores' own counters at the end of a run. */
  sum(stores: Stores): void {
    this.count('store lost with its process', stores.emptyCount)
    this.count('store restored from a snapshot', stores.restoredCount)
    for (const { acknowledgedCount, failedCount } of stores.all) {
      this.count('message taken over a connection', acknowledgedCount)
      this.count('message lost with its connection', failedCount)
    }
    for (const { store } of stores.all) {
      const metrics = store.metrics()
      this.count('key purged', metrics.keysPurged)
      this.count('value sent after a comparison', metrics.repairedPairs)
      this.count('change merged from gossip', metrics.broadcastOutcomes.stored ?? 0)
      this.count('change merged from a state', metrics.statePairOutcomes.stored ?? 0)
      this.count('broadcast dropped, inbox full', metrics.receivedBroadcastsDropped)
      this.count('message that is no pair', metrics.receivedBroadcastsInvalid)
      for (const { remainingCount, removedTotal } of metrics.valueTombstones.values()) {
        this.count('tombstone dropped', removedTotal)
        this.#note('tombstones in one key', remainingCount)
      }
    }
  }

  #note(what: Most, value: number): void {
    this.most[what] = Math.max(this.most[what], value)
  }
}

const zeros = <Label extends string>(labels: readonly Label[]): Record<Label, number> =>
  Object.fromEntries(labels.map((label) => [label, 0])) as Record<Label, number>
