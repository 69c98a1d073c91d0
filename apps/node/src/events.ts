/** The events of a node: callbacks, a stream of messages, and diagnostics channels. */
import { channel } from 'node:diagnostics_channel'
import type { KvChange } from '@hearsay/kv'
import type { MemberEvent, Memberlist, Message } from '@hearsay/membership'
import { demandListener } from '@hearsay/membership/internal'
import type { GapEvent, Messages, NodeMessage, RejoinEvent } from '@hearsay/messaging/internal'
import { NodeError } from './errors.ts'
import type { HearsayNode, SeedStatus } from './node.ts'

export { MAX_WAITING_MESSAGES } from '@hearsay/messaging/internal'
export type { GapEvent, NodeMessage, RejoinEvent }

/** The events of a node, by name. */
export interface NodeEvents {
  /** What another member sent or broadcast. */
  message: NodeMessage
  /** A change of a member, with evidence. */
  member: MemberEvent
  /** Broadcasts of a member may have been lost. Reload whatever depends on them. */
  gap: GapEvent
  /** This node had been declared dead, and is a member again. */
  rejoin: RejoinEvent
}

type Type = keyof NodeEvents
type Listener<T extends Type> = (event: NodeEvents[T]) => void

/** The listeners of a node. What they throw is logged. */
export class NodeListeners {
  readonly #memberlist: Memberlist
  readonly #messages: Messages
  readonly #isOfStore: (message: Message) => boolean
  /** What listens at the source of the events for each listener. */
  readonly #added: { readonly [T in Type]: Map<Listener<T>, Listener<T>> } = {
    message: new Map(),
    member: new Map(),
    gap: new Map(),
    rejoin: new Map(),
  }
  readonly #closing = new AbortController()

  /** The application does not get the messages of the store. */
  constructor(memberlist: Memberlist, messages: Messages, isOfStore: (message: Message) => boolean) {
    this.#messages = messages
    this.#memberlist = memberlist
    this.#isOfStore = isOfStore
  }

  /** Calls back for each event, or only for the next one. The same listener is added once. */
  add<T extends Type>(type: T, listener: Listener<T>, once = false): void {
    const added = this.#of(type)
    if (!added || added.has(listener)) return
    demandListener(listener, type, Object.keys(this.#added))
    const inner = (event: NodeEvents[T]): unknown => {
      const given = type === 'message' ? this.#message(event as Message) : event
      if (given === undefined) return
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

  /** The message for the application, unless it is one of the store. */
  #message(message: Message | NodeMessage): NodeMessage | undefined {
    // One with data came over a connection, where the store has frames of its own.
    if ('data' in message) return message
    return this.#isOfStore(message) ? undefined : { ...message, data: message.payload }
  }

  /** Messages from now on, until the signal aborts or the node closes. */
  messages(signal: AbortSignal | undefined): AsyncIterableIterator<NodeMessage> {
    const subscribe = (push: Listener<'message'>): (() => void) => {
      this.add('message', push)
      return () => this.remove('message', push)
    }
    const feed = { subscribe, consumerCount: () => this.#added.message.size }
    return this.#messages.readers.open(feed, [signal, this.#closing.signal])
  }

  /** Ends all streams. */
  close(): void {
    this.#closing.abort()
  }

  /** `undefined` for `error`: a node has no such event, but `once` of `node:events` listens for it as well. */
  #of<T extends Type>(type: T): Map<Listener<T>, Listener<T>> | undefined {
    if ((type as string) === 'error') return undefined
    if (Object.hasOwn(this.#added, type)) return this.#added[type] as Map<Listener<T>, Listener<T>>
    const known = 'message, member, gap and rejoin'
    throw new NodeError('EVENT_UNKNOWN', `a node has no event ${JSON.stringify(type)}; there are ${known}`)
  }
}

/** What the nodes of a process publish with `node:diagnostics_channel`, by channel. It costs nothing without subscribers. */
export interface Diagnostics {
  /** A node listens and has tried its seeds. */
  'hearsay:start': { readonly node: HearsayNode }
  /** A node was closed. */
  'hearsay:close': { readonly node: HearsayNode }
  /** A change of a member, as this node saw it. */
  'hearsay:member': { readonly node: HearsayNode; readonly event: MemberEvent }
  /** A key of the store has changed. */
  'hearsay:kv': { readonly node: HearsayNode; readonly change: KvChange }
  /** The outcome of joining a seed. */
  'hearsay:seed': { readonly node: HearsayNode; readonly status: SeedStatus }
}

/** Publishing on a channel without subscribers does nothing. */
export const diagnostics: { readonly [Name in keyof Diagnostics]: { publish(message: Diagnostics[Name]): void } } = {
  'hearsay:start': channel('hearsay:start'),
  'hearsay:close': channel('hearsay:close'),
  'hearsay:member': channel('hearsay:member'),
  'hearsay:kv': channel('hearsay:kv'),
  'hearsay:seed': channel('hearsay:seed'),
}
