/** Reads private fields through the inspector, so that the sources need no accessors for the checks of invariants. */
import { type Runtime, Session } from 'node:inspector'

// biome-ignore lint/suspicious/noExplicitAny: private fields have no type outside their class
export type Fields = Record<string, any>

const session = new Session()
session.connect()

/** A session of the same thread responds before `post` returns. */
function post<Result>(method: string, parameters: object): Result {
  let response: Result | undefined
  session.post(method, parameters, (_error, result) => {
    response = result as Result
  })
  if (response === undefined) throw new Error(`${method} failed`)
  return response
}

/** Passes values between this module and the inspector. */
const slot: { object?: object; values: unknown[] } = { values: [] }
Object.defineProperty(globalThis, 'privateFieldsSlot', { value: slot, configurable: true })

/**
 * Returns a copy of an object's public and private fields, the latter without their `#`. Reading a field that does not
 * exist throws, so that a renamed field cannot disable its check.
 */
export function fieldsOf<Known extends object = Fields>(object: object): Known {
  const objectGroup = 'private-fields'
  slot.object = object
  const { objectId } = post<Runtime.EvaluateReturnType>('Runtime.evaluate', {
    expression: 'privateFieldsSlot.object',
    objectGroup,
  }).result
  const { privateProperties = [] } = post<{ privateProperties?: { name: string; value?: Runtime.RemoteObject }[] }>(
    'Runtime.getProperties',
    { objectId, ownProperties: true },
  )
  const stored = privateProperties.flatMap(({ name, value }) => (value ? [{ name: name.slice(1), value }] : []))
  post('Runtime.callFunctionOn', {
    objectId,
    functionDeclaration: '(...values) => { privateFieldsSlot.values = values }',
    arguments: stored.map(({ value: { objectId, value, unserializableValue } }) => ({
      objectId,
      value,
      unserializableValue,
    })),
  })
  post('Runtime.releaseObjectGroup', { objectGroup })
  const fields = { ...object, ...Object.fromEntries(stored.map(({ name }, index) => [name, slot.values[index]])) }
  return new Proxy(fields, {
    get(target, name) {
      if (name in target) return Reflect.get(target, name)
      throw new Error(`${object.constructor.name} has no field ${String(name)}`)
    },
  }) as Known
}
