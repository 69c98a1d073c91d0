/** The listeners and message iterators of a node. */
import type { MemberEvent, Memberlist, Message } from '@hearsay/membership'
import { demandListener, type TaggedMemberEvent } from '@hearsay/membership/internal'
import type { NodeMessage } from '../calls/call-types.ts'
import type { MessagingFacade } from './messaging-facade.ts'
import type { DeliveryEvents } from './reports.ts'

interface NodeEvents extends DeliveryEvents {
  message: NodeMessage
  member: TaggedMemberEvent
}

export interface ListenersOptions {
  withTags(event: MemberEvent): TaggedMemberEvent
  unknownEvent(message: string): Error
}

type Type = keyof NodeEvents
type Listener<T extends Type> = (event: NodeEvents[T]) => void

/** The listeners of a node. Their exceptions are logged. */
export class NodeListeners {
  readonly #memberlist: Memberlist
  readonly #messages: MessagingFacade
  readonly #options: ListenersOptions
  /** Maps each application listener to the wrapper that is registered with the event source. */
  readonly #added: { readonly [T in Type]: Map<Listener<T>, Listener<T>> } = {
    message: new Map(),
    member: new Map(),
    gap: new Map(),
    rejoin: new Map(),
  }
  readonly #closing = new AbortController()

  constructor(memberlist: Memberlist, messages: MessagingFacade, options: ListenersOptions) {
    this.#messages = messages
    this.#memberlist = memberlist
    this.#options = options
  }

  /**
   * Adds a listener for every event, or with `once` only for the next. Adding the same listener again has no effect.
   */
  add<T extends Type>(type: T, listener: Listener<T>, once = false): void {
    const added = this.#of(type)
    if (!added || added.has(listener)) return
    demandListener(listener, type, Object.keys(this.#added))
    const inner = (event: NodeEvents[T]): unknown => {
      const given =
        type === 'message'
          ? this.#message(event as Message)
          : type === 'member'
            ? this.#options.withTags(event as MemberEvent)
            : event
      if (once) this.remove(type, listener)
      return listener(given as NodeEvents[T])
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
    return (type === 'gap' || type === 'rejoin' ? this.#messages.reports : this.#memberlist) as never
  }

  #message(message: Message | NodeMessage): NodeMessage {
    // Only a message that arrived over a connection has `data` already.
    return 'data' in message ? (message as NodeMessage) : { ...message, data: message.payload }
  }

  /** Returns an iterator over future messages, which ends when the signal aborts or the node closes. */
  messages(signal: AbortSignal | undefined): AsyncIterableIterator<NodeMessage> {
    const subscribe = (push: Listener<'message'>): (() => void) => {
      this.add('message', push)
      return () => this.remove('message', push)
    }
    return this.#messages.readers.open({ subscribe }, [signal, this.#closing.signal])
  }

  /** Ends all streams. */
  close(): void {
    this.#closing.abort()
  }

  /**
   * Returns the listeners of an event, or `undefined` for `error`: a node has no such event, but `once` from
   * `node:events` subscribes to it.
   */
  #of<T extends Type>(type: T): Map<Listener<T>, Listener<T>> | undefined {
    if ((type as string) === 'error') return undefined
    if (Object.hasOwn(this.#added, type)) return this.#added[type] as Map<Listener<T>, Listener<T>>
    const known = 'message, member, gap and rejoin'
    const hint = "For joins and departures, use on('member') and check event.type. The store's events are on node.kv."
    throw this.#options.unknownEvent(`unknown event ${JSON.stringify(type)}. The events are ${known}. ${hint}`)
  }
}
