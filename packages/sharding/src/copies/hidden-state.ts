/** Detects objects that can change without a change of their enumerable properties. */
import { isProxy } from 'node:util/types'

/** Matches private fields, native code, and `this` as a value, as in the WeakMap of a transpiled private field. */
const HIDING_CODE = /#[\p{L}_$]|\[native code\]|(?<!return |Object\.assign\(|__publicField\()\bthis\b(?![.[])/u

const hidingPrototypes = new WeakMap<object, boolean>()

export const hasHiddenProperties = (object: object): boolean =>
  !Array.isArray(object) && !ArrayBuffer.isView(object) && Reflect.ownKeys(object).length > Object.keys(object).length

export const mayHideState = (object: object): boolean =>
  isProxy(object) || 'toJSON' in object || hasHiddenProperties(object) || isHiding(Object.getPrototypeOf(object))

function isHiding(prototype: object | null): boolean {
  if (prototype === null || prototype === Object.prototype) return false
  let result = hidingPrototypes.get(prototype)
  if (result !== undefined) return result
  const hides = ({ value, get, set }: PropertyDescriptor): boolean =>
    [value, get, set].some((part) => typeof part === 'function' && HIDING_CODE.test(String(part)))
  result =
    Object.values(Object.getOwnPropertyDescriptors(prototype)).some(hides) || isHiding(Object.getPrototypeOf(prototype))
  hidingPrototypes.set(prototype, result)
  return result
}
