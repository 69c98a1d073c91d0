/** The messaging methods of a node, as applications see them. */

import type { Member } from '@hearsay/membership'
import type { RequestArguments, RequestDefinition, RequestTypes } from '@hearsay/runtime/internal'
import type { HandlerOf } from './define-request.ts'
import type { Abortable, BroadcastResult, NotifyOptions, RequestHandler, RequestOptions } from './member-calls.ts'
import type { Presence } from './presence/types.ts'
import type { Topic, TopicDefinition } from './topics/definition.ts'

/** Messages, broadcasts and requests between members. */
export interface MemberMessaging {
  /**
   * Sends bytes or plain data to one member, by name. Messages to a member arrive in order, and `send` waits while it is slow. Resolves when the
   * member has the message; with `reliable: false` it is one packet, which may get lost. Go programs and older releases get bytes only, each
   * on a stream of its own.
   */
  send(
    to: string | Pick<Member, 'name'>,
    body: unknown,
    options?: Abortable & { readonly reliable?: boolean | undefined },
  ): Promise<void>
  /**
   * Gossips bytes to a few members, `retransmitMultiplier × digits of n`, which do not pass them on. `key`: a newer broadcast of the same key
   * replaces an older one that was not sent yet. With `to: 'all'`, each live member gets the message once, and the result says who has it.
   * It is retained for a minute for members that are declared dead; a member that returns without it gets a `gap` event.
   */
  broadcast(payload: Uint8Array, options?: { readonly key?: string | undefined }): void
  broadcast(body: unknown, options: Abortable & { readonly to: 'all' }): Promise<BroadcastResult>
  /** Registers the handler of a request from `defineRequest`. It runs only for bodies that match the schema. Returns a function that removes it. */
  handle<Definition extends RequestDefinition>(definition: Definition, handler: HandlerOf<Definition>): () => void
  /**
   * Answers requests of a name that other members, or this one, send with `request` and `notify`. Bodies and answers are bytes or plain data.
   * Returns a function that ends it. Throws a `MessagingError` with HANDLER_EXISTS when there is one already.
   */
  handle<Asked = unknown>(name: string, handler: RequestHandler<Asked>): () => void
  /** Sends a request from `defineRequest` and resolves with the answer. With schemas, it may also reject with BODY_INVALID or ANSWER_INVALID. */
  request<Definition extends RequestDefinition>(
    to: string | Pick<Member, 'name'>,
    definition: Definition,
    ...rest: RequestArguments<Definition, RequestOptions>
  ): Promise<RequestTypes<Definition>['answer']>
  /**
   * Asks the handler of a member, and resolves with its answer. Rejects with a `MessagingError`: HANDLER_FAILED has the error of the handler as
   * `cause`; MEMBER_GONE as soon as the member is known to be dead; TIMEOUT; NO_HANDLER; NOT_SUPPORTED for Go programs and older releases; …
   */
  request<Answer = unknown>(
    to: string | Pick<Member, 'name'>,
    name: string,
    body?: unknown,
    options?: RequestOptions,
  ): Promise<Answer>
  /** Calls the handler of a request from `defineRequest` without waiting for the answer. The receiver discards an invalid body with a warning. */
  notify<Definition extends RequestDefinition>(
    to: string | Pick<Member, 'name'>,
    definition: Definition,
    ...rest: RequestArguments<Definition, NotifyOptions>
  ): Promise<void>
  /** Calls the handler of a member without waiting for its answer. Resolves when the member has the message. In order with `send`. */
  notify(to: string | Pick<Member, 'name'>, name: string, body?: unknown, options?: NotifyOptions): Promise<void>
  /**
   * Resolves when every live member knows this node, so that no broadcast sent afterwards skips it, and this node knows every member that they
   * know. Await it before serving what depends on broadcasts. `missed` lists the members that did not answer.
   */
  announce(options?: Abortable): Promise<BroadcastResult>
  /**
   * The entries that members track under a name, such as the users in a room. Each entry is removed when its member dies or leaves. All
   * calls with one name share their entries. Throws a `MessagingError` with INVALID_ARGUMENT unless the name has 1 to 255 bytes.
   */
  presence<Meta = unknown>(name: string): Presence<Meta>
  /**
   * Returns a handle to publish to a topic and subscribe to it, by name or by a definition from `defineTopic`. A message travels only to
   * members that subscribe. Throws a `MessagingError` with INVALID_ARGUMENT unless the name has 1 to 255 bytes.
   */
  topic<Body = unknown, Input = Body>(topic: string | TopicDefinition<Body, Input>): Topic<Body, Input>
}
