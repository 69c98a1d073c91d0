/** Why one end of a stream was destroyed, as the other end learns it: a code, a line feed, and a message. */
import { messageOf, printable, shown, textProperty } from '@hearsay/runtime/internal'
import { MessagingError } from '../errors.ts'

/** The longest reason that is sent with a stream's close, in characters. */
const MAX_CLOSE_REASON_CHARS = 1024

export const closeReason = (error: Error): string =>
  `${textProperty(error, 'code') ?? ''}\n${messageOf(error)}`.slice(0, MAX_CLOSE_REASON_CHARS)

/** `reason` is empty if the peer has destroyed its end without an error. */
export function closeError(member: string, name: string, reason: string): MessagingError {
  const text = `${member} has closed the stream ${shown(name)} before it was complete`
  if (reason === '') return new MessagingError('STREAM_CLOSED', text)
  const [code, ...lines] = reason.slice(0, MAX_CLOSE_REASON_CHARS).split('\n')
  const cause = Object.assign(new Error(lines.join('\n')), code ? { code } : {})
  return new MessagingError('STREAM_CLOSED', `${text}: ${printable(cause.message)}`, { cause })
}
