/**
 * `GET /api/v1/overview`: the data of the live page. List rows have keys, so an update contains only the new or changed
 * rows and the keys of removed rows.
 */
import { startedAtMs } from '@hearsay/runtime/internal'
import type { AdminNode, AdminNodeMetrics, SeedStatus } from '../admin-node.ts'
import type { KeyJson } from '../api/key-list.ts'
import type { DistributorSettings } from '../api/lookup-settings.ts'
import { type MemberJson, type MembershipEventJson, membersJson, problemsOf, type ReadyJson } from '../api/members.ts'
import { EventLog, type ServerEvent } from '../http/event-stream.ts'
import { pace } from '../pace.ts'
import type { AdminSystem } from '../system.ts'
import { Application, type ApplicationJson } from './application.ts'
import { type ChangeJson, Changes, type SpreadJson } from './changes.ts'
import { LatestKeys } from './latest-keys.ts'
import { type PartitionPictureJson, partitionPictures } from './partition-picture.ts'
import { type FindingJson, ringFacts, ringFindings } from './ring-findings.ts'
import { type RingPictureJson, ringPictures } from './ring-picture.ts'
import { keyOfRow, type ListName, rowKeys } from './rows.ts'

/** A membership event with its ID in the event log. */
export interface TimelineJson extends MembershipEventJson {
  readonly id: string
  /** The start time in the member's incarnation. Each refutation adds a second. Absent for a Go member. */
  readonly startedAtMs?: number | undefined
}

/** Converts a logged membership event to a row of the overview. */
export const timelineJson = (id: string, event: MembershipEventJson): TimelineJson => ({
  id,
  ...event,
  startedAtMs: startedAtMs(event.member.incarnation),
})

/** Status of the node that serves the request. */
export interface NodeJson {
  readonly name: string
  /** The advertised address, as `ip:port`. */
  readonly address: string
  /** Whether the node has joined a seed or has no seeds. */
  readonly joined: boolean
  readonly seeds: readonly SeedStatus[]
  /** The problems that the node reports. */
  readonly problems?: ReadyJson['problems'] | undefined
  /** Faults of the rings, the most urgent first. Absent when there are none. */
  readonly findings?: readonly FindingJson[] | undefined
  /** The local health score: 0 is healthy. Failed probes raise it, and it stays as it is without other members. */
  readonly healthScore: number
  /** Number of keys in the store. The overview's `keys` lists only the most recently changed. */
  readonly keyCount: number
  readonly spread: SpreadJson
}

/** The average traffic of about one second. */
export interface TrafficJson {
  /** The time of the sample, in Unix milliseconds. */
  readonly at: number
  readonly messagesIn: number
  readonly messagesOut: number
  readonly bytesIn: number
  readonly bytesOut: number
}

/** A snapshot of everything that the live page shows. */
export interface OverviewJson {
  readonly node: NodeJson
  readonly members: readonly MemberJson[]
  readonly events: readonly TimelineJson[]
  readonly rings: readonly RingPictureJson[]
  readonly partitionRings: readonly PartitionPictureJson[]
  readonly keys: readonly KeyJson[]
  readonly changes: readonly ChangeJson[]
  readonly traffic: readonly TrafficJson[]
  /** An update replaces it as a whole. */
  readonly application?: ApplicationJson
}

/** Changes since the previous overview: new or changed rows, and the keys of removed rows. */
export interface UpdateJson extends Partial<OverviewJson> {
  readonly gone?: Readonly<Partial<Record<ListName, readonly string[]>>>
}

/** Interval at which the overview is rebuilt. */
export const TICK_MS = 1000
/** Number of ticks for which the overview keeps running after its last client, in case the page is reloaded. */
const IDLE_TICKS = 60
/** Overview updates buffered for slow clients. A client that is further behind receives a full snapshot. */
const MAX_KEPT_UPDATES = 8
/** Maximum number of membership events in the overview. */
export const MAX_SHOWN_EVENTS = 200
/** Length of the overview's traffic history, in seconds. */
const MAX_SHOWN_SECONDS = 120

/** Rebuilds a node's overview every second, shared by all clients. It stops after a minute without clients. */
export class Overview {
  readonly #node: AdminNode
  readonly #distributors: DistributorSettings | undefined
  readonly #system: AdminSystem
  readonly #events: EventLog
  readonly #application: Application
  readonly #updates = new EventLog(MAX_KEPT_UPDATES)
  readonly #changes = new Changes()
  readonly #keys: LatestKeys
  readonly #watching = new AbortController()
  readonly #stopTicking: () => void
  readonly #onEnd: () => void
  #traffic: readonly TrafficJson[] = []
  #lastTotals: TrafficJson | undefined
  #now: OverviewJson
  /** The event with the full overview from the latest tick, created lazily. */
  #whole: ServerEvent | undefined
  #readers = 0
  #idleTicks = 0

  /**
   * `events` is the log of membership events. `onEnd` is called when the overview stops; a later client needs a new
   * instance.
   */
  constructor(
    node: AdminNode,
    distributors: DistributorSettings | undefined,
    system: AdminSystem,
    events: EventLog,
    onEnd: () => void,
  ) {
    this.#node = node
    this.#distributors = distributors
    this.#system = system
    this.#events = events
    this.#onEnd = onEnd
    this.#application = new Application(node, system)
    this.#keys = new LatestKeys(node.kv)
    // The watch rejects when the store is closed. That is harmless, because no more changes follow.
    this.#watch().catch(() => {})
    this.#now = this.#take()
    this.#stopTicking = system.every(TICK_MS, () => this.#tick())
  }

  /** Returns the full overview from the latest tick, and resets the idle timer. */
  latest(): OverviewJson {
    this.#idleTicks = 0
    return this.#now
  }

  /** Yields an `overview` event with the full state, and then an `update` event every second. */
  async *read(signal: AbortSignal): AsyncGenerator<ServerEvent> {
    this.#readers++
    try {
      for (;;) {
        // Subscribe and take the snapshot synchronously, so that no update is missed between the two.
        const updates = this.#updates.read(signal)
        this.#whole ??= { event: 'overview', data: this.#now }
        yield this.#whole
        for (;;) {
          const { done, value } = await updates.next()
          if (done) return
          if (value.event !== 'update') break
          yield value
        }
      }
    } finally {
      this.#readers--
      this.#idleTicks = 0
    }
  }

  stop(): void {
    this.#stopTicking()
    this.#watching.abort()
    this.#onEnd()
  }

  #tick(): void {
    if (this.#readers === 0 && ++this.#idleTicks > IDLE_TICKS) return this.stop()
    const next = this.#take()
    const update = difference(this.#now, next)
    this.#now = next
    this.#whole = undefined
    // An empty update is sent too, because the page takes silence for lost contact.
    this.#updates.append('update', update ?? {})
  }

  #take(): OverviewJson {
    const metrics = this.#node.metrics()
    this.#measureTraffic(totals(metrics, this.#system.wallNowMs()))
    const { keys, count } = this.#keys.take()
    const { name, address, joined } = this.#node
    const rings = ringFacts(this.#node, this.#distributors)
    const findings = ringFindings(this.#node, rings)
    const faultyKeys = findings.map(({ ring }) => ring)
    return {
      node: {
        name,
        address,
        joined,
        seeds: this.#node.seeds(),
        problems: problemsOf(this.#node),
        ...(findings.length > 0 && { findings }),
        healthScore: metrics.membership.healthScore,
        keyCount: count,
        spread: this.#changes.spread,
      },
      members: membersJson(this.#node.members()).members,
      events: this.#events.kept
        .slice(-MAX_SHOWN_EVENTS)
        .map(({ id = '', data }) => timelineJson(id, data as MembershipEventJson)),
      rings: ringPictures(rings, faultyKeys),
      partitionRings: partitionPictures(this.#node, faultyKeys),
      keys,
      changes: this.#changes.latest,
      traffic: this.#traffic,
      application: this.#application.take(metrics.messaging),
    }
  }

  #measureTraffic(now: TrafficJson): void {
    const last = this.#lastTotals
    this.#lastTotals = now
    if (!last || now.at <= last.at) return
    const perSecond = (name: keyof TrafficJson) =>
      Math.max(0, Math.round(((now[name] - last[name]) * 1000) / (now.at - last.at)))
    const traffic = {
      at: now.at,
      messagesIn: perSecond('messagesIn'),
      messagesOut: perSecond('messagesOut'),
      bytesIn: perSecond('bytesIn'),
      bytesOut: perSecond('bytesOut'),
    }
    this.#traffic = [...this.#traffic.slice(1 - MAX_SHOWN_SECONDS), traffic]
  }

  async #watch(): Promise<void> {
    const { kv } = this.#node
    const { signal } = this.#watching
    const changes = kv.watch('', { prefix: true, signal })
    // The scan shows the moment at which the watch began, and the watch holds the changes until it is read.
    for (const entry of kv.scan()) {
      if (signal.aborted) return
      this.#changes.begin(entry)
      await pace()
    }
    for await (const change of changes) {
      this.#keys.changed(change.key)
      this.#changes.add(kv, change, this.#system.wallNowMs())
      await pace()
    }
  }
}

/**
 * Returns the traffic totals since startup, including persistent connections. For the transport, it counts the bytes of
 * all connections if that figure is available, and otherwise packet bytes only.
 */
const totals = ({ membership, transport, messaging, kv }: AdminNodeMetrics, at: number): TrafficJson => ({
  at,
  messagesIn:
    sum(membership.messagesIn) +
    (messaging ? messaging.messagesReceived + messaging.requestsReceived : 0) +
    kv.peerMessagesReceived,
  messagesOut:
    sum(membership.messagesOut) +
    (messaging ? messaging.messagesSent + messaging.requestsSent : 0) +
    kv.peerMessagesSent,
  bytesIn: (transport.detail?.received_bytes_total ?? transport.packetBytesReceived) + (messaging?.bytesReceived ?? 0),
  bytesOut: (transport.detail?.sent_bytes_total ?? transport.packetBytesSent) + (messaging?.bytesSent ?? 0),
})

const sum = (counts: Readonly<Record<string, number>>): number =>
  Object.values(counts).reduce((total, count) => total + count, 0)

/** Returns the update that turns one overview into the next, or `undefined` if nothing has changed. */
export function difference(before: OverviewJson, after: OverviewJson): UpdateJson | undefined {
  const update: Record<string, unknown> = {}
  const gone: Partial<Record<ListName, readonly string[]>> = {}
  if (!isSame(before.node, after.node)) update.node = after.node
  if (!isSame(before.application ?? {}, after.application ?? {})) update.application = after.application
  for (const list of Object.keys(rowKeys) as ListName[]) {
    const old = new Map(before[list].map((row): [string, object] => [keyOfRow(list, row), row]))
    const changed = after[list].filter((row) => {
      const key = keyOfRow(list, row)
      const known = old.get(key)
      old.delete(key)
      return known === undefined || !isSame(known, row)
    })
    if (changed.length > 0) update[list] = changed
    if (old.size > 0) gone[list] = [...old.keys()]
  }
  if (Object.keys(gone).length > 0) update.gone = gone
  return Object.keys(update).length > 0 ? update : undefined
}

/** Compares objects by their JSON. The same code builds both, so their keys are in the same order. */
const isSame = (left: object, right: object): boolean =>
  left === right || JSON.stringify(left) === JSON.stringify(right)
