/** The ring instance that a request is meant for. It travels as a header. */
import type { RingKey } from './frames.ts'
import { type MessageHeaders, noHeaders } from './headers.ts'
import { type RequestHeaders, requestHeaders } from './request-headers.ts'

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

/** Maximum number of ring instances for which a member keeps the encoded headers of its requests. */
export const MAX_ADDRESSED_INSTANCES = 1024
/** The combinations of a ring and terms that are kept for one instance id. */
const TARGETS_PER_INSTANCE = 4

/** Encodes the headers of one member's requests to instances. That costs more than a request, so it keeps them. */
export class InstanceHeaders {
  readonly #from: string
  /** By instance id, the latest first. */
  readonly #known = new Map<string, readonly { readonly target: RingInstance; readonly headers: RequestHeaders }[]>()

  constructor(from: string) {
    this.#from = from
  }

  /** Returns the application's headers and those that name the instance. Throws for invalid headers. */
  of(target: RingInstance, own: MessageHeaders | undefined): RequestHeaders {
    if (own !== undefined) return this.#encode(target, own)
    const known = this.#known.get(target.instance) ?? []
    for (const each of known)
      if (each.target.ring === target.ring && each.target.terms === target.terms) return each.headers
    const { values, bytes } = this.#encode(target, noHeaders)
    // A view would keep a whole pooled buffer in memory.
    const headers = { values, bytes: new Uint8Array(bytes) }
    if (this.#known.size >= MAX_ADDRESSED_INSTANCES && known.length === 0) this.#known.clear()
    this.#known.set(target.instance, [{ target, headers }, ...known.slice(0, TARGETS_PER_INSTANCE - 1)])
    return headers
  }

  /**
   * Adds the header `RING/CALLER/INSTANCE`. The caller's name keeps it from applying to a further request, if a handler
   * forwards the headers that it received.
   */
  #encode({ ring, instance, terms }: RingInstance, own: MessageHeaders): RequestHeaders {
    const added = {
      [HEADER]: `${ring}/${this.#from}/${instance}`,
      ...(terms !== undefined && { [TERMS_HEADER]: terms }),
    }
    // Other values are left for the encoder to reject.
    return requestHeaders(Object.prototype.toString.call(own) === '[object Object]' ? { ...own, ...added } : own)!
  }
}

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
  let others: Record<string, string> | undefined
  for (const name in received)
    if (name !== HEADER && name !== TERMS_HEADER) {
      others ??= Object.create(null) as Record<string, string>
      others[name] = received[name]!
    }
  const target = { ring, instance: value.slice(prefix.length), terms: received[TERMS_HEADER] }
  return { target, headers: others ?? noHeaders }
}
