/** The ring instance that a request is meant for. It travels as a header. */
import type { RingKey } from './frames.ts'
import type { MessageHeaders } from './headers.ts'

/** An instance of a hash ring. A request that names one is handled only by the member that runs it. */
export interface RingInstance {
  /** The 32-bit hash of the ring's name. */
  readonly ring: number
  readonly instance: string
  /** What the caller assumes of the instance. Only the ring reads it. */
  readonly terms?: string | undefined
}

/** The key or the instance to which a ring has addressed a request. */
export type RingTarget = RingKey | RingInstance

const HEADER = 'hearsay-instance'
const TERMS_HEADER = 'hearsay-terms'

/**
 * Adds the header `RING/CALLER/INSTANCE`. The caller's name keeps it from applying to a further request, if a handler
 * forwards the headers that it received.
 */
export const withInstance = (
  headers: MessageHeaders,
  from: string,
  { ring, instance, terms }: RingInstance,
): MessageHeaders =>
  // Other values are left for the request to reject.
  Object.prototype.toString.call(headers) === '[object Object]'
    ? { ...headers, [HEADER]: `${ring}/${from}/${instance}`, ...(terms !== undefined && { [TERMS_HEADER]: terms }) }
    : headers

/** Separates the instance from the application's headers. Returns `undefined` if the caller has named none. */
export function splitInstance(
  received: MessageHeaders,
  from: string,
): { readonly target: RingInstance; readonly headers: MessageHeaders } | undefined {
  const value = received[HEADER]
  if (value === undefined) return undefined
  const ring = Number.parseInt(value, 10)
  const prefix = `${ring}/${from}/`
  if (!value.startsWith(prefix)) return undefined
  const { [HEADER]: _, [TERMS_HEADER]: terms, ...others } = received
  return { target: { ring, instance: value.slice(prefix.length), terms }, headers: Object.setPrototypeOf(others, null) }
}
