/** Partition ring queries and hearsay's results, in the format of `go/ring-oracle/partition_ring.go`. */
import type { UnixMs } from '@hearsay/kv'
import {
  multiPartitionReplicationSet,
  operations,
  type PartitionReplicationSet,
  PartitionRingView,
  partitionReplicationSets,
  RingError,
  RingView,
} from '@hearsay/ring'
import type { Chance } from '@hearsay/test-kit/chance.ts'
import { type RandomPartitions, recently } from './random-partitions.ts'

/** A query about a partition ring. */
export type PartitionQuestion =
  | { readonly ask: 'keys'; readonly keys: readonly number[] }
  | {
      readonly ask: 'shard'
      readonly identifier: string
      readonly size: number
      /** Look-back period, or 0 for none. */
      readonly lookbackMs: number
      readonly nowMs: number
    }
  | { readonly ask: 'shard-size'; readonly size: number }
  | { readonly ask: 'ranges'; readonly partition: number }
  | { readonly ask: 'replicas'; readonly operation: number }
  | { readonly ask: 'replicas-of-shared'; readonly partition: number; readonly operation: number }

/** Generates queries of every kind for one ring. */
export function randomQuestions(chance: Chance, { partitions }: RandomPartitions, nowMs: number): PartitionQuestion[] {
  const ids = [...partitions.partitions.keys()]
  const tokens = [...partitions.partitions.values()].flatMap((each) => [...each.tokens.subarray(0, 8)])
  const key = (): number => {
    const isNear = tokens.length > 0 && chance.often(0.7)
    return (isNear ? chance.pick(tokens) + chance.pick([-1, 0, 1]) : chance.upTo(2 ** 32 - 1)) >>> 0
  }
  const operation = (): number => chance.pick(Object.values(operations))
  return [
    { ask: 'keys', keys: Array.from({ length: chance.upTo(60) }, key) },
    ...Array.from(
      { length: 20 },
      (): PartitionQuestion => ({
        ask: 'shard',
        identifier: `tenant-${chance.upTo(999)}`,
        size: chance.upTo(ids.length + 2) - 1,
        // The look-back window starts exactly at a change, a second before it, or in between.
        lookbackMs: chance.often(0.5)
          ? (recently(chance) + chance.pick([-1, 0, 0, 1])) * 1000 - chance.pick([0, 400])
          : 0,
        nowMs,
      }),
    ),
    { ask: 'shard-size', size: chance.upTo(ids.length + 2) - 1 },
    ...ids.slice(0, 10).map((partition): PartitionQuestion => ({ ask: 'ranges', partition })),
    { ask: 'ranges', partition: 9999 },
    { ask: 'replicas', operation: operation() },
    ...ids.slice(0, 10).map(
      (partition): PartitionQuestion => ({
        ask: 'replicas-of-shared',
        partition,
        operation: operation(),
      }),
    ),
  ]
}

/** Returns hearsay's results for several queries, in order. */
export function ourAnswers(
  { partitions, instances }: RandomPartitions,
  questions: readonly PartitionQuestion[],
  nowMs: number,
): unknown[] {
  const view = new PartitionRingView(partitions)
  const ring = new RingView(instances, nowMs as UnixMs)
  return questions.map((question) => {
    try {
      return ourAnswer(view, ring, question)
    } catch (error) {
      if (error instanceof RingError) return { error: error.code }
      throw error
    }
  })
}

function ourAnswer(view: PartitionRingView, ring: RingView, question: PartitionQuestion): unknown {
  switch (question.ask) {
    case 'keys':
      return view
        .groupByActivePartition(question.keys.map((token) => ({ token })))
        .map(({ partition, indexes }) => ({ PartitionID: partition, Indexes: [...indexes] }))
    case 'shard': {
      const { identifier, size, lookbackMs, nowMs } = question
      const since = lookbackMs === 0 ? undefined : ((nowMs - lookbackMs) as UnixMs)
      return view.shard(identifier, size, { since }).partitions.map(({ id }) => id)
    }
    case 'shard-size':
      return view.shardSize(question.size)
    case 'ranges':
      return [...view.tokenRanges(question.partition)]
    case 'replicas':
      return partitionReplicationSets(view, ring, question.operation).map(shown)
    case 'replicas-of-shared':
      return shown(multiPartitionReplicationSet(view, ring, question.partition, question.operation))
  }
}

const shown = ({ instances, maxErrors, maxUnavailableZones }: PartitionReplicationSet) => ({
  instances: instances.map(({ id }) => id),
  maxErrors,
  maxUnavailableZones,
  zoneAware: true,
})

/**
 * Normalizes dskit's results: maps its errors to hearsay's codes, and sorts sets by partition, since they come from a
 * Go map.
 */
export function normal(question: PartitionQuestion, ours: unknown, theirs: unknown): unknown {
  if (theirs === null) return []
  if (typeof theirs === 'object' && 'error' in theirs) return { error: codeOf(String(theirs.error)) }
  if (question.ask !== 'replicas' || !Array.isArray(ours)) return theirs
  const inOrder = new Map((theirs as object[]).map((set) => [JSON.stringify(set), set]))
  return inOrder.size > ours.length ? theirs : ours.map((set) => inOrder.get(JSON.stringify(set)))
}

const codes = {
  'no active partition found': 'NO_ACTIVE_PARTITION',
  'the partition does not exist': 'PARTITION_UNKNOWN',
  'empty ring': 'EMPTY_RING',
  'too many unhealthy instances': 'NOT_ENOUGH_REPLICAS',
}

const codeOf = (message: string): string =>
  Object.entries(codes).find(([words]) => message.includes(words))?.[1] ?? message
