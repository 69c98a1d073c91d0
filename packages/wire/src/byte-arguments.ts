/** Checks of arguments that must be bytes. A typed array stores text as zeros, without an error. */
import { argumentChecks } from '@hearsay/runtime/internal'

const invalidArgument = (message: string): Error => Object.assign(new TypeError(message), { code: 'INVALID_ARGUMENT' })

export const { invalidCall } = argumentChecks(invalidArgument)

/** Names the kind of a value for an error message, without showing the value, which may be secret. */
export function kindOf(value: unknown): string {
  if (value === undefined || value === null) return String(value)
  if (typeof value === 'string') return 'text'
  return typeof value === 'object' ? `an object of type ${value.constructor?.name ?? 'Object'}` : `a ${typeof value}`
}

/** Whether a value has elements that can be copied. Text, an `ArrayBuffer` and a `DataView` do not. */
export const isArrayLike = (value: unknown): value is ArrayLike<unknown> =>
  typeof value === 'object' && (value as ArrayLike<unknown> | null)?.length !== undefined

/** Throws a `TypeError` with the code `INVALID_ARGUMENT` if a value is given and is not an array of bytes. */
export function assertBytes(value: unknown, name: string): void {
  if (value !== undefined && value !== null && !isArrayLike(value)) throw notBytes(value, name)
}

const notBytes = (value: unknown, name: string): Error =>
  invalidArgument(
    `${name} must be a Uint8Array, not ${kindOf(value)}. Convert text or an ArrayBuffer with Buffer.from().`,
  )

/** Applies {@link assertBytes} to the common byte fields of a message, so that the error names the field. */
export function assertByteFields(message: object): void {
  const { payload, meta, address, userState } = message as Readonly<Record<string, unknown>>
  assertBytes(payload, 'payload')
  assertBytes(meta, 'meta')
  assertBytes(address, 'address')
  assertBytes(userState, 'userState')
}
