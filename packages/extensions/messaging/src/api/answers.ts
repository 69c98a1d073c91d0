/** Encodes what the handlers of a node return. */
import { isSizeProblem, MAX_VALUE_DEPTH, MAX_VALUE_FIELDS, MAX_VALUE_OBJECTS } from '@hearsay/encoding/internal'
import type { SizeLimit } from '@hearsay/encoding/plain-data'
import { isInstance } from '@hearsay/runtime/internal'
import { AnswerTooLarge } from '../calls/call-errors.ts'
import { MessagingError } from '../errors.ts'
import { BODY_TOO_LARGE, type Body, encodeDisposableBody, encodePooledBody } from '../wire/bodies.ts'
import { MAX_BODY_BYTES } from '../wire/frames.ts'

const answerLimit: SizeLimit = { maxBytes: MAX_BODY_BYTES, tooLarge: () => new AnswerTooLarge(BODY_TOO_LARGE) }

/** Nobody receives the result of a notification's handler, so it may be any value. */
export const discardAnswer = (): Body => encodePooledBody(undefined)

/**
 * Encodes plain data, and the results of store writes without their `change`, which is a replicated state. Otherwise
 * the caller would see a failure after the write, and might repeat it.
 */
export function encodeAnswer(answer: unknown): Body {
  try {
    return encodeDisposableBody(answer, 'answer', answerLimit)
  } catch (error) {
    if (!isInstance(error, MessagingError) || isSizeProblem(error.message)) throw withRemedy(error)
  }
  try {
    return encodeDisposableBody(withoutChanges(answer), 'answer', answerLimit)
  } catch (error) {
    throw withRemedy(error)
  }
}

function withRemedy(error: unknown): unknown {
  if (!isInstance(error, MessagingError)) return error
  const examples = 'counter.value, [...set], Object.fromEntries(map) or owner.instance.id'
  const message = `${error.message}. The handler has run: return nothing from it, or plain data such as ${examples}.`
  return new MessagingError(error.code, message, { cause: error.cause })
}

/** Copies arrays and plain objects. Parts beyond the encoder's limits stay as they are, for the encoder to refuse. */
function withoutChanges(answer: unknown): unknown {
  /** Keeps the cost linear if the answer has cycles or shared parts. */
  const copies = new Map<unknown, unknown>()
  let fieldCount = 0
  function copyOf(value: unknown, depth: number): unknown {
    if (typeof value !== 'object' || value === null || depth > MAX_VALUE_DEPTH) return value
    if (copies.has(value)) return copies.get(value)
    // The prototype may be the `Object.prototype` of another realm.
    const isPlain = Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) === null
    if (!isPlain && !Array.isArray(value)) return value
    fieldCount += (Array.isArray(value) ? value : Object.keys(value)).length
    if (fieldCount > MAX_VALUE_FIELDS || copies.size > MAX_VALUE_OBJECTS) return value
    copies.set(value, value)
    const copy = Array.isArray(value)
      ? value.map((item) => copyOf(item, depth + 1))
      : Object.fromEntries(
          Object.entries(value)
            .filter(([name]) => name !== 'change' || !isUpdateResult(value))
            .map(([name, item]) => [name, copyOf(item, depth + 1)]),
        )
    copies.set(value, copy)
    return copy
  }
  return copyOf(answer, 0)
}

/** Whether a value is an `UpdateResult` of `@hearsay/kv`, which this package does not import. */
const isUpdateResult = (value: object): boolean => 'changed' in value && 'version' in value && 'attempts' in value
