/** Values and types may come from another copy of this package. Those of a version with another layout are refused. */
import { areIncompatible, INCOMPATIBLE_COPY } from '@hearsay/runtime/internal'
import type { AnyValueType } from './contract.ts'
import { KvError } from './errors.ts'

/** Throws COPY_INCOMPATIBLE when the declared type cannot work with a state. */
export function demandCompatibleState(declared: AnyValueType | undefined, state: unknown): void {
  if (declared !== undefined && areIncompatible(emptyOf(declared), state))
    throw new KvError('COPY_INCOMPATIBLE', `${declared.codecId}: ${INCOMPATIBLE_COPY}`)
}

/** Throws COPY_INCOMPATIBLE when the declared type cannot work with the states of another type of its codec id. */
export function demandCompatibleType(declared: AnyValueType | undefined, type: AnyValueType): void {
  if (declared !== undefined && declared.empty !== type.empty) demandCompatibleState(declared, emptyOf(type))
}

/** A type that throws is reported where the store needs its result. */
function emptyOf(type: AnyValueType): unknown {
  try {
    return type.empty()
  } catch {
    return undefined
  }
}
