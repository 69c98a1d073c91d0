/** Validates the arguments of the exported `Messaging`, which are easily confused with those of a node's methods. */
import { hasMethods, shown } from '@hearsay/runtime/internal'
import type { Broadcast } from '../calls/options.ts'
import { invalidArgument, type MessagingError } from '../errors.ts'
import type { MessagingHost } from '../sessions/host.ts'
import { isBody } from '../wire/bodies.ts'

/** Returns the error for the first invalid argument of a message or request. */
export function invalidCall(member: unknown, body: unknown, signal: unknown): MessagingError | undefined {
  if (typeof member !== 'string')
    return invalidArgument(`the recipient must be a member's name, not ${shown(member)}. Pass member.name.`)
  return invalidBody(body) ?? (signal ? invalidSignal(signal) : undefined)
}

export function invalidBroadcast(body: unknown, broadcast: Broadcast): MessagingError | undefined {
  if (hasMethods(broadcast, 'callFor') && Array.isArray(broadcast.members)) return invalidBody(body)
  return invalidArgument('a broadcast needs { members, callFor }. To reach every member, call send() for each.')
}

export const invalidSignal = (signal: unknown): MessagingError | undefined =>
  hasMethods(signal, 'addEventListener')
    ? undefined
    : invalidArgument(`the signal must be an AbortSignal, not ${shown(signal)}. Pass the signal itself.`)

const invalidBody = (body: unknown): MessagingError | undefined =>
  isBody(body) ? undefined : invalidArgument(`the body must be encoded, not ${shown(body)}. Pass encodeBody(value).`)

export function assertHost(host: MessagingHost): void {
  if (!hasMethods(host, 'acceptConnections'))
    throw invalidArgument('the first argument must be a Memberlist. Call new Messaging(memberlist).')
}
