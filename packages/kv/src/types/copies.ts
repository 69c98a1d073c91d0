/**
 * Checks values and types that may come from another copy of this package, and rejects those with an incompatible
 * layout.
 */
import { areIncompatible, INCOMPATIBLE_COPY } from '@hearsay/runtime/internal'
import { KvError } from './errors.ts'
import type { AnyValueType } from './value-type.ts'

/** Throws COPY_INCOMPATIBLE if `state` is incompatible with the declared type. */
export function assertCompatibleState(declared: AnyValueType | undefined, state: unknown): void {
  if (declared !== undefined && areIncompatible(emptyOf(declared), state))
    throw new KvError('COPY_INCOMPATIBLE', `${declared.codecId}: ${INCOMPATIBLE_COPY}`)
}

/** Throws COPY_INCOMPATIBLE if the states of `type` are incompatible with the type declared for the same codec id. */
export function assertCompatibleType(declared: AnyValueType | undefined, type: AnyValueType): void {
  if (declared !== undefined && declared.empty !== type.empty) assertCompatibleState(declared, emptyOf(type))
}

/**
 * Returns the type's empty state, or `undefined` if the type throws. The error is reported later, when the store needs
 * the state.
 */
function emptyOf(type: AnyValueType): unknown {
  try {
    return type.empty()
  } catch {
    return undefined
  }
}
