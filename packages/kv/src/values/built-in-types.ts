import type { AnyValueType } from '../contract/value-type.ts'
import { counter } from './counter.ts'
import { lastWriterMap } from './last-writer-map.ts'
import { orSet } from './or-set.ts'
import { register } from './register.ts'

export const builtInTypes: readonly AnyValueType[] = [register, lastWriterMap, orSet, counter]

/** Whether a type is built in, or is a copy of a built-in type under another codec id. */
export function hasBuiltInStates(type: AnyValueType): boolean {
  for (const { encode, decode, merge, replace, dropTombstones } of builtInTypes)
    if (merge === type.merge)
      return (
        encode === type.encode &&
        decode === type.decode &&
        replace === type.replace &&
        dropTombstones === type.dropTombstones
      )
  return false
}

/** Encodes a state for a caller that copies the result immediately, so that a built-in type may use a shared buffer. */
export const encodeBorrowed = (type: AnyValueType, state: unknown): Uint8Array =>
  type.encodePooled && hasBuiltInStates(type) ? type.encodePooled(state) : type.encode(state)
