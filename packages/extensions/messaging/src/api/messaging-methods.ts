/** The messaging methods of a node and of `Messaging`, as applications see them. */

import type { Member } from '@hearsay/membership'
import type { RequestDefinition, StreamDefinition } from '@hearsay/runtime/internal'
import type { Abortable, BroadcastResult, NotifyOptions, RequestHandler, RequestOptions } from '../calls/call-types.ts'
import type { Presence } from '../presence/types.ts'
import type { StreamMethods } from '../streams/definition.ts'
import type { Topic, TopicDefinition } from '../topics/definition.ts'
import type { Rpc } from './rpc.ts'

export interface SendOptions extends Abortable {
  /** With `false`, the message is sent as one packet, which may be lost. Default true. */
  readonly reliable?: boolean | undefined
}

export interface BroadcastOptions extends Abortable {
  /** The recipients. Default `'all'`, which is the only value. */
  readonly to?: 'all' | undefined
  /** Whether the message goes to every member and is acknowledged. Default true. */
  readonly reliable?: true | undefined
}

export interface GossipOptions {
  /** Selects gossip. */
  readonly reliable: false
  /** A broadcast replaces a queued one with the same key. */
  readonly key?: string | undefined
}

/** Messages, broadcasts and requests between members. */
export interface MessagingMethods {
  /**
   * Sends bytes or plain data to one member. Resolves when the member acknowledges the message. Messages to a member
   * arrive in order, and awaiting `send` applies backpressure when the member is slow.
   *
   * With `reliable: false`, the message is sent as a single packet and may be lost. Go programs accept only bytes, and
   * receive each message on a separate stream.
   */
  send(to: string | Pick<Member, 'name'>, body: unknown, options?: SendOptions): Promise<void>
  /**
   * Best-effort gossip that **may miss members**, without an error or a `gap` event. To reach every member, omit
   * `reliable: false`.
   *
   * The bytes are sent in `retransmitMultiplier × ceil(log10(n + 1))` packets to random members, which do not forward
   * them: by default, to at most 8 in a cluster of 20. A broadcast with a `key` replaces a queued broadcast with the
   * same key.
   */
  broadcast(payload: Uint8Array, options: GossipOptions): void
  /**
   * Sends bytes or plain data once to every other live member. The result lists the members that acknowledged it. The
   * message is retained for a minute for members that are declared dead; a member that returns after it was discarded
   * receives a `gap` event.
   */
  broadcast(body: unknown, options?: BroadcastOptions): Promise<BroadcastResult>
  /**
   * Registers the handler for `request` and `notify` calls with this name, from any member including this one. Bodies
   * and answers are bytes or plain data. An answer may also contain the result of a store write, which is sent without
   * its `change`. After `notify`, the handler's result is ignored.
   *
   * Returns a function that removes the handler. Throws a `MessagingError` with HANDLER_EXISTS if the name already has
   * a handler.
   */
  handle<Asked = unknown>(name: string, handler: RequestHandler<Asked>): () => void
  /**
   * Calls a member's handler and resolves with its answer.
   *
   * Rejects with a `MessagingError`. Common codes are HANDLER_FAILED (with the handler's error as `cause`), MEMBER_GONE
   * (as soon as the member is declared dead), TIMEOUT, NO_HANDLER, and NOT_SUPPORTED (for Go programs).
   */
  request<Answer = unknown>(
    to: string | Pick<Member, 'name'>,
    name: string,
    body?: unknown,
    options?: RequestOptions,
  ): Promise<Answer>
  /**
   * Calls a member's handler without waiting for the answer. Resolves when the member acknowledges the notification.
   * Ordered with `send`.
   */
  notify(to: string | Pick<Member, 'name'>, name: string, body?: unknown, options?: NotifyOptions): Promise<void>
  /** Returns typed `handle`, `request` and `notify` methods for a request from `defineRequest`. */
  rpc<Definition extends RequestDefinition>(definition: Definition): Rpc<Definition>
  /** Returns the methods that open and accept a duplex stream from `defineStream`. */
  stream(definition: StreamDefinition): StreamMethods
  /**
   * Resolves once every live member knows this one, and this one knows every member that they know. The start does
   * this, so call it only after joining two clusters, or to find out which members respond: `missed` lists
   * those that did not. It connects to every member, and waits up to 5 s for their presence entries.
   */
  announce(options?: Abortable): Promise<BroadcastResult>
  /**
   * Returns the entries that members track under a name, such as the users in a room. An entry is removed when its
   * member dies or leaves. Calls with the same name share their entries. Throws a `MessagingError` with
   * INVALID_ARGUMENT unless the name has 1 to 255 bytes.
   */
  presence<Meta = unknown>(name: string): Presence<Meta>
  /**
   * Returns a handle to publish to a topic and subscribe to it, by name or by a definition from `defineTopic`. A
   * message travels only to members that subscribe. Throws a `MessagingError` with INVALID_ARGUMENT unless the name has
   * 1 to 255 bytes. Names match exactly: there are no wildcards.
   */
  topic<Body = unknown, Input = Body>(topic: string | TopicDefinition<Body, Input>): Topic<Body, Input>
}
