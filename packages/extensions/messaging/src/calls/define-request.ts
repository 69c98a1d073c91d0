/** Requests that are defined once and used by both the caller and the handler. */
import type { PlainData, PlainValue } from '@hearsay/encoding/plain-data'
import {
  assertOptions,
  type Checks,
  isStandardSchema,
  messageOf,
  must,
  type RequestDefinition,
  type RequestTypes,
  type StandardSchema,
  shown,
  type Validation,
  validate,
} from '@hearsay/runtime/internal'
import { invalidArgument, MessagingError } from '../errors.ts'
import { assertValidRequestName } from './call-errors.ts'
import type { HandlerContext } from './call-types.ts'

/** The schemas of a request: Zod, Valibot, ArkType or any other Standard Schema. */
export interface RequestSchemas<Body = unknown, Answer = unknown, BodyInput = Body, AnswerInput = Answer> {
  /** Validates the body before the handler runs. Default: the body is not validated. */
  readonly body?: StandardSchema<BodyInput, Body> | undefined
  /** Validates the answer when the caller receives it. Default: the answer is not validated. */
  readonly answer?: StandardSchema<AnswerInput, Answer> | undefined
}

/** The result of a store write, which can be encoded as an answer. */
interface WriteResult {
  readonly changed: boolean
  readonly version: number
  readonly attempts: number
}

/**
 * The return type of a handler. If no answer is expected, a concise arrow function may still return any encodable
 * value.
 */
// biome-ignore lint/suspicious/noConfusingVoidType: a request without an answer is declared with void
type Returned<Answer> = [Answer] extends [void] ? Answer | PlainValue | WriteResult | readonly WriteResult[] : Answer

/** The handler of a defined request. */
export type HandlerOf<Definition extends RequestDefinition> = (
  body: RequestTypes<Definition>['body'],
  context: HandlerContext,
) => Returned<RequestTypes<Definition>['answerInput']> | PromiseLike<Returned<RequestTypes<Definition>['answerInput']>>

const schema = must('a Standard Schema, such as one of Zod, Valibot or ArkType', isStandardSchema)
const checks: Checks<RequestSchemas> = { body: schema, answer: schema }

/**
 * Defines a request for `node.rpc()` and `ring.rpc()`, which infer the body and the answer from it. Give either the
 * types, `defineRequest<Body, Answer>('name')`, or schemas. A part that has neither is `void`. What is sent must be
 * bytes or plain data.
 *
 * Each schema runs once, on the member that receives the value. An invalid body rejects the request with BODY_INVALID,
 * and the handler does not run. An invalid answer rejects it with ANSWER_INVALID.
 */
export function defineRequest<Body extends PlainData<Body> = void, Answer extends PlainData<Answer> = void>(
  name: string,
): RequestDefinition<Body, Answer>
export function defineRequest<Body = void, Answer = void, BodyInput = Body, AnswerInput = Answer>(
  name: string,
  schemas: RequestSchemas<Body, Answer, BodyInput, AnswerInput> & PlainData<BodyInput> & PlainData<AnswerInput>,
): RequestDefinition<Body, Answer, BodyInput, AnswerInput>
export function defineRequest(name: string, schemas: RequestSchemas = {}): RequestDefinition {
  assertValidRequestName(name)
  if (isStandardSchema(schemas))
    throw invalidArgument(`the schema of ${shown(name)} must say what it validates: write { body: schema }`)
  assertOptions(schemas, checks, invalidArgument)
  const { body, answer } = schemas
  return Object.freeze({
    name,
    body,
    parseAnswer: (value: unknown, member: string) => (answer ? parseAnswer(answer, value, name, member) : value),
  })
}

function parseAnswer(schema: StandardSchema, answer: unknown, name: string, member: string): unknown {
  const invalid = (problem: string, options?: ErrorOptions): never => {
    throw new MessagingError(
      'ANSWER_INVALID',
      `the answer of ${member} to ${shown(name)} is invalid: ${problem}`,
      options,
    )
  }
  const threw = (cause: unknown): never => invalid(`the schema threw: ${messageOf(cause)}`, { cause })
  const output = (result: Validation<unknown>): unknown => (result.ok ? result.value : invalid(result.problem))
  let result: Validation<unknown> | Promise<Validation<unknown>>
  try {
    result = validate(schema, answer)
  } catch (cause) {
    return threw(cause)
  }
  return result instanceof Promise ? result.then(output, threw) : output(result)
}
