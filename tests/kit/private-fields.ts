/** Reads private fields through the inspector, so that classes need no accessors for the sake of their invariants. */
import { type Runtime, Session } from 'node:inspector'

// biome-ignore lint/suspicious/noExplicitAny: private fields have no type outside their class
export type Fields = Record<string, any>

const session = new Session()
session.connect()
const objectGroup = 'private-fields'
/** Passes objects between this module and the inspector. */
const slot: { value?: unknown } = {}
Object.defineProperty(globalThis, 'privateFieldsSlot', { value: slot, configurable: true })

/** A session on the same thread responds synchronously. */
function post<Result>(method: string, parameters: object): Result {
  let outcome: [Error | null, unknown] | undefined
  session.post(method, parameters, (error, result) => {
    outcome = [error, result]
  })
  if (outcome![0]) throw outcome![0]
  return outcome![1] as Result
}

/** Returns the own fields of an object, public and private. The names have no `#`. */
export function fieldsOf(object: object): Fields {
  slot.value = object
  const expression = 'privateFieldsSlot.value'
  const { objectId } = post<Runtime.EvaluateReturnType>('Runtime.evaluate', { expression, objectGroup }).result
  const { privateProperties = [] } = post<{ privateProperties?: { name: string; value?: Runtime.RemoteObject }[] }>(
    'Runtime.getProperties',
    { objectId, ownProperties: true },
  )
  const fields = privateProperties.filter(({ value }) => value !== undefined && value.type !== 'function')
  post('Runtime.callFunctionOn', {
    objectId,
    functionDeclaration: 'function (...values) { privateFieldsSlot.value = values }',
    arguments: fields.map(({ value }) => value),
  })
  post('Runtime.releaseObjectGroup', { objectGroup })
  const values = slot.value as unknown[]
  const functions = privateProperties.filter(({ value }) => value?.type === 'function')
  return {
    ...object,
    // Only their presence matters, as for the function that cancels a timer.
    ...Object.fromEntries(functions.map(({ name }) => [name.slice(1), true])),
    ...Object.fromEntries(fields.map(({ name }, index) => [name.slice(1), values[index]])),
  }
}
