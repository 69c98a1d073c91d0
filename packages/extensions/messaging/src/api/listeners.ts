/** The listeners and message iterators of a member. */
import type { Memberlist, Message, TaggedMemberEvent } from '@hearsay/membership'
import { demandListener } from '@hearsay/membership/internal'
import type { GapEvent, NodeMessage, RejoinEvent } from '../calls/call-types.ts'
import type { Reports } from '../calls/reports.ts'
import { invalidArgument } from '../errors.ts'
import type { MessageReaders } from './message-readers.ts'
import type { NodeRole } from './messaging-options.ts'

/** The events of a node and of `Messaging`, by name. */
export interface MessagingEvents {
  /** A message that another member sent or broadcast. */
  message: NodeMessage
  /** A membership change, with the reason why the member's status changed. */
  member: TaggedMemberEvent
  /** Broadcasts from a member may have been lost. Reload any state that depends on them. */
  gap: GapEvent
  /** This member was declared dead and has rejoined the cluster. */
  rejoin: RejoinEvent
}

type Type = keyof MessagingEvents
type Listener<T extends Type> = (event: MessagingEvents[T]) => void

/** The listeners of a member. Their exceptions are logged. */
export class MessagingListeners {
  readonly #memberlist: Memberlist
  readonly #reports: Reports
  readonly #readers: MessageReaders
  readonly #node: NodeRole | undefined
  /** Maps each application listener to the wrapper that is registered with the event source. */
  readonly #added: { readonly [T in Type]: Map<Listener<T>, Listener<T>> } = {
    message: new Map(),
    member: new Map(),
    gap: new Map(),
    rejoin: new Map(),
  }
  readonly #closing = new AbortController()

  constructor(memberlist: Memberlist, reports: Reports, readers: MessageReaders, node: NodeRole | undefined) {
    this.#memberlist = memberlist
    this.#reports = reports
    this.#readers = readers
    this.#node = node
  }

  /**
   * Adds a listener for every event, or with `once` only for the next. Adding the same listener again has no effect.
   */
  add<T extends Type>(type: T, listener: Listener<T>, once = false): void {
    const added = this.#of(type)
    if (!added || added.has(listener)) return
    demandListener(listener, type, Object.keys(this.#added))
    const inner = (event: MessagingEvents[T]): unknown => {
      const given = type === 'message' ? this.#message(event as Message) : event
      if (once) this.remove(type, listener)
      return listener(given as MessagingEvents[T])
    }
    added.set(listener, inner)
    this.#sourceOf(type).on(type, inner)
  }

  remove<T extends Type>(type: T, listener: Listener<T>): void {
    const added = this.#of(type)
    const inner = added?.get(listener)
    if (!added || !inner) return
    added.delete(listener)
    this.#sourceOf(type).off(type, inner)
  }

  #sourceOf<T extends Type>(type: T): Record<'on' | 'off', (type: T, listener: Listener<T>) => unknown> {
    return (type === 'gap' || type === 'rejoin' ? this.#reports : this.#memberlist) as never
  }

  #message(message: Message | NodeMessage): NodeMessage {
    // Only a message that arrived over a connection has `data` already.
    return 'data' in message ? (message as NodeMessage) : { ...message, data: message.payload }
  }

  /** Returns an iterator over future messages, which ends when the signal aborts or the member closes. */
  messages(signal: AbortSignal | undefined): AsyncIterableIterator<NodeMessage> {
    const subscribe = (push: Listener<'message'>): (() => void) => {
      this.add('message', push)
      return () => this.remove('message', push)
    }
    return this.#readers.open({ subscribe }, [signal, this.#closing.signal])
  }

  /** Ends all streams. */
  close(): void {
    this.#closing.abort()
  }

  /**
   * Returns the listeners of an event, or `undefined` for `error`: there is no such event, but `once` from
   * `node:events` subscribes to it.
   */
  #of<T extends Type>(type: T): Map<Listener<T>, Listener<T>> | undefined {
    if ((type as string) === 'error') return undefined
    if (Object.hasOwn(this.#added, type)) return this.#added[type] as Map<Listener<T>, Listener<T>>
    const known = 'message, member, gap and rejoin'
    const hint = `For joins and departures, use on('member') and check event.type. The store's events are on ${this.#node ? 'node.kv' : 'the KvStore'}.`
    throw (this.#node?.unknownEvent ?? invalidArgument)(
      `unknown event ${JSON.stringify(type)}. The events are ${known}. ${hint}`,
    )
  }
}
