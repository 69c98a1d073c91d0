/** Requests to the owner of a key in a hash ring, or to one of its instances. */

import { KeyMoved } from '../calls/call-errors.ts'
import type { RequestOptions } from '../calls/call-types.ts'
import type { MessagingCore } from '../calls/core.ts'
import type { Answering, RequestBody } from '../calls/handlers.ts'
import { MessagingError } from '../errors.ts'
import type { MessagingHost } from '../sessions/host.ts'
import { MAX_EXCLUDED_ZONES, type RingKey } from '../wire/frames.ts'
import type { RingTarget } from '../wire/ring-target.ts'

/** Whether this member owns a key, or runs an instance. */
export type OwnsTarget = (target: RingTarget) => boolean

/** Sends plain data to a member, which handles it only if it owns or runs `target`. */
export type RequestOwner<Target = RingTarget> = (
  member: string,
  name: string,
  body: unknown,
  options: RequestOptions,
  target: Target,
) => Promise<unknown>

/** Adds the key that the receiver checks, unless its rules do not fit into a frame. */
export function withRingKey(body: RequestBody, ringKey: RingKey | undefined): RequestBody {
  if (!ringKey || ringKey.rules.excludedZones.length > MAX_EXCLUDED_ZONES) return body
  return { format: body.format, bytes: body.bytes, headers: body.headers, ringKey }
}

/** Returns the function with which rings send their requests for a key. */
export const ownerRequests =
  (host: MessagingHost, request: RequestOwner<RingKey>): RequestOwner<RingKey> =>
  (member, name, body, options, target) => {
    // A request for a key fails fast for a suspect. A connection to a crashed host stays open, and a request sent on it
    // could not be retried on the next owner.
    if (host.member?.(member)?.status !== 'suspect') return request(member, name, body, options, target)
    const message = `${member} is suspected of having failed, so the request was not sent`
    return Promise.reject(new MessagingError('UNREACHABLE', message))
  }

/** The key was checked on arrival, but may have moved while the request waited for its turn or its schema. */
export function assertStillOwner(messaging: MessagingCore, { ringTarget }: Answering): void {
  if (ringTarget && !messaging.ownsKey(ringTarget)) throw new KeyMoved('the key has moved to another member')
}
