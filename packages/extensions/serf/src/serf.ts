/** A member of a Serf cluster: sends and receives intents, user events and queries through memberlist. */

import { isAnyArrayBuffer, isUint8Array } from 'node:util/types'
import { equalBytes } from '@hearsay/encoding/internal'
import { argumentChecks, guarded, OrderedMap, shown, warnOfCallback } from '@hearsay/runtime/internal'
import { SerfError } from './errors.ts'
import {
  MAX_INTENTS,
  MAX_RECEIVED_PAYLOAD_BYTES,
  MAX_RELAYS,
  MAX_REMEMBERED_PER_TIME,
  MAX_REMEMBERED_TIMES,
  MAX_SENT_EVENT_BYTES,
  MAX_SENT_RESPONSE_BYTES,
} from './limits.ts'
import {
  decodeMessage,
  encodeMessage,
  encodeRelay,
  QUERY_FLAGS,
  type Query,
  type SerfMessage,
  type SharedState,
  type UserEvent,
} from './messages.ts'
import { encodeKeyAnswer, type KeyAnswer, type KeyRequest, matchesQuery, readKeyRequest } from './queries.ts'
import type { Tags } from './tags.ts'

const { invalidCall, assertKnownOptions } = argumentChecks((message) => new SerfError('EVENT_INVALID', message))

/**
 * Throws for a payload that would be sent as other bytes: `Uint8Array` turns text into none, and a number into zeros.
 */
function assertBytes(call: string, payload: unknown): void {
  if (!(payload === null || isUint8Array(payload) || Array.isArray(payload) || isAnyArrayBuffer(payload)))
    throw invalidCall(call, `takes bytes, not ${shown(payload)}: pass Buffer.from(text)`)
}

/** The prefix of queries that agents send to each other, which the application does not get. */
const INTERNAL_QUERY = '_serf_'

/** A query received from another member. */
export interface ReceivedQuery {
  readonly name: string
  readonly payload: Uint8Array
  readonly from: string
  /** Sends the response. Throws `RESPONSE_TOO_LARGE` if it exceeds the size limit. */
  respond(payload: Uint8Array): void
}

export interface SerfOptions {
  /** The member's name in the cluster. */
  readonly name: string
  /** Returns the current tags, against which query filters are matched. Default: none. */
  readonly tags?: (() => Tags) | undefined
  /** Sends a packet to the named member. */
  readonly send: (to: string, payload: Uint8Array) => void
  /** Returns the largest payload that `send` accepts. Default {@link MAX_SENT_RESPONSE_BYTES}, as for Serf agents. */
  readonly maxSentBytes?: (() => number) | undefined
  /**
   * Picks `count` random live members other than `source` to relay a copy of a response to it, or none if there are
   * fewer than `count`. Default: responses are not relayed.
   */
  readonly relays?: ((count: number, source: string) => readonly string[]) | undefined
  /** Called once for each user event sent after the first join. */
  readonly onEvent?: ((event: UserEvent) => void) | undefined
  /** Called for each query that matches this member. */
  readonly onQuery?: ((query: ReceivedQuery) => void) | undefined
  /**
   * Handles an operator's request to list or change the cluster's encryption keys. Default: such requests are not
   * answered.
   */
  readonly onKeys?: ((request: KeyRequest) => KeyAnswer) | undefined
}

/** The argument of `new Serf`, whose `tags` may be an object, as in `createNode`. */
export interface SerfInit extends Omit<SerfOptions, 'tags'> {
  /** The tags against which query filters are matched, or a function that returns the current ones. Default: none. */
  readonly tags?: Tags | (() => Tags) | undefined
}

const isSameEvent = (a: UserEvent, b: UserEvent): boolean => a.name === b.name && equalBytes(a.payload, b.payload)

/** Serf's protocol logic. It does no I/O: messages are received and sent through {@link Serf.delegate}. */
export class Serf {
  readonly #options: SerfInit
  readonly #clock = new LamportClock()
  readonly #eventClock = new LamportClock()
  readonly #queryClock = new LamportClock()
  readonly #intents = new Intents()
  readonly #events = new Recent<UserEvent>(isSameEvent)
  readonly #queries = new Recent<number>((a, b) => a === b)
  readonly #drops = new Map<string, number>()
  #host: SerfHost | undefined
  #hasJoined = false
  #isLeaving = false
  #keyCount = 0

  constructor(options: SerfInit) {
    this.#options = options
  }

  /** Returns the delegate to pass to `memberlist.use()`. */
  delegate(): SerfDelegate {
    return {
      attach: (host) => {
        this.#host = host
      },
      onMessage: (payload) => this.#receive(payload),
      localState: () => encodeMessage({ type: 'state', ...this.#state() }),
      mergeRemoteState: (state, join, { member }) => this.#merge(state, join && member !== undefined),
    }
  }

  /**
   * Sends a user event to all other members. With `coalesce`, receivers may report only the latest of several events
   * with this name. Throws `EVENT_INVALID` if the name is empty or the event exceeds 512 bytes.
   */
  event(
    name: string,
    payload: Uint8Array = new Uint8Array(0),
    options: { readonly coalesce?: boolean | undefined } = {},
  ): void {
    assertKnownOptions('serf.event()', options, ['coalesce'])
    assertBytes('serf.event()', payload)
    const { coalesce = true } = options
    const event = {
      type: 'event',
      name,
      payload: new Uint8Array(payload),
      time: this.#eventClock.now,
      coalesce,
    } as const
    const message = encodeMessage(event)
    if (name === '') throw new SerfError('EVENT_INVALID', 'an event needs a name')
    if (message.length > MAX_SENT_EVENT_BYTES)
      throw new SerfError(
        'EVENT_INVALID',
        `the event is too large: ${message.length} bytes, and the limit is ${MAX_SENT_EVENT_BYTES}`,
      )
    this.#eventClock.tick()
    this.#events.addIfNew({ name, payload: event.payload }, event.time, this.#eventClock.now)
    this.#broadcast(event, message)
  }

  /**
   * Broadcasts a leave intent, so that agents show this member as left instead of failed. Resolves when the intent has
   * been gossiped, or when there are no other members. Call `memberlist.leave()` afterwards.
   */
  leave(): Promise<void> {
    this.#isLeaving = true
    const { name: node } = this.#options
    const time = this.#clock.tick()
    this.#intents.addIfNew(node, time, true)
    if (!this.#host?.memberNames().length) return Promise.resolve()
    const intent = { type: 'leave', time, node, prune: false } as const
    return new Promise((resolve) => this.#broadcast(intent, encodeMessage(intent), resolve))
  }

  /** Messages that could not be decoded, by reason. */
  get drops(): ReadonlyMap<string, number> {
    return this.#drops
  }

  #receive(payload: Uint8Array): void {
    const message = this.#read(payload)
    if (message && this.#handle(message)) this.#broadcast(message, payload.slice())
  }

  #read(bytes: Uint8Array): SerfMessage | undefined {
    const decoded = decodeMessage(bytes)
    if (decoded.ok) return decoded.message
    const { reason } = decoded.drop
    this.#drops.set(reason, (this.#drops.get(reason) ?? 0) + 1)
    return undefined
  }

  /** Processes a message, and returns whether it must be rebroadcast. */
  #handle(message: SerfMessage): boolean {
    switch (message.type) {
      case 'join':
      case 'leave':
        return this.#receiveIntent(message.node, message.time, message.type === 'leave')
      case 'event':
        return this.#receiveEvent(message, message.time)
      case 'query':
        return this.#receiveQuery(message)
      case 'relay':
        this.#options.send(message.to, message.message.slice())
        return false
      default:
        return false
    }
  }

  #receiveIntent(node: string, time: number, isLeaving: boolean): boolean {
    this.#clock.witness(time)
    if (node !== this.#options.name || !isLeaving || this.#isLeaving)
      return this.#intents.addIfNew(node, time, isLeaving)
    // Refutes a leave intent about this running member. It dates from before a restart, or an operator made a mistake.
    if (time > this.#intents.timeOf(node)) this.#announce()
    return false
  }

  #receiveEvent({ name, payload }: UserEvent, time: number): boolean {
    this.#eventClock.witness(time)
    if (payload.length > MAX_RECEIVED_PAYLOAD_BYTES) return false
    const event: UserEvent = { name, payload: payload.slice() }
    if (!this.#events.addIfNew(event, time, this.#eventClock.now)) return false
    guarded(
      () => this.#options.onEvent?.({ name, payload: payload.slice() }),
      (error) => warnOfCallback('onEvent', error),
    )
    return true
  }

  #receiveQuery(query: Query): boolean {
    const { time, id, source, name, payload, flags } = query
    this.#queryClock.witness(time)
    if (payload.length > MAX_RECEIVED_PAYLOAD_BYTES || !this.#queries.addIfNew(id, time, this.#queryClock.now))
      return false
    const { tags } = this.#options
    if (matchesQuery(query, { name: this.#options.name, tags: (typeof tags === 'function' ? tags() : tags) ?? {} })) {
      if (flags & QUERY_FLAGS.ack) this.#respond(query, QUERY_FLAGS.ack, new Uint8Array(0))
      if (name.startsWith(INTERNAL_QUERY)) this.#answerAgent(query)
      else
        guarded(
          () =>
            this.#options.onQuery?.({
              name,
              payload: payload.slice(),
              from: source,
              respond: (answer) => {
                assertBytes('query.respond()', answer)
                this.#respond(query, 0, answer, this.#options.maxSentBytes?.() ?? MAX_SENT_RESPONSE_BYTES)
              },
            }),
          (error) => warnOfCallback('onQuery', error),
        )
    }
    return (flags & QUERY_FLAGS.isPrivate) === 0
  }

  #answerAgent(query: Query): void {
    const request = readKeyRequest(query.name.slice(INTERNAL_QUERY.length), query.payload)
    if (request && this.#options.onKeys) this.#respond(query, 0, encodeKeyAnswer(this.#options.onKeys(request)))
  }

  #respond(query: Query, flags: number, payload: Uint8Array, maxBytes = Number.POSITIVE_INFINITY): void {
    const { time, id, source, relayFactor } = query
    const { name: from, send, relays } = this.#options
    const answer = encodeMessage({ type: 'response', time, id, from, flags, payload })
    if (answer.length > maxBytes)
      throw new SerfError(
        'RESPONSE_TOO_LARGE',
        `the response is too large: ${answer.length} bytes, and the limit is ${maxBytes}`,
      )
    send(source, answer)
    if (relayFactor === 0 || !relays) return
    const copy = encodeRelay(query, answer)
    for (const relay of relays(Math.min(relayFactor, MAX_RELAYS), source)) send(relay, copy)
  }

  #state(): SharedState {
    const present = [...(this.#host?.memberNames() ?? []), this.#options.name]
    // A leaving member is still in the member list, but must be reported as left. Otherwise agents would treat its time
    // as that of a join, ignore the leave intent, and show the member as failed.
    const left = this.#intents.leaving()
    const statusTimes = new Map(present.map((name) => [name, this.#intents.timeOf(name)]))
    // The receiver adds one to get the time of the leave.
    for (const name of left) statusTimes.set(name, Math.max(0, this.#intents.timeOf(name) - 1))
    return {
      time: this.#clock.now,
      statusTimes,
      left,
      eventTime: this.#eventClock.now,
      events: this.#events.entries(),
      queryTime: this.#queryClock.now,
    }
  }

  #merge(bytes: Uint8Array, isOurJoin: boolean): void {
    const state = this.#read(bytes)
    if (state?.type !== 'state') return
    // The state holds each clock's next time, so the last time used is one less.
    this.#clock.witness(state.time - 1)
    this.#eventClock.witness(state.eventTime - 1)
    this.#queryClock.witness(state.queryTime - 1)
    const left = new Set(state.left)
    for (const name of left) this.#receiveIntent(name, (state.statusTimes.get(name) ?? 0) + 1, true)
    for (const [name, time] of state.statusTimes) if (!left.has(name)) this.#receiveIntent(name, time, false)
    const isFirstJoin = isOurJoin && !this.#hasJoined
    if (isFirstJoin) this.#events.startAt(state.eventTime)
    for (const { time, events } of state.events) for (const event of events) this.#receiveEvent(event, time)
    if (!isFirstJoin) return
    this.#hasJoined = true
    this.#announce()
  }

  /** Sends a join intent that is newer than all others about this member. */
  #announce(): void {
    const { name: node } = this.#options
    const time = this.#clock.tick()
    this.#intents.addIfNew(node, time, false)
    const intent = { type: 'join', time, node } as const
    this.#broadcast(intent, encodeMessage(intent))
  }

  /** Queues a message for gossip. `payload` is its encoded form. */
  #broadcast(message: SerfMessage, payload: Uint8Array, onFinished?: () => void): void {
    if (!this.#host) throw new SerfError('NO_HOST', 'call memberlist.use(serf.delegate()) first')
    // A newer intent about a member replaces an older one in the queue.
    const isIntent = message.type === 'join' || message.type === 'leave'
    const key = isIntent ? `serf/intent/${message.node}` : `serf/${this.#keyCount++}`
    this.#host.broadcast({ key, names: [], version: 0, class: 'user', payload, ...(onFinished ? { onFinished } : {}) })
  }
}

/** The subset of `Memberlist` that Serf uses. */
export interface SerfHost {
  broadcast(item: SerfBroadcast): void
  /** Returns the names of the other alive or suspect members. */
  memberNames(): readonly string[]
}

/** A message to gossip to all members. */
export interface SerfBroadcast {
  /** A newer message replaces a queued one with the same key. */
  readonly key: string
  readonly names: readonly string[]
  readonly version: number
  readonly class: 'user'
  readonly payload: Uint8Array
  /** Called when the message has been fully transmitted or was replaced. */
  readonly onFinished?: () => void
}

export interface SerfDelegate {
  attach(host: SerfHost): void
  /** Receives a user message. `payload` is valid only during the call. */
  onMessage(payload: Uint8Array): void
  localState(): Uint8Array
  /**
   * Merges a peer's state. `state` is valid only during the call. `source.member` is set if this member initiated the
   * push/pull.
   */
  mergeRemoteState(state: Uint8Array, join: boolean, source: { readonly member?: string | undefined }): void
}

interface Intent {
  readonly time: number
  readonly isLeaving: boolean
}

/** The last intent about each member. */
class Intents {
  readonly #last = new OrderedMap<string, Intent>()

  /** Remembers an intent if it is newer than the last one. Returns whether it is. */
  addIfNew(node: string, time: number, isLeaving: boolean): boolean {
    if (time <= this.timeOf(node)) return false
    this.#last.set(node, { time, isLeaving })
    if (this.#last.size > MAX_INTENTS) this.#last.delete(this.#last.oldest![0])
    return true
  }

  /** The time of the last intent, or 0. */
  timeOf(node: string): number {
    return this.#last.get(node)?.time ?? 0
  }

  /** Members whose last intent was to leave. */
  leaving(): readonly string[] {
    return [...this.#last].flatMap(([node, { isLeaving }]) => (isLeaving ? [node] : []))
  }
}

/** Events or queries of the last few hundred logical times, so that duplicates are ignored. */
class Recent<T> {
  readonly #byTime = new Map<number, T[]>()
  readonly #isSame: (a: T, b: T) => boolean
  #since = 0

  constructor(isSame: (a: T, b: T) => boolean) {
    this.#isSame = isSame
  }

  /** Sets the minimum Lamport time. Items with an earlier time are ignored. */
  startAt(time: number): void {
    this.#since = Math.max(this.#since, time)
  }

  /** Records an item, and returns whether it is new. `now` is the Lamport clock after witnessing `time`. */
  addIfNew(item: T, time: number, now: number): boolean {
    if (time < this.#since || time + MAX_REMEMBERED_TIMES < now) return false
    const known = this.#byTime.get(time) ?? []
    if (known.length >= MAX_REMEMBERED_PER_TIME || known.some((each) => this.#isSame(each, item))) return false
    known.push(item)
    this.#byTime.set(time, known)
    if (this.#byTime.size > MAX_REMEMBERED_TIMES) this.#forget(now)
    return true
  }

  /** Returns the recorded items, oldest first. */
  entries(): readonly { readonly time: number; readonly events: readonly T[] }[] {
    return [...this.#byTime].sort(([a], [b]) => a - b).map(([time, events]) => ({ time, events }))
  }

  #forget(now: number): void {
    for (const time of this.#byTime.keys()) if (time + MAX_REMEMBERED_TIMES < now) this.#byTime.delete(time)
  }
}

/** A logical clock: a message gets a higher time than all messages that its sender has seen before. */
class LamportClock {
  /** The time of the next message that this member sends. */
  now = 1

  tick(): number {
    return this.now++
  }

  /** Advances the clock past a time received from another member. */
  witness(time: number): void {
    if (time >= this.now) this.now = time + 1
  }
}
