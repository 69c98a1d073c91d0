/** The public types of topics, and the contract that publishers and subscribers share. */
import type { PlainData } from '@hearsay/encoding/plain-data'
import {
  assertOptions,
  type Checks,
  idProblem,
  isStandardSchema,
  must,
  type StandardSchema,
  shown,
} from '@hearsay/runtime/internal'
import type { Abortable, GapEvent } from '../calls/call-types.ts'
import { invalidArgument } from '../errors.ts'
import type { MessageHeaders } from '../wire/headers.ts'
import { MAX_TOPIC_NAME_BYTES } from './wire.ts'

/**
 * The name and body type of a topic. `Body` is what listeners get and `Input` what `publish` takes; they differ if a
 * schema transforms.
 */
export interface TopicDefinition<Body = unknown, Input = Body> {
  readonly kind: 'topic'
  readonly name: string
  /** The schema that bodies are checked against, on publish and on receipt. */
  readonly body: StandardSchema<Input, Body> | undefined
  /** Derives the definition for one user or room, with the same schema and the name `name/id`. */
  for(id: string | number): TopicDefinition<Body, Input>
}

/** The second argument of a topic listener. */
export interface TopicContext {
  /** The name of the member that published the message. */
  readonly from: string
  readonly topic: string
  readonly headers: MessageHeaders
}

/** Receives the messages of a topic. If it returns a promise, its next message waits until that promise settles. */
export type TopicListener<Body = unknown> = (body: Body, context: TopicContext) => unknown

export interface PublishOptions extends Abortable {
  /** Metadata for the listeners, such as a tenant id. */
  readonly headers?: MessageHeaders | undefined
}

export interface SubscribeOptions {
  /** Ends the subscription when it aborts. */
  readonly signal?: AbortSignal | undefined
  /** Called when messages of this subscription may have been lost. Reload the state that depends on them. */
  readonly onGap?: ((event: GapEvent) => unknown) | undefined
}

export interface Subscription extends Disposable {
  /** Ends the subscription at once, and discards the messages that wait for its listener. Further calls do nothing. */
  unsubscribe(): void
}

/** A handle for publishing and subscribing. It holds no state, so it is cheap to create one for each call. */
export interface Topic<Body = unknown, Input = Body> {
  readonly name: string
  /**
   * Sends bytes or plain data to every subscription of this topic, local ones included. Resolves when each subscribing
   * member has acknowledged the message or cannot be reached; await it to apply backpressure. An unreachable member
   * gets the message later, or a gap. If a full queue drops the message, the other subscribers still get it, and the
   * call rejects with MEMBER_SLOW and the members in `missed`. That causes no unhandled rejection.
   */
  readonly publish: (body: Input, options?: PublishOptions) => Promise<void>
  /**
   * Adds a listener. Every message that is published after the promise resolves is delivered, in order for each sender,
   * or `onGap` is called.
   */
  readonly subscribe: (listener: TopicListener<Body>, options?: SubscribeOptions) => Promise<Subscription>
}

const definitionChecks: Checks<{ readonly body: StandardSchema }> = {
  body: must('a Standard Schema, such as one of Zod, Valibot or ArkType', isStandardSchema),
}

/**
 * Defines a topic once, for publishers and subscribers. With a schema, bodies are also checked at run time. Names match
 * exactly: there are no wildcards.
 */
export function defineTopic<Body extends PlainData<Body> = unknown>(name: string): TopicDefinition<Body>
export function defineTopic<Input, Body>(
  name: string,
  schemas: { readonly body: StandardSchema<Input, Body> } & PlainData<Input>,
): TopicDefinition<Body, Input>
export function defineTopic(name: string, schemas?: { readonly body: StandardSchema }): TopicDefinition {
  if (schemas !== undefined) assertOptions(schemas, definitionChecks, invalidArgument)
  return definitionOf(name, schemas?.body)
}

function definitionOf(name: string, body: StandardSchema | undefined, previousId?: string | number): TopicDefinition {
  assertValidTopicName(name)
  const forId = (id: string | number, surplus?: unknown, collection?: unknown): TopicDefinition => {
    const problem = idProblem(previousId, id, surplus, collection)
    if (problem) throw invalidArgument(`definition.for() ${problem}`)
    if (typeof id === 'string' ? id === '' : !Number.isFinite(id))
      throw invalidArgument(`the id of a topic must be a non-empty string or a finite number, not ${shown(id)}`)
    return definitionOf(`${name}/${id}`, body, id)
  }
  return { kind: 'topic', name, body, for: forId }
}

export function assertValidTopicName(name: unknown): asserts name is string {
  const isValid =
    typeof name === 'string' &&
    name !== '' &&
    (3 * name.length <= MAX_TOPIC_NAME_BYTES || Buffer.byteLength(name) <= MAX_TOPIC_NAME_BYTES) &&
    !/\p{Cs}/u.test(name)
  if (!isValid)
    throw invalidArgument(
      `a topic name must be a well-formed string of 1 to ${MAX_TOPIC_NAME_BYTES} bytes in UTF-8, not ${shown(name)}`,
    )
}
