/**
 * The typed methods of a defined request. They are not overloads of the node's methods, which would break existing
 * wrappers of those.
 */
import type { Member } from '@hearsay/membership'
import {
  isRequestDefinition,
  type RequestArguments,
  type RequestDefinition,
  type RequestTypes,
  type StandardSchema,
  shown,
} from '@hearsay/runtime/internal'
import type { NotifyOptions, RequestHandler, RequestOptions } from '../calls/call-types.ts'
import type { HandlerOf } from '../calls/define-request.ts'
import { invalidArgument } from '../errors.ts'

/**
 * The methods for one request from `defineRequest`. They behave like the untyped methods of the same names.
 */
export interface Rpc<Definition extends RequestDefinition> {
  /** Registers the handler, which runs only for bodies that match the schema. Returns a function that removes it. */
  handle(handler: HandlerOf<Definition>): () => void
  /**
   * Sends the request to a member and resolves with the answer. With schemas, it may also reject with BODY_INVALID or
   * ANSWER_INVALID.
   */
  request(
    to: string | Pick<Member, 'name'>,
    ...rest: RequestArguments<Definition, RequestOptions>
  ): Promise<RequestTypes<Definition>['answer']>
  /**
   * Calls the member's handler without waiting for the answer. The receiver discards an invalid body with a warning.
   */
  notify(to: string | Pick<Member, 'name'>, ...rest: RequestArguments<Definition, NotifyOptions>): Promise<void>
}

/**
 * Returns the name of a member that is given as an object or as a name. Anything else is left for the call to reject.
 */
export const nameOf = (member: string | Pick<Member, 'name'>): string =>
  typeof member === 'object' && member !== null ? (member.name ?? member) : member

/** The untyped calls of `Messaging`. */
interface Calls {
  serve(name: string, handler: RequestHandler, schema: StandardSchema | undefined): () => void
  call<Answer>(
    to: string,
    name: string,
    body: unknown,
    options?: RequestOptions,
    definition?: RequestDefinition,
  ): Promise<Answer>
  notify(to: string | Pick<Member, 'name'>, name: string, body?: unknown, options?: NotifyOptions): Promise<void>
}

export function bindRpc<Definition extends RequestDefinition>(
  messages: Calls,
  definition: Definition,
): Rpc<Definition> {
  if (!isRequestDefinition(definition))
    throw invalidArgument(`rpc() takes the result of defineRequest(), not ${shown(definition)}`)
  const { name } = definition
  return {
    handle: (handler) => messages.serve(name, handler as RequestHandler, definition.body),
    request: (to, ...[body, options]) => messages.call(nameOf(to), name, body, options, definition),
    notify: (to, ...[body, options]) => messages.notify(to, name, body, options),
  }
}
