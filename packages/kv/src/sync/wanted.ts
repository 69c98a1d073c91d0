/** A value that other members are asked to confirm. */

import { encodePair } from '../replica/codec.ts'
import { rulesOf } from '../rules/resolve.ts'
import { NEVER } from '../rules/type-rules.ts'
import type { UnixMs } from '../types/system.ts'
import type { AnyValueType } from '../types/value-type.ts'

/** The value whose propagation is being awaited. */
export interface Wanted {
  readonly key: string
  readonly type: AnyValueType
  readonly state: unknown
  /** Whether `state` is the key's whole value, as opposed to one change. */
  readonly isWhole?: boolean
  readonly deleted: boolean
  /** When the key was last deleted, if ever. */
  readonly deletedAt: UnixMs | undefined
}

/**
 * Whether a value's entries can be compared separately. A custom type may have inherited `only` from a built-in one.
 */
export const isComparable = ({ type }: Wanted): boolean =>
  type.only !== undefined && (rulesOf(type).stateClass !== undefined || type.without !== undefined)

/** Encodes `state`, which is all or part of the value, as a pair. */
export const payloadOf = ({ key, type, deleted, deletedAt }: Wanted, state: unknown): Uint8Array =>
  encodePair({ key, value: type.encode(state), codecId: type.codecId, deleted, updateTimeMs: deletedAt ?? NEVER })
