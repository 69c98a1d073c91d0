/** The type of a request definition. It is here because both messaging and rings accept one. */
import type { StandardSchema } from '../validation/standard-schema.ts'

/**
 * The name and the types of a request, as `defineRequest` returns them. The `Input` types are what is sent. They differ
 * from what is received only if a schema transforms the value or fills in defaults.
 */
export interface RequestDefinition<Body = unknown, Answer = unknown, BodyInput = Body, AnswerInput = Answer> {
  readonly name: string
  /** The schema against which the receiving member validates the body. */
  readonly body: StandardSchema<BodyInput, Body> | undefined
  /** Validates an answer from `member` and returns the schema's output. Throws or rejects with ANSWER_INVALID. */
  readonly parseAnswer: (answer: unknown, member: string) => Answer | Promise<Answer>
  /** Carries the types for inference. Absent at run time. */
  readonly '~types'?: {
    readonly body: Body
    readonly answer: Answer
    readonly bodyInput: BodyInput
    readonly answerInput: AnswerInput
  }
}

/** The types of a request definition: `body`, `answer`, `bodyInput` and `answerInput`. */
export type RequestTypes<Definition extends RequestDefinition> = NonNullable<Definition['~types']>

/** The arguments that follow a definition in a call. The body is optional if it may be `undefined`. */
export type RequestArguments<
  Definition extends RequestDefinition,
  Options,
> = undefined extends RequestTypes<Definition>['bodyInput']
  ? [body?: RequestTypes<Definition>['bodyInput'], options?: Options]
  : [body: RequestTypes<Definition>['bodyInput'], options?: Options]

/** Recognizes a definition by its shape, so that one from another installed copy of hearsay works too. */
export const isRequestDefinition = (value: unknown): value is RequestDefinition =>
  typeof value === 'object' && typeof (value as Partial<RequestDefinition> | null)?.parseAnswer === 'function'
