/** Sends responses to other servers. */
import { codeOf, messageOf } from '@hearsay/runtime/internal'
import { isGone } from './cluster-node.ts'
import { encode } from './codec.ts'
import type { Link } from './link.ts'
import type { Outbox } from './outbox.ts'
import type { Answer, ReplyMessage } from './questions.ts'

/** The response channel to the requesting server. No method throws. */
export interface Reply {
  part(answer: Answer): void
  /** Ends the response. Without an answer, the requester treats this server as absent. */
  end(answer?: Answer): void
  fail(error: unknown): void
}

/** The server that answers. */
export interface Responder {
  readonly link: Link
  readonly outbox: Outbox
  readonly number: number
}

/** Creates a reply that is sent as notifications. */
export function replyTo(responder: Responder, member: string, requestId: string): Reply {
  const { link, number } = responder
  const send = (kind: ReplyMessage['kind'], answer: Answer | undefined): void => {
    try {
      const message: ReplyMessage = { requestId, number, kind, answer }
      notify(responder, member, link.questions.replyHandler, encodeAnswer([message]), fail)
    } catch (error) {
      fail(error)
    }
  }
  const fail = (error: unknown): void => {
    const message: ReplyMessage = { requestId, number, kind: 'error', answer: { message: messageOf(error) } }
    notify(responder, member, link.questions.replyHandler, encode([message]))
  }
  return { part: (answer) => send('part', answer), end: (answer) => send('end', answer), fail }
}

function notify(
  { link, outbox }: Responder,
  member: string,
  handler: string,
  body: Uint8Array,
  fail?: Reply['fail'],
): void {
  // Flushes first, so that events emitted before the response also arrive before it.
  outbox.flush()
  link.node.notify(member, handler, body).catch((error: unknown) => {
    if (isGone(error) || codeOf(error) === 'CLOSED') return
    outbox.warnOfPeer({ member }, 'did not receive a response', error)
    fail?.(error)
  })
}

function encodeAnswer(values: readonly unknown[]): Buffer {
  try {
    return encode(values)
  } catch (cause) {
    const text = `the response cannot be encoded as JSON: ${messageOf(cause)}. Check it and socket.data for circular references.`
    throw new TypeError(text, { cause })
  }
}
