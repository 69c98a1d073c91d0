/** Tells an application what happens: delegates, listeners and event streams. What any of them throws goes no further. */

import { EventStream, Fifo, ListenerList, MAX_WAITING_EVENTS, shown, ThrottledLogger } from '@hearsay/runtime'
import { clustersMerged, stackOf } from '@hearsay/runtime/internal'
import { callGuarded, Delegates, type MessageSource } from './delegates.ts'
import { MemberlistError } from './errors.ts'
import type { System } from './io/driver.ts'
import type { Counters } from './metrics.ts'
import type { MemberlistSettings } from './options.ts'
import { nameInUse } from './own-problems.ts'
import type { OtherCluster } from './protocol/cluster-merges.ts'
import type { IncarnationClaim } from './protocol/inputs-effects.ts'
import { hostOf, type Member, type MemberEvent } from './protocol/members.ts'
import { MAX_NAME_BYTES, MAX_WAITING_NOTICE_BYTES, MAX_WAITING_NOTICES } from './protocol/tuning.ts'
import { RepeatedFailures } from './repeated-failures.ts'

/** A received user message. The payload is a copy that the listener may keep. */
export interface Message extends MessageSource {
  readonly payload: Uint8Array
}

/** What listeners get, by type of event. */
export interface Events {
  readonly message: Message
  readonly member: MemberEvent
}

/** The delegates, listeners and event streams of one member. */
export class EventListeners {
  readonly #onError = (error: unknown): void => this.failed(error)
  readonly delegates = new Delegates(this.#onError)
  readonly #settings: Pick<MemberlistSettings, 'logger' | 'system'>
  readonly #counters: Counters
  readonly #recordCount: () => number
  readonly #notifications: Notifications
  readonly #warnings: ThrottledLogger
  /** Separate, so that many senders cannot crowd out other warnings. */
  readonly #incarnationWarnings: ThrottledLogger
  readonly #streams = new Set<EventStream<MemberEvent>>()
  readonly #listeners = { message: new ListenerList<Message>(), member: new ListenerList<MemberEvent>() }
  /** Members that were declared dead, until they are back or forgotten. */
  readonly #dead = new Set<string>()
  readonly #failures = new RepeatedFailures()
  #hasEnded = false

  /** `recordCount`: how many members there are, dead ones included. */
  constructor(settings: Pick<MemberlistSettings, 'logger' | 'system'>, counters: Counters, recordCount: () => number) {
    this.#settings = settings
    this.#counters = counters
    this.#recordCount = recordCount
    this.#notifications = new Notifications(settings.system, () => void counters.noticesHurried++)
    this.#warnings = new ThrottledLogger(settings.system, settings.logger)
    this.#incarnationWarnings = new ThrottledLogger(settings.system, settings.logger)
  }

  add<Type extends keyof Events>(type: Type, listener: (event: Events[Type]) => void): void {
    demandListener(listener, type, ['message', 'member'])
    this.#listOf(type).add(listener)
  }

  remove<Type extends keyof Events>(type: Type, listener: (event: Events[Type]) => void): void {
    this.#listOf(type).remove(listener)
  }

  /** Membership events from now on, until `signal` aborts or the member closes. */
  stream(signal?: AbortSignal): AsyncIterableIterator<MemberEvent> {
    const stream: EventStream<MemberEvent> = new EventStream({
      signal,
      // One exchange of states can bring as many events as there are members, before any reader runs.
      capacity: () => Math.max(MAX_WAITING_EVENTS, this.#recordCount()),
      onEnd: () => this.#streams.delete(stream),
      onLost: () => void this.#counters.eventsLost++,
    })
    if (this.#hasEnded) stream.end()
    else if (!signal?.aborted) this.#streams.add(stream)
    return stream.reader()
  }

  /** Begins to call listeners. The caller of `start` is told first that the member has started. */
  open(): void {
    this.#notifications.open()
  }

  /** Delivers what waits, and ends every event stream. */
  end(): void {
    this.#hasEnded = true
    this.#notifications.flush()
    for (const stream of [...this.#streams]) stream.end()
  }

  get hasPending(): boolean {
    return !this.#notifications.isEmpty
  }

  get pendingBytes(): number {
    return this.#notifications.sizeBytes
  }

  /** Calls back when everything that waits now has been delivered. */
  afterNotifications(callback: () => void): void {
    if (this.#notifications.isEmpty) callback()
    else this.#notifications.push(callback)
  }

  event(event: MemberEvent): void {
    this.#counters.events.add(event.type)
    this.#log(event)
    for (const stream of this.#streams) stream.push(event)
    this.#tell(this.#listeners.member, event)
    const { member, claimedBy } = event
    if (claimedBy !== undefined && this.delegates.has('conflict'))
      this.#notifications.push(() => this.delegates.conflict(member, claimedBy))
  }

  /** Both members look healthy, and each sees a cluster without the other: nothing else would tell. */
  nameInUse({ name, address, claimedBy }: Pick<Member, 'name' | 'address'> & { readonly claimedBy: string }): void {
    this.#warnings.warn(
      name,
      'two live members have the same name, and peers accept only one of them: give each a unique name',
      {
        name,
        address,
        claimedBy,
        ...nameInUse,
      },
    )
  }

  /** Reports the sender of a message that was ignored because no member could outbid its incarnation. */
  incarnationTooHigh({ type, node, incarnation }: IncarnationClaim, peer: string): void {
    // Streams come from a new port each time.
    const host = hostOf(peer)
    this.#counters.dropsByPeer.add(host, 'incarnation-ceiling')
    this.#incarnationWarnings.warn(
      host,
      'ignored a message about a member with an incarnation near the maximum: check the program at `peer`, and keep strangers out with encryption keys',
      { peer, type, name: node.slice(0, MAX_NAME_BYTES), incarnation, code: 'HEARSAY_INCARNATION_TOO_HIGH' },
    )
  }

  /** Says how to keep clusters apart. Members that start at the same time often meet in groups, which is nothing to warn of. */
  clustersMerged({ memberCount, members, isStarting }: OtherCluster): void {
    const message =
      `this cluster has merged with another cluster of ${memberCount} members; if that is unintended, stop the members of one cluster and ` +
      'restart them with a different label (label, -memberlist.cluster-label)'
    const fields = { members: members.join(', ') }
    if (isStarting) this.#settings.logger?.info(message, fields)
    else this.#warnings.warn('merged', message, { ...fields, ...clustersMerged })
  }

  /** `payload` is lent: delegates copy what they keep, listeners get a copy. */
  message(payload: Uint8Array, source: MessageSource): void {
    this.delegates.message(payload, source)
    if (this.#listeners.message.all.length > 0)
      this.#tell(this.#listeners.message, { ...source, payload: payload.slice() }, payload.length)
  }

  /** See {@link Memberlist.deliver}. */
  deliver(count: number, sizeBytes: number, next: () => Message | undefined): void {
    const list = this.#listeners.message
    const listeners = list.all
    if (listeners.length === 0) return
    const deliver = (): void => {
      const message = next()
      if (message) this.#callAll(list, listeners, message)
    }
    this.#notifications.push(deliver, sizeBytes, count)
  }

  /** `payload` is lent. */
  pinged(member: Member, rttMs: number, payload: Uint8Array): void {
    if (!this.delegates.has('onPing')) return
    const own = payload.slice()
    this.#notifications.push(() => this.delegates.pinged(member, rttMs, own))
  }

  #listOf<Type extends keyof Events>(type: Type): ListenerList<Events[Type]> {
    const { message, member } = this.#listeners
    return (type === 'message' ? message : member) as unknown as ListenerList<Events[Type]>
  }

  #tell<T>(list: ListenerList<T>, event: T, sizeBytes = 0): void {
    const listeners = list.all
    if (listeners.length === 0) return
    this.#notifications.push(() => this.#callAll(list, listeners, event), sizeBytes)
  }

  /** A listener that was removed in the meantime is not called any more. */
  #callAll<T>(list: ListenerList<T>, listeners: readonly ((event: T) => void)[], event: T): void {
    for (const listener of listeners)
      if (list.all === listeners || list.all.includes(listener)) callGuarded(listener, event, this.#onError)
  }

  /** A bug of ours: it is counted and logged. */
  fault(error: unknown, input: string): void {
    this.#counters.faults++
    this.#settings.logger?.error('internal error in membership: please report it', {
      input,
      error: stackOf(error),
      code: 'HEARSAY_MEMBERSHIP_FAULT',
    })
  }

  /** A hook of the application threw. */
  failed(error: unknown): void {
    this.#counters.delegateErrors++
    this.#settings.logger?.error('an application listener or delegate threw an error', {
      error: stackOf(error),
      code: 'HEARSAY_LISTENER_FAILED',
    })
  }

  /** Logs who was declared dead, and who of them is back. */
  #log({ type, member: { name, address }, evidence: { accuser, receivedFrom } }: MemberEvent): void {
    const { logger, system } = this.#settings
    if (type === 'fail') {
      this.#dead.add(name)
      logger?.info('a member is dead', { name, address, accuser, ...(receivedFrom && { receivedFrom }) })
      if (this.#failures.add(name, system.now()))
        logger?.warn(
          'a member is flapping between dead and alive: it keeps crashing, or its advertised address is unreachable',
          { name, address, code: 'HEARSAY_MEMBER_FLAPPING' },
        )
    } else if (type === 'reap') this.#dead.delete(name)
    else if (type === 'join' && this.#dead.delete(name)) logger?.info('a member is back', { name, address })
  }
}

/** Checks the arguments of `on`, for callers without types. Throws `INVALID_ARGUMENT`. */
export function demandListener(listener: unknown, event: unknown, events: readonly string[]): void {
  if (!events.includes(event as string))
    throw new MemberlistError(
      'INVALID_ARGUMENT',
      `unknown event ${shown(event)}; valid events are ${events.join(', ').replace(/, (?=\w+$)/, ' and ')}`,
    )
  if (typeof listener !== 'function')
    throw new MemberlistError('INVALID_ARGUMENT', `a listener must be a function, not ${shown(listener)}`)
}

/** Notifications delivered before yielding to the event loop. */
const NOTIFICATIONS_PER_TURN = 1024
/** A message of a batch counts as this many, so that a flood delays the answer to a probe by a fraction of a millisecond. */
const MESSAGE_WEIGHT = 8

interface Notification {
  readonly deliver: () => void
  readonly sizeBytes: number
  /** How often it is still to be delivered. */
  count: number
}

/**
 * Notifications on their way to listeners and hooks: one queue for all of them, delivered in order after the change that they
 * are about. Nothing in it is lost: at its bounds the oldest is delivered early, and that is counted.
 */
export class Notifications {
  readonly #system: Pick<System, 'afterIo'>
  readonly #onHurried: () => void
  readonly #waiting = new Fifo<Notification>()
  #waitingBytes = 0
  #open = false
  #scheduled = false
  #delivering = false

  constructor(system: Pick<System, 'afterIo'>, onHurried: () => void) {
    this.#system = system
    this.#onHurried = onHurried
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  get sizeBytes(): number {
    return this.#waitingBytes
  }

  /** Queues one, or several in a row that are delivered by the same function. `sizeBytes` is what they hold. `deliver` must not throw. */
  push(deliver: () => void, sizeBytes = 0, count = 1): void {
    this.#waiting.push({ deliver, sizeBytes, count })
    this.#waitingBytes += sizeBytes
    while (this.#waiting.length > MAX_WAITING_NOTICES || this.#waitingBytes > MAX_WAITING_NOTICE_BYTES) {
      this.#onHurried()
      this.#deliverOne()
    }
    if (this.#open) this.#schedule()
  }

  /** Begins to deliver, after one more look at the sockets. */
  open(): void {
    this.#system.afterIo(() => {
      this.#open = true
      this.#deliverSome()
    })
  }

  /** Delivers everything now. */
  flush(): void {
    while (this.#deliverOne());
  }

  #schedule(): void {
    if (this.#scheduled || this.#delivering || this.#waiting.length === 0) return
    this.#scheduled = true
    // Before the promises that are settled now: listeners hear of the members of a join before its caller does.
    queueMicrotask(() => this.#deliverSome())
  }

  #deliverSome(): void {
    this.#scheduled = false
    if (this.#delivering) return
    this.#delivering = true
    for (let spent = 0; spent < NOTIFICATIONS_PER_TURN; ) {
      spent += (this.#waiting.first?.count ?? 1) > 1 ? MESSAGE_WEIGHT : 1
      if (!this.#deliverOne()) break
    }
    this.#delivering = false
    if (this.#waiting.length === 0) return
    this.#scheduled = true
    this.#system.afterIo(() => this.#deliverSome())
  }

  #deliverOne(): boolean {
    const next = this.#waiting.first
    if (!next) return false
    // Removed before the last delivery, which may lead to further ones.
    if (--next.count === 0) {
      this.#waiting.shift()
      this.#waitingBytes -= next.sizeBytes
    }
    next.deliver()
    return true
  }
}
