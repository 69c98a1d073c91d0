/**
 * The figures of an application that the live page shows beyond `node.metrics()`. Messaging and sharding supply them,
 * and admin reads them, without depending on each other.
 */

/** One host's part of a sharded state. Counters start with its process. */
export interface HostActivity {
  readonly keys: number
  readonly unsavedKeys: number
  /** Number of method calls that have started on this host. */
  readonly calls: number
  /** Calls that this member made and that were rejected, wherever their keys are. */
  readonly failedCalls: number
  /** Shards received in handovers. */
  readonly shardsIn: number
  /** Shards handed over. */
  readonly shardsOut: number
}

export interface ShardedStateActivity {
  /** Returns the alive and suspect hosts. */
  hosts(): readonly string[]
  local(): HostActivity
}

/** A topic with local subscribers. Counters start with the first of them. */
export interface TopicActivity {
  readonly name: string
  readonly subscribers: number
  readonly received: number
  readonly gaps: number
}

/** The largest items of a collection, and the number of all its items. */
export interface Largest<Row> {
  readonly count: number
  readonly rows: readonly Row[]
}

export interface PresenceActivity extends Largest<{ readonly name: string; readonly keys: number }> {
  /** Entries that this member tracks. */
  readonly localEntries: number
}

/** One member's part of a replicated map. */
export type MapActivity = Readonly<Record<'entries' | 'markers' | 'bytes' | 'maxBytes', number>>

/** The internal `activity` property of a node. */
export interface NodeActivity {
  /** The sharded states that this member hosts or calls, by name. Each adds and removes itself. */
  readonly shardedStates: Map<string, ShardedStateActivity>
  /** The replicated maps of which this member holds a part, by name. Each adds and removes itself. */
  readonly maps: Map<string, { metrics(): MapActivity }>
  /** Requests another member's part of a sharded state. Resolves with `undefined` if it does not report one. */
  readHost(member: string, state: string): Promise<HostActivity | undefined>
  topics(maxRows: number): Largest<TopicActivity>
  /** Returns `undefined` if there are no entries, and this member has never tracked one. */
  presence(maxRows: number): PresenceActivity | undefined
}
