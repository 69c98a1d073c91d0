/**
 * Connection state recovery. Every server keeps the recent events and the sessions of all disconnected clients, so that
 * any server can resume a client, also after the one that it was connected to has gone. A new server copies both from
 * another one.
 */

import type { ThrottledLogger } from '@hearsay/runtime'
import { nodeClock } from '@hearsay/runtime/internal'
import type { Session } from 'socket.io-adapter'
import { copyOf, decodeValues, type EncodedPacket, encodeValues, sizeOf, type Target } from '../codec.ts'
import { MAX_START_MS } from '../directory.ts'
import type { AdapterOptions } from '../options.ts'
import { type Encoding, Payload } from '../payload.ts'
import type { Answer, Question } from '../questions.ts'
import type { Reply, Responder } from '../replies.ts'
import { fromTagged, toTagged } from '../tagged-values.ts'
import { DeliveryOrder, type OrderUpdate, updateOf } from './delivery-order.ts'
import { type Cursor, EventLog, type LoggedEvent, memoryOf } from './event-log.ts'
import { ExpiringTable } from './expiring-table.ts'

const DEFAULT_MAX_EVENTS = 10_000
const DEFAULT_MAX_BYTES = 32 * 1024 * 1024

/** Maximum number of servers whose disconnected clients can be recovered at the same time. @limit */
export const MAX_RECOVERABLE_SERVERS = 256

/** Estimated memory overhead of a session, excluding its content. */
const SESSION_OVERHEAD_BYTES = 400

/** Time that a reconnecting client waits for the events and sessions that other servers have in flight. */
const SYNC_TIMEOUT_MS = 1000

/**
 * Maximum interval between full updates of this server's delivery order. They repair the replica on a server that
 * missed an update.
 */
const COMPLETE_ORDER_INTERVAL_MS = 30_000

/** Chunk size for copying the recovery state to a new server. */
const COPY_PART_BYTES = 1024 * 1024

interface Server extends Responder {
  readonly encoding: Encoding
  readonly isReady: boolean
}

type EventId = Pick<LoggedEvent, 'sender' | 'sequence'>

type SessionState = Omit<Session, 'missedPackets'>

/**
 * A client's position at its last recovery, in the delivery order of the recovering server. Its offset refers to
 * another server's order.
 */
interface Resumption {
  readonly offset: string
  /**
   * The last event up to which the client had received everything, or `undefined` if it had missed the oldest logged
   * event.
   */
  readonly anchor: EventId | undefined
  /** The events that the client had received after the anchor. */
  readonly ahead: Cursor
}

interface SessionContent extends SessionState {
  readonly nsp: string
  readonly resumption: Resumption | undefined
}

interface StoredSession {
  /** Incremented on each disconnection and each recovery, so that a delayed message cannot restore an older session. */
  readonly version: number
  /** The id of the server that the client was connected to. */
  readonly server: string
  /** An encoded {@link SessionContent}. Absent once the session has been recovered. */
  readonly content?: EncodedPacket
}

type Item =
  | { readonly kind: 'session'; readonly pid: string; readonly session: StoredSession; readonly lifetimeMs: number }
  | { readonly kind: 'order'; readonly server: string; readonly update: OrderUpdate; readonly lifetimeMs: number }

type CopiedItem = Item | { readonly kind: 'event'; readonly event: LoggedEvent }

type RecoveryMessage = { readonly kind: 'items'; readonly items: readonly Item[] } | { readonly kind: 'sync' | 'copy' }

/** A socket of this server that was recovered. */
interface Recovered {
  readonly version: number
  readonly resumption: Resumption
  /** The state needed to find the events that the socket misses while its middlewares run. Cleared afterwards. */
  pending: { readonly position: number; readonly session: SessionContent } | undefined
}

export class Recovery {
  readonly #server: Server
  readonly #durationMs: number
  readonly #maxEvents: number
  readonly #maxBytes: number
  readonly #warnings: ThrottledLogger
  #log: EventLog
  /** The stored sessions, keyed by private session id. */
  readonly #sessions: ExpiringTable<StoredSession>
  /** The delivery order of each server, which is kept as long as that server's last session. */
  readonly #orders = new ExpiringTable<DeliveryOrder>(nodeClock, MAX_RECOVERABLE_SERVERS)
  /** The recovered sockets, keyed by socket id. */
  readonly #recovered = new Map<string, Recovered>()
  /** How much of this server's delivery order has been shared, and when the last complete update was sent. */
  #shared: { readonly end: number; readonly completeAt: number } | undefined

  constructor(
    server: Server,
    durationMs: number,
    { maxRecoveryEvents = DEFAULT_MAX_EVENTS, maxRecoveryBytes = DEFAULT_MAX_BYTES }: AdapterOptions,
    warnings: ThrottledLogger,
  ) {
    this.#server = server
    this.#durationMs = durationMs
    this.#maxEvents = maxRecoveryEvents
    this.#maxBytes = maxRecoveryBytes
    this.#warnings = warnings
    this.#log = new EventLog(maxRecoveryEvents, maxRecoveryBytes)
    this.#sessions = new ExpiringTable(nodeClock, maxRecoveryBytes)
  }

  /** Logs an event. Returns its offset, or `undefined` if it was logged before. */
  record(sender: string, sequence: number, { nsp, options }: Target, payload: Payload): string | undefined {
    const { encoding } = this.#server
    const { rooms, except = [] } = options
    const parts = copyOf(payload.encode(encoding))
    const event: LoggedEvent = { sender, sequence, nsp, rooms: [...rooms], except: [...except], encoding, parts }
    return this.#log.append(event) ? offsetOf(event) : undefined
  }

  /** Clears the log after a loss, so that no client is recovered from an earlier offset. */
  forgetEvents(): void {
    this.#log.clear()
    this.#shared = undefined
  }

  persist(nsp: string, state: SessionState): void {
    const recovered = this.#recovered.get(state.sid)
    const server = this.#server.outbox.id
    let content: EncodedPacket
    try {
      const session: SessionContent = { ...state, nsp, resumption: recovered?.resumption }
      content = encodeValues([toTagged(session)])
    } catch (error) {
      return this.#warn('data', 'a client cannot be recovered, because its socket.data cannot be copied', error)
    }
    const session: StoredSession = { version: (recovered?.version ?? 0) + 1, server, content }
    const lifetimeMs = this.#durationMs
    this.#share([
      { kind: 'order', server, update: this.#nextOrderUpdate(), lifetimeMs },
      { kind: 'session', pid: state.pid, session, lifetimeMs },
    ])
  }

  /**
   * Restores a client's session. Resolves with `undefined` unless the session exists and every event since the offset
   * is available.
   */
  async restore(nsp: string, pid: string, offset: string): Promise<Session | undefined> {
    const [, sender, digits] = /^([\w-]{1,32})\.(\d{1,15})$/.exec(offset) ?? []
    if (sender === undefined) return undefined
    await this.#request('sync', SYNC_TIMEOUT_MS)
    const stored = this.#sessions.get(pid)
    if (!stored?.content) return undefined
    const session = fromTagged(decodeValues(stored.content)[0]) as SessionContent
    if (session.nsp !== nsp) return undefined
    const version = stored.version + 1
    this.#share([{ kind: 'session', pid, session: { version, server: stored.server }, lifetimeMs: this.#durationMs }])
    const seen = this.#seenAt(stored.server, session.resumption, { sender, sequence: Number(digits) })
    const split = seen && this.#log.split(seen)
    if (!split) return undefined
    const { missed, last, ahead } = split
    const anchor = last && { sender: last.sender, sequence: last.sequence }
    const pending = { position: this.#log.end, session }
    this.#recovered.set(session.sid, { version, resumption: { offset, anchor, ahead }, pending })
    const { sid, rooms, data } = session
    return { sid, pid, rooms, data, missedPackets: this.#packetsFor(session, missed) }
  }

  /**
   * Returns the events that a recovered socket missed while its middlewares ran, or `undefined` if some are no longer
   * available.
   */
  takeMissedSinceRestore(sid: string): unknown[][] | undefined {
    const recovered = this.#recovered.get(sid)
    if (!recovered?.pending) return []
    const { position, session } = recovered.pending
    recovered.pending = undefined
    return position < this.#log.start ? undefined : this.#packetsFor(session, this.#log.from(position))
  }

  onSocketClosed(sid: string): void {
    this.#recovered.delete(sid)
  }

  receive(message: RecoveryMessage, reply: Reply | undefined): void {
    if (message.kind === 'items') for (const item of message.items) this.#store(item)
    else if (message.kind === 'copy' && reply && this.#server.isReady) this.#sendCopy(reply)
    // The response to `sync` is ordered after everything that this server has sent. A server that is still starting has
    // no state to copy.
    else reply?.end({})
  }

  /** Fetches the events and sessions from before the start of this server. Never rejects. */
  async copyFromPeer(): Promise<void> {
    const { link, outbox } = this.#server
    const deadline = nodeClock.now() + MAX_START_MS
    const peers = link.questions.othersOf(outbox).filter(({ recovers }) => recovers)
    for (const peer of peers) {
      const items: CopiedItem[] = []
      let last: Answer | undefined
      const error = await this.#request('copy', Math.min(MAX_START_MS / 2, deadline - nodeClock.now()), {
        to: ({ id }) => id === peer.id,
        onPart: (part) => {
          for (const item of part.items as CopiedItem[]) items.push(item)
        },
        onEnd: (answer) => {
          last = answer
        },
      })
      if (error) this.#warn('copy', `recent events could not be copied from ${peer.member}`, error)
      if (last?.dropped) return this.#installCopy(items, last.dropped as [string, number][])
      if (nodeClock.now() >= deadline) return
    }
  }

  #seenAt(server: string, resumption: Resumption | undefined, offset: EventId): Cursor | undefined {
    if (!this.#log.has(offset.sender, offset.sequence)) return undefined
    const last = resumption?.offset === offsetOf(offset) ? resumption.anchor : offset
    const located = last && this.#orders.get(server)?.locate(last.sender, last.sequence)
    // Gives up if an event is missing here, because a sender that crashed may have reached only the client's previous
    // server.
    if (!located?.later.every((run) => this.#log.hasReceived(...run))) return undefined
    const { seen } = located
    for (const [sender, sequence] of resumption?.ahead ?? [])
      seen.set(sender, Math.max(sequence, seen.get(sender) ?? 0))
    return seen
  }

  #packetsFor({ nsp, rooms }: SessionContent, events: readonly LoggedEvent[]): unknown[][] {
    const joined = new Set(rooms)
    const isIn = (names: readonly string[]): boolean => names.some((name) => joined.has(name))
    return events
      .filter((event) => event.nsp === nsp && (event.rooms.length === 0 || isIn(event.rooms)) && !isIn(event.except))
      .map((event) => [...Payload.decode(nsp, event.encoding, event.parts).data, offsetOf(event)])
  }

  #nextOrderUpdate(): OrderUpdate {
    const now = nodeClock.now()
    const shared = this.#shared
    const intervalMs = Math.min(COMPLETE_ORDER_INTERVAL_MS, this.#durationMs / 2)
    const continues = shared && shared.end > this.#log.start && now - shared.completeAt < intervalMs
    this.#shared = { end: this.#log.end, completeAt: continues ? shared.completeAt : now }
    return updateOf(this.#log, continues ? shared.end : 'complete')
  }

  #share(items: readonly Item[]): void {
    for (const item of items) this.#store(item)
    const recovery: RecoveryMessage = { kind: 'items', items }
    this.#server.outbox.send([this.#server.number, { recovery }])
  }

  #store(item: Item): void {
    // JSON turns `Infinity` into `null`.
    const lifetimeMs = Math.min(item.lifetimeMs ?? this.#durationMs, this.#durationMs)
    if (item.kind === 'order') {
      const order = this.#orders.get(item.server) ?? new DeliveryOrder(this.#maxEvents)
      order.apply(item.update)
      this.#orders.set(item.server, order, 1, lifetimeMs)
      return
    }
    const { version, server, content } = item.session
    if (version <= (this.#sessions.get(item.pid)?.version ?? 0)) return
    const session: StoredSession = { version, server, ...(content && { content: copyOf(content) }) }
    if (this.#sessions.set(item.pid, session, SESSION_OVERHEAD_BYTES + sizeOf(content ?? []), lifetimeMs) > 0)
      this.#warn(
        'full',
        'sessions of disconnected clients were evicted because the memory limit was reached. Raise maxRecoveryBytes.',
      )
  }

  #sendCopy(reply: Reply): void {
    let items: CopiedItem[] = []
    let bytes = 0
    const add = (item: CopiedItem, size: number): void => {
      if (bytes + size > COPY_PART_BYTES) {
        reply.part({ items })
        items = []
        bytes = 0
      }
      items.push(item)
      bytes += size
    }
    for (const event of this.#log.from(0)) add({ kind: 'event', event }, memoryOf(event))
    for (const [pid, session, lifetimeMs] of this.#sessions.entries())
      add({ kind: 'session', pid, session, lifetimeMs }, SESSION_OVERHEAD_BYTES + sizeOf(session.content ?? []))
    for (const [server, order, lifetimeMs] of this.#orders.entries()) {
      const update = order.toUpdate()
      if (update) add({ kind: 'order', server, update, lifetimeMs }, COPY_PART_BYTES)
    }
    reply.part({ items })
    reply.end({ dropped: [...this.#log.dropped] })
  }

  /** Installs a copied log. Events that arrived while the copy was in flight are appended after the copied ones. */
  #installCopy(items: readonly CopiedItem[], dropped: readonly [string, number][]): void {
    const log = new EventLog(this.#maxEvents, this.#maxBytes)
    for (const [sender, sequence] of dropped) log.markDropped(sender, sequence)
    for (const item of items)
      if (item.kind === 'event') log.append({ ...item.event, parts: copyOf(item.event.parts) })
      else this.#store(item)
    for (const event of this.#log.from(0)) log.append(event)
    this.#log = log
  }

  #request(
    kind: 'sync' | 'copy',
    timeoutMs: number,
    rest?: Pick<Question, 'to' | 'onPart' | 'onEnd'>,
  ): Promise<Error | null> {
    const { link, outbox, number } = this.#server
    const requestId = link.questions.nextId()
    const parts = encodeValues([number, { recovery: { kind }, data: { requestId } }])
    return link.questions.ask(outbox, {
      requestId,
      timeoutMs,
      encode: () => parts,
      to: ({ recovers }) => recovers,
      ...rest,
    })
  }

  #warn(subject: string, text: string, error?: unknown): void {
    this.#warnings.warn(`recovery ${subject}`, text, { code: 'HEARSAY_SOCKET_IO_NO_RECOVERY', error })
  }
}

const offsetOf = ({ sender, sequence }: EventId): string => `${sender}.${sequence}`
