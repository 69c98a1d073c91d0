/** Sends responses to other servers, in the current protocol or the legacy one. */
import type { RequestContext } from '@hearsay/node'
import { whenAborted } from '@hearsay/runtime'
import { codeOf, messageOf } from '@hearsay/runtime/internal'
import { MessageType } from 'socket.io-adapter'
import { isGone } from './cluster-node.ts'
import { encode } from './codec.ts'
import type { Link } from './link.ts'
import type { Outbox } from './outbox.ts'
import type { Answer, ReplyMessage } from './questions.ts'

/** The response channel to the requesting server. No method throws. */
export interface Reply {
  /**
   * Whether the requester runs the first release, which accepts only JSON, and partial responses only for client
   * acknowledgements.
   */
  readonly isLegacy: boolean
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
  return { isLegacy: false, part: (answer) => send('part', answer), end: (answer) => send('end', answer), fail }
}

/** A request in the legacy format of the first release. */
export interface LegacyQuestion {
  readonly askerNumber: number
  readonly nsp: string
  readonly type: MessageType
  readonly requestId: string
}

const LEGACY_ANSWER_TYPES: Partial<Record<MessageType, MessageType>> = {
  [MessageType.BROADCAST]: MessageType.BROADCAST_CLIENT_COUNT,
  [MessageType.FETCH_SOCKETS]: MessageType.FETCH_SOCKETS_RESPONSE,
  [MessageType.SERVER_SIDE_EMIT]: MessageType.SERVER_SIDE_EMIT_RESPONSE,
}

/**
 * Creates a reply for the legacy protocol, in which the requester awaits the result of a node request. The handler
 * returns `result`.
 */
export function legacyReplyTo(
  responder: Responder,
  { from, signal }: RequestContext,
  { askerNumber, nsp, type, requestId }: LegacyQuestion,
): { readonly reply: Reply; readonly result: Promise<Uint8Array> } {
  const { link, outbox, number } = responder
  const response = (type: MessageType | undefined, answer: Answer) => ({
    uid: outbox.id,
    nsp,
    type,
    data: { ...answer, requestId },
  })
  let end!: Reply['end']
  let fail!: Reply['fail']
  const ended = new Promise<Answer | undefined>((resolve, reject) => {
    end = resolve
    fail = reject
  })
  const stopListening = whenAborted(signal, () => end())
  const result = ended.finally(stopListening).then((answer) => {
    outbox.flush()
    return encodeAnswer(answer ? [response(LEGACY_ANSWER_TYPES[type], answer)] : [])
  })
  const part = (answer: Answer): void => {
    try {
      const body = encodeAnswer([number, response(MessageType.BROADCAST_ACK, answer)])
      notify(responder, from, link.directory.handlerOf(askerNumber), body)
    } catch (error) {
      fail(error)
    }
  }
  return { reply: { isLegacy: true, part, end, fail }, result }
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
