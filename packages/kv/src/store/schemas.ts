/** Applies the schema of a key. */
import { inspect } from 'node:util'
import { messageOf, type StandardSchema, shown, validate } from '@hearsay/runtime/internal'
import { KvError } from '../types/errors.ts'
import { decodeValue, encodeWritten } from '../values/msgpack.ts'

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

/**
 * Copies the plain data in a schema's output, which may be frozen or contain the schema's own default objects.
 * Instances of other classes are kept.
 */
export function mutableCopyOf(output: unknown): unknown {
  if (typeof output !== 'object' || output === null) return output
  const prototype: unknown = Object.getPrototypeOf(output)
  if (prototype === Array.prototype) return (output as unknown[]).map(mutableCopyOf)
  if (prototype === Date.prototype) return new Date(output as Date)
  if (prototype === Uint8Array.prototype) return (output as Uint8Array).slice()
  if (prototype !== Object.prototype) return output
  const copy: Record<string, unknown> = { ...output }
  for (const name of Object.keys(copy)) copy[name] = mutableCopyOf(copy[name])
  return copy
}

/** Yields the path of each primitive, date and byte array in a value, and its contents with its field's name. */
function* leavesOf(value: unknown, path = '', field = ''): Generator<[path: string, leaf: string]> {
  if (typeof value !== 'object' || value === null || value instanceof Date || value instanceof Uint8Array)
    return yield [path, `${field} ${inspect(value, { maxArrayLength: null, maxStringLength: null })}`]
  for (const [name, part] of Object.entries(value))
    yield* leavesOf(part, path + JSON.stringify(name), Array.isArray(value) ? field : name)
}

const asStored = (value: unknown): unknown => decodeValue(encodeWritten(value))

/**
 * Throws VALUE_INVALID if `result` has a part of the schema's `output` that the schema would change again. An update
 * stores its result as the schema's input, so it would corrupt a part that it has only copied.
 */
export function assertNotTransformedAgain(schema: StandardSchema, output: unknown, result: unknown, key: string): void {
  let again: Map<string, string>
  try {
    again = new Map(leavesOf(parse(schema, asStored(output), key)))
  } catch {
    // The output is no valid input, so a copied part fails the validation of the new value.
    return
  }
  const unstable = new Set([...leavesOf(output)].flatMap(([path, leaf]) => (again.get(path) === leaf ? [] : leaf)))
  if (unstable.size === 0 || ![...leavesOf(asStored(result))].some(([, leaf]) => unstable.has(leaf))) return
  throw new KvError(
    'VALUE_INVALID',
    `${shown(key)}: nothing was written, because the schema would transform a copied part of the value a second time. Return that part as the schema's input, or move the transform out of the schema.`,
  )
}
