/** Instance ring queries and hearsay's results, in the same format as dskit's. */
import type { UnixMs } from '@hearsay/kv'
import { operations, type ReplicationSet, RingError, type RingView } from '@hearsay/ring'
import type { Chance } from '@hearsay/test-kit/chance.ts'
import type { OracleSet, RingAnswer, RingQuestion } from '../ring-oracle.ts'
import { type RandomRing, recently } from './random-ring.ts'

const operationList = Object.values(operations)

/** Generates random queries for a ring. */
export function randomQuestions(chance: Chance, { ring, options }: RandomRing, nowMs: number): RingQuestion[] {
  const names = ring.names()
  const tokens = [...ring].flatMap(([, entry]) => [...entry.tokens.subarray(0, 8)])
  const operation = () => chance.pick(operationList)
  const get = (): RingQuestion => {
    const near = tokens.length > 0 && chance.often(0.7)
    const key = near ? chance.pick(tokens) + chance.pick([-1, 0, 1]) : chance.upTo(2 ** 32 - 1)
    const factor = chance.often(0.15) ? 1 + chance.upTo(3) : 0
    return { ask: 'get', key: key >>> 0, operation: operation(), replicationFactor: factor * options.replicationFactor }
  }
  const within = (): RingQuestion[] => [
    { ask: 'members', among: names },
    get(),
    { ask: 'replication-set', operation: operation() },
    { ask: 'counts' },
  ]
  const shard = (): RingQuestion => ({
    ask: 'shard',
    identifier: `tenant-${chance.upTo(999)}`,
    size: chance.often(0.1) ? 0 : chance.upTo(names.length + 2),
    // The look-back window starts exactly at a change, a second before it, or in between.
    lookbackMs: chance.often(0.6) ? (recently(chance) + chance.pick([-1, 0, 0, 1])) * 1000 - chance.pick([0, 400]) : 0,
    nowMs,
    within: within(),
  })
  return [
    ...Array.from({ length: 24 }, get),
    ...operationList.flatMap((each): RingQuestion[] => [
      { ask: 'all-healthy', operation: each },
      { ask: 'replication-set', operation: each },
      { ask: 'subring', operation: each, within: within() },
    ]),
    ...Array.from({ length: 12 }, shard),
    ...names.slice(0, 6).map((instance): RingQuestion => ({ ask: 'token-ranges', instance })),
    { ask: 'counts' },
  ]
}

/** Returns hearsay's result for a query. */
export function ourAnswer(view: RingView, question: RingQuestion): RingAnswer {
  switch (question.ask) {
    case 'get':
      return shown(() => view.get({ token: question.key }, question.operation, question), false)
    case 'all-healthy':
      return shown(() => view.allHealthy(question.operation))
    case 'replication-set':
      return shown(() => view.replicationSet(question.operation))
    case 'subring':
      return question.within.map((inner) => ourAnswer(view.subring(question.operation), inner))
    case 'shard': {
      const { identifier, size, lookbackMs, nowMs, within } = question
      const since = lookbackMs === 0 ? undefined : ((nowMs - lookbackMs) as UnixMs)
      return within.map((inner) => ourAnswer(view.shard(identifier, size, { since }), inner))
    }
    case 'members':
      return question.among.filter((id) => view.instance(id) !== undefined)
    case 'token-ranges':
      return view.instance(question.instance) === undefined
        ? { error: 'instance not found in the ring' }
        : { ranges: [...view.tokenRanges(question.instance)] }
    case 'counts':
      return Object.fromEntries([
        ['*', countsOf(view)],
        ...view.zones.map((zone) => [`zone ${zone}`, countsOf(view, zone)] as const),
      ])
  }
}

function countsOf(view: RingView, zone?: string): number[] {
  const { instances, withTokens, writable } = view.counts(zone)
  return [instances, withTokens, writable]
}

/** dskit's error messages, by hearsay error code. */
const messages: Readonly<Partial<Record<RingError['code'], string>>> = {
  EMPTY_RING: 'empty ring',
  REPLICATION_FACTOR_UNSUPPORTED: 'expanded replication',
}

function shown(find: () => ReplicationSet, isWhole = true): OracleSet {
  const none = { maxErrors: 0, maxUnavailableZones: 0, zoneAware: false }
  try {
    const { instances, maxErrors, maxUnavailableZones } = find()
    const ids = instances.map(({ id }) => id)
    return {
      ...none,
      ...(ids.length > 0 && { instances: ids }),
      maxErrors,
      maxUnavailableZones: maxUnavailableZones ?? 0,
      zoneAware: maxUnavailableZones !== undefined,
    }
  } catch (error) {
    if (!(error instanceof RingError)) throw error
    const unhealthy = isWhole ? 'too many unhealthy instances in the ring' : error.message
    return { ...none, error: messages[error.code] ?? unhealthy }
  }
}
