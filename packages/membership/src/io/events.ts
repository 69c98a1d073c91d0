/**
 * Delivers events to the application's delegates, listeners and event streams, and catches the errors that they throw.
 */

import { EventStream, ThrottledLogger } from '@hearsay/runtime'
import { clustersMerged, ListenerList, MAX_WAITING_EVENTS, shown, stackOf } from '@hearsay/runtime/internal'
import { MemberlistError } from '../errors.ts'
import type { TaggedMemberEvent } from '../options/member-tags.ts'
import type { MemberlistSettings } from '../options/options.ts'
import type { MessageSource } from '../types/hooks.ts'
import type { IncarnationClaim, OtherCluster } from '../types/inputs-effects.ts'
import { hostOf, type Member } from '../types/members.ts'
import { nameInUse } from '../types/problems.ts'
import { MAX_NAME_BYTES } from '../types/tuning.ts'
import { callGuarded, Delegates } from './delegates.ts'
import type { Counters } from './metrics.ts'
import { Notifications } from './notifications.ts'
import { RepeatedFailures } from './repeated-failures.ts'

/** A received user message. The payload is a copy that the listener may keep. */
export interface Message extends MessageSource {
  readonly payload: Uint8Array
  /** The bytes or plain data that were sent, if the message arrived through `@hearsay/messaging`. */
  readonly data?: unknown
}

/** The listener argument for each event type. */
export interface Events {
  readonly message: Message
  readonly member: TaggedMemberEvent
}

/** The delegates, listeners and event streams of one member. */
export class EventListeners {
  /** Counts and logs an error thrown by an application listener or delegate. */
  readonly failed = (error: unknown): void => {
    this.#counters.delegateErrors++
    this.#settings.logger?.error('an application listener or delegate threw an error', {
      error: stackOf(error),
      code: 'HEARSAY_LISTENER_FAILED',
    })
  }
  readonly delegates = new Delegates(this.failed)
  readonly notifications: Notifications
  readonly #settings: Pick<MemberlistSettings, 'logger' | 'system'>
  readonly #counters: Counters
  readonly #recordCount: () => number
  readonly #warnings: ThrottledLogger
  /** Throttled separately from `#warnings`, so that many senders cannot crowd out other warnings. */
  readonly #incarnationWarnings: ThrottledLogger
  // Invariant: empty once `#hasEnded`.
  readonly #streams = new Set<EventStream<TaggedMemberEvent>>()
  readonly #listeners = { message: new ListenerList<Message>(), member: new ListenerList<TaggedMemberEvent>() }
  /** Names of members declared dead. An entry is removed when the member rejoins or is reaped. */
  readonly #dead = new Set<string>()
  readonly #failures = new RepeatedFailures()
  #hasEnded = false

  /** `recordCount` returns the number of members, including dead ones. */
  constructor(settings: Pick<MemberlistSettings, 'logger' | 'system'>, counters: Counters, recordCount: () => number) {
    this.#settings = settings
    this.#counters = counters
    this.#recordCount = recordCount
    this.notifications = new Notifications(settings.system, () => void counters.noticesHurried++)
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

  /** Returns an iterator over future membership events. It ends when `signal` aborts or the member closes. */
  stream(signal?: AbortSignal): AsyncIterableIterator<TaggedMemberEvent> {
    const stream: EventStream<TaggedMemberEvent> = new EventStream({
      signal,
      // A single push/pull can produce one event per member before any reader runs.
      capacity: () => Math.max(MAX_WAITING_EVENTS, this.#recordCount()),
      onEnd: () => this.#streams.delete(stream),
      onLost: () => void this.#counters.eventsLost++,
    })
    if (this.#hasEnded) stream.end()
    else if (!signal?.aborted) this.#streams.add(stream)
    return stream.reader()
  }

  /** Delivers all queued notifications and ends every event stream. */
  end(): void {
    this.#hasEnded = true
    this.notifications.flush()
    for (const stream of [...this.#streams]) stream.end()
  }

  event(event: TaggedMemberEvent): void {
    this.#counters.events.add(event.type)
    this.#log(event)
    for (const stream of this.#streams) stream.push(event)
    this.#emit(this.#listeners.member, event)
    const { member, claimedBy } = event
    if (claimedBy !== undefined && this.delegates.has('conflict'))
      this.notifications.push(() => this.delegates.conflict(member, claimedBy))
  }

  /**
   * Warns of a name conflict. It has no other symptom: both members look healthy, and each sees a cluster without the
   * other.
   */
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

  /** Reports the sender of a message that was ignored because its incarnation is too high for any member to refute. */
  incarnationTooHigh({ type, node, incarnation }: IncarnationClaim, peer: string): void {
    // Group by host, because each stream comes from a new ephemeral port.
    const host = hostOf(peer)
    this.#counters.dropsByPeer.add(host, 'incarnation-ceiling')
    this.#incarnationWarnings.warn(
      host,
      'ignored a message about a member with an incarnation near the maximum: check the program at `peer`, and keep strangers out with encryption keys',
      { peer, type, name: node.slice(0, MAX_NAME_BYTES), incarnation, code: 'HEARSAY_INCARNATION_TOO_HIGH' },
    )
  }

  /**
   * Logs a cluster merge and how to prevent it. Members that start together often form groups first, so that case is
   * not a warning.
   */
  clustersMerged({ memberCount, members, isStarting }: OtherCluster): void {
    const message =
      `this cluster has merged with another cluster of ${memberCount} members; if that is unintended, stop the members of one cluster and ` +
      'restart them with a different label (label, -memberlist.cluster-label)'
    const fields = { members: members.join(', ') }
    if (isStarting) this.#settings.logger?.info(message, fields)
    else this.#warnings.warn('merged', message, { ...fields, ...clustersMerged })
  }

  /**
   * Delivers a user message. `payload` is borrowed: delegates must copy it to keep it, and listeners receive a copy.
   */
  message(payload: Uint8Array, source: MessageSource): void {
    if (this.delegates.deliverToOwner(payload, source)) return
    this.delegates.message(payload, source)
    if (this.#listeners.message.all.length > 0)
      this.#emit(this.#listeners.message, { ...source, payload: payload.slice() }, payload.length)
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
    this.notifications.push(deliver, sizeBytes, count)
  }

  /** Queues the `onPing` hooks. `payload` is borrowed, so it is copied. */
  pinged(member: Member, rttMs: number, payload: Uint8Array): void {
    if (!this.delegates.has('onPing')) return
    const own = payload.slice()
    this.notifications.push(() => this.delegates.pinged(member, rttMs, own))
  }

  #listOf<Type extends keyof Events>(type: Type): ListenerList<Events[Type]> {
    const { message, member } = this.#listeners
    return (type === 'message' ? message : member) as unknown as ListenerList<Events[Type]>
  }

  #emit<T>(list: ListenerList<T>, event: T, sizeBytes = 0): void {
    const listeners = list.all
    if (listeners.length === 0) return
    this.notifications.push(() => this.#callAll(list, listeners, event), sizeBytes)
  }

  /** Calls the listeners, skipping any that were removed after the event was queued. */
  #callAll<T>(list: ListenerList<T>, listeners: readonly ((event: T) => void)[], event: T): void {
    for (const listener of listeners)
      if (list.all === listeners || list.all.includes(listener)) callGuarded(listener, event, this.failed)
  }

  /** Counts and logs an internal error. */
  fault(error: unknown, input: string): void {
    this.#counters.faults++
    this.#settings.logger?.error('internal error in membership: please report it', {
      input,
      error: stackOf(error),
      code: 'HEARSAY_MEMBERSHIP_FAULT',
    })
  }

  /** Logs members that are declared dead, that flap, or that rejoin after being declared dead. */
  #log({ type, member: { name, address }, evidence: { accuser, receivedFrom } }: TaggedMemberEvent): void {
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

/** Validates the arguments of `on` for JavaScript callers. Throws `INVALID_ARGUMENT`. */
export function demandListener(listener: unknown, event: unknown, events: readonly string[]): void {
  if (!events.includes(event as string))
    throw new MemberlistError(
      'INVALID_ARGUMENT',
      `unknown event ${shown(event)}; valid events are ${events.join(', ').replace(/, (?=\w+$)/, ' and ')}`,
    )
  if (typeof listener !== 'function')
    throw new MemberlistError('INVALID_ARGUMENT', `a listener must be a function, not ${shown(listener)}`)
}
