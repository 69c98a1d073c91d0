/** The errors with which messages and requests fail. */
import { isRequestDefinition, NOT_NEEDED, shown } from '@hearsay/runtime/internal'
import { invalidArgument, MessagingError } from '../errors.ts'
import type { SendProblem } from '../sessions/inputs-effects.ts'
import { MAX_BODY_BYTES, MAX_REQUEST_NAME_BYTES } from '../wire/frames.ts'

/** The error that is sent to the caller in place of a handler's answer. */
export class Refusal {
  readonly code: string
  readonly cause: string
  readonly message: string

  constructor(code: string, cause: string, message: string) {
    this.code = code
    this.cause = cause
    this.message = message
  }
}

/** The error codes that another member may respond with. Later versions may add more. */
const remoteCodes = ['NO_HANDLER', 'TOO_MANY_REQUESTS', 'ABORTED', 'TOO_LARGE', 'BODY_INVALID', 'MEMBER_SLOW'] as const

/** The error response of a leaving member. */
export const leavingRefusal = new Refusal('NO_HANDLER', 'LEAVING', 'the member is leaving')

/** The error response of a member that does not own the request's ring key. */
export const notOwnerRefusal = new Refusal('NOT_OWNER', '', 'the member does not own the key')

/** The error response of a member that does not run the request's ring instance. */
export const notRunningRefusal = new Refusal('NOT_OWNER', 'INSTANCE', 'the member does not run the instance')

export function failureError(member: string, name: string, { code, cause, message }: Refusal): MessagingError {
  if (code === leavingRefusal.code && cause === leavingRefusal.cause)
    return new MessagingError(
      'UNKNOWN_MEMBER',
      `${member} is leaving, and did not handle ${shown(name)}. Retry on another member.`,
    )
  if (code === notRunningRefusal.code && cause === notRunningRefusal.cause)
    return new MessagingError(
      'NOT_OWNER',
      `${member} has not joined the ring as this instance, has left it, or does not serve the request in its state, so the handler of ${shown(name)} did not run`,
    )
  if (code === notOwnerRefusal.code)
    return new MessagingError(
      'NOT_OWNER',
      `${member} does not own the key in its own view of the ring, so the handler of ${shown(name)} did not run. Retry. If this persists, check the members' clocks and their access to the ring's store.`,
    )
  const known = remoteCodes.find((each) => each === code) ?? 'HANDLER_FAILED'
  if (known === 'NO_HANDLER')
    return new MessagingError(known, `${member} has no handler for ${shown(name)}. Register one there with handle().`)
  const text = `${shown(name)} at ${member} failed: ${message}`
  if (known !== 'HANDLER_FAILED') return new MessagingError(known, text)
  const thrown = Object.assign(new Error(message), cause === '' ? {} : { code: cause })
  // A local stack trace would be misleading, so the stack names the remote handler instead.
  thrown.stack = `${thrown}\n    at the handler of ${shown(name)} (${member})`
  return new MessagingError(known, text, { cause: thrown })
}

/**
 * Converts a send failure to an error. `isOfNode` is needed because only a node's `send` falls back to memberlist's
 * protocol.
 */
export function sendError(member: string, problem: SendProblem, detail: string): MessagingError {
  switch (problem) {
    case 'memberlist-only':
      return new MessagingError(
        'NOT_SUPPORTED',
        `${member} does not support requests or plain data: it is a Go program, or an incompatible version of hearsay. Use send() with bytes.`,
      )
    case 'unreachable':
    case 'retained':
      return new MessagingError('UNREACHABLE', `cannot connect to ${member}${detail === '' ? '' : `: ${detail}`}`)
    case 'unknown-member':
      return new MessagingError('UNKNOWN_MEMBER', `no live member is named ${member}. Use a name from members().`)
    case 'gone':
      return new MessagingError('MEMBER_GONE', `${member} died or left before it acknowledged or answered`)
    case 'connection-lost':
      return new MessagingError(
        'CONNECTION_LOST',
        `the connection to ${member} broke before it acknowledged or answered, and could not be resumed`,
      )
    case 'too-slow':
      return new MessagingError(
        'MEMBER_SLOW',
        `the send queue for ${member} is full (64 MiB): it reads more slowly than this member sends. Await each call to apply backpressure.`,
      )
    case 'stalled':
      return new MessagingError(
        'MEMBER_SLOW',
        `${member} has consumed no message for 30 s, so this one was not sent. To find the stuck reader or handler, call problems() on that member's node or Messaging.`,
      )
  }
}

/** The error for a call to a member that `members()` still lists, although it has left or is dead. */
export const departedError = (member: string, status: 'left' | 'dead'): MessagingError =>
  new MessagingError(
    'UNKNOWN_MEMBER',
    `no live member is named ${member}: it ${status === 'left' ? 'has left' : 'was declared dead'}. Choose a member whose status is 'alive'.`,
  )

/** The error for a topic message that did not fit into a queue for, or on, some members. */
export function missedError(topic: string, missed: readonly string[]): MessagingError {
  const message = `a message of the topic ${shown(topic)} was dropped for ${missed.join(', ')}, because a queue is full. The other subscribers are not affected. Await each publish, and call problems() on those members to find a stuck listener.`
  return Object.assign(new MessagingError('MEMBER_SLOW', message), { missed })
}

/** Ends every surplus request of a ring's call. That is no failure, so neither the ring nor a metric sees it. */
export const notNeeded: MessagingError = new MessagingError('ABORTED', 'the response is no longer needed')

export const abortedBy = ({ reason }: { readonly reason: unknown }): MessagingError =>
  reason === NOT_NEEDED ? notNeeded : new MessagingError('ABORTED', 'the operation was aborted', { cause: reason })

/** The error message for a body that exceeds the size limit. */
export const tooLong = ({ length }: { readonly length: number }): string =>
  `the body is too large: ${length} bytes, and the limit is ${MAX_BODY_BYTES} (20 MiB, MAX_BODY_BYTES). Split it into smaller messages.`

/**
 * Thrown by the encoder of a handler's answer. Unlike a TOO_LARGE of the handler's own calls, it reaches the caller.
 */
export class AnswerTooLarge extends Error {}

export const tooLarge = (bytes: Uint8Array): MessagingError | undefined =>
  bytes.length > MAX_BODY_BYTES ? new MessagingError('TOO_LARGE', tooLong(bytes)) : undefined

export function assertValidRequestName(name: unknown): void {
  const isValid =
    typeof name === 'string' &&
    name !== '' &&
    (3 * name.length <= MAX_REQUEST_NAME_BYTES || Buffer.byteLength(name) <= MAX_REQUEST_NAME_BYTES)
  if (isValid) return
  const hint = isRequestDefinition(name) ? '. For a definition, call the methods of node.rpc(definition).' : ''
  throw invalidArgument(
    `the name of a request must be a string of 1 to ${MAX_REQUEST_NAME_BYTES} bytes, not ${shown(name)}${hint}`,
  )
}

/**
 * Thrown when a request's ring key changes owner before the handler starts. A NOT_OWNER thrown by a handler is a
 * `MessagingError` instead.
 */
export class KeyMoved extends Error {
  readonly code = 'NOT_OWNER'
}

/**
 * The schema of a request rejected its body. This is not a `MessagingError`, so that it cannot be confused with a
 * BODY_INVALID that a handler got from a request of its own.
 */
export class InvalidBody extends Error {
  readonly code = 'BODY_INVALID'
}
