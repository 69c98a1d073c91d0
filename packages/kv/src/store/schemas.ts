/** Applies the schema of a key. */
import { messageOf, type StandardSchema, validate } from '@hearsay/runtime/internal'
import { KvError } from '../contract/errors.ts'

/** Returns the schema's output. Throws VALUE_INVALID, with a message that begins with `subject`. */
export function parse(schema: StandardSchema, value: unknown, subject: string): unknown {
  let result: ReturnType<typeof validate>
  try {
    result = validate(schema, value)
  } catch (cause) {
    throw new KvError('VALUE_INVALID', `${subject} made the schema throw: ${messageOf(cause)}`, { cause })
  }
  if (result instanceof Promise) {
    result.catch(() => {})
    throw new KvError(
      'OPTION_INVALID',
      `${subject} cannot be validated, because the schema is asynchronous or threw. Reads are synchronous: use a synchronous schema.`,
    )
  }
  if (!result.ok) throw new KvError('VALUE_INVALID', `${subject} does not match the schema: ${result.problem}`)
  return result.value
}
