/** The application's part of the overview: sharded states, topics, presence and requests. */
import type { NodeActivity, NodeInternals } from '@hearsay/runtime/internal'
import type { AdminNode, MessagingCounters } from '../admin-node.ts'
import type { AdminSystem } from '../system.ts'
import { perSecond, Rate, Recent } from './recent.ts'
import { type RequestJson, recentRequests } from './requests.ts'
import { type ShardedStateJson, ShardedStates } from './sharded-states.ts'

/** Maximum number of rows in each of the overview's lists of topics, presence names and requests. */
export const MAX_SHOWN_NAMES = 20

/** A bounded list. `count` includes the rows that are omitted. */
export interface ListJson<Row> {
  readonly count: number
  readonly rows: readonly Row[]
}

/** A topic that this member subscribes to. */
export interface TopicJson {
  readonly name: string
  readonly subscribers: number
  readonly receivedPerSecond: number | null
  /** Gaps since this member subscribed, summed over its subscribers. */
  readonly gaps: number
}

/**
 * The features that the application uses; the others are absent. Rates describe the last 30 seconds at most, and are
 * `null` until there are two readings.
 */
export interface ApplicationJson {
  readonly shardedStates?: ListJson<ShardedStateJson>
  /** This member's topics, those with the most subscribers first. `gaps` counts all gaps since startup. */
  readonly topics?: ListJson<TopicJson> & { readonly publishedPerSecond: number | null; readonly gaps: number }
  /** The cluster's presence names, those with the most keys first. This member tracks `localEntries`. */
  readonly presence?: ListJson<{ readonly name: string; readonly keys: number }> & { readonly localEntries: number }
  /** This member's requests, failing and frequent ones first. */
  readonly requests?: ListJson<RequestJson>
}

export class Application {
  readonly #activity: NodeActivity | undefined
  readonly #system: AdminSystem
  readonly #states: ShardedStates | undefined
  readonly #counters = new Recent<MessagingCounters>()
  #topicRates = new Map<string, Rate>()

  constructor(node: AdminNode & NodeInternals, system: AdminSystem) {
    this.#activity = node.activity
    this.#system = system
    this.#states = node.activity && new ShardedStates(node.name, node.activity, system)
  }

  /** Takes a reading. Call it once per tick. */
  take(now: MessagingCounters | undefined): ApplicationJson {
    if (now === undefined) return {}
    const atMs = this.#system.wallNowMs()
    const { before, elapsedMs } = this.#counters.add(atMs, now)
    const states = this.#states?.take() ?? []
    const presence = this.#activity?.presence(MAX_SHOWN_NAMES)
    const requests = recentRequests(before, now, elapsedMs)
    const { topicMessagesPublished: published, topicMessagesDelivered: delivered, topicGaps: gaps } = now
    const publishedPerSecond = perSecond(published - before.topicMessagesPublished, elapsedMs)
    const topics = { ...this.#topics(atMs), publishedPerSecond, gaps }
    return {
      ...(states.length > 0 && { shardedStates: { count: this.#activity!.shardedStates.size, rows: states } }),
      ...(topics.count + published + delivered + gaps > 0 && { topics }),
      ...(presence && { presence }),
      ...(requests.length > 0 && { requests: { count: requests.length, rows: requests.slice(0, MAX_SHOWN_NAMES) } }),
    }
  }

  #topics(atMs: number): ListJson<TopicJson> {
    const { count, rows } = this.#activity?.topics(MAX_SHOWN_NAMES) ?? { count: 0, rows: [] }
    const rates = new Map(rows.map(({ name }) => [name, this.#topicRates.get(name) ?? new Rate()]))
    this.#topicRates = rates
    return {
      count,
      rows: rows.map(({ received, ...row }) => ({
        ...row,
        receivedPerSecond: rates.get(row.name)!.add(atMs, received),
      })),
    }
  }
}
