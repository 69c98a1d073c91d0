/** Passes the messages that arrive over connections to a memberlist's listeners. */

import type { Memberlist } from '@hearsay/membership'
import { detached } from '@hearsay/runtime/internal'
import type { NodeMessage } from '../calls/call-types.ts'
import type { MessagingCore } from '../calls/core.ts'
import type { RequestHandler } from '../calls/handlers.ts'
import { decodeBodyAt } from '../wire/bodies.ts'
import type { ReceivedMessages } from '../wire/received-messages.ts'

/** Bytes queued for listeners, above which acknowledgements are delayed. */
const MAX_UNDELIVERED_BYTES = 256 * 1024

/** Defines an enumerable getter in three quarters of the time that `Object.defineProperty` takes. */
const defineGetter: (name: string, get: () => unknown) => void = Reflect.get(Object.prototype, '__defineGetter__')

export class ReceivedMessage implements NodeMessage {
  readonly data: unknown
  readonly from: string
  readonly member: string
  readonly channel = 'stream'
  /**
   * The payload in its own buffer. It is created lazily, because that allocation costs more than the rest of the
   * message.
   */
  declare readonly payload: Uint8Array
  readonly #bytes: Uint8Array
  readonly #start: number
  readonly #end: number
  #payload: Uint8Array | undefined

  /** Decodes the message. Throws for a malformed body. */
  constructor({ format, member, from }: ReceivedMessages, bytes: Uint8Array, start: number, end: number) {
    this.data = decodeBodyAt(format, bytes, start, end)
    this.from = from
    this.member = member
    this.#bytes = bytes
    this.#start = start
    this.#end = end
    // An own property, so that a copy such as `{ ...message }` includes it.
    defineGetter.call(this, 'payload', ReceivedMessage.#getPayload)
  }

  /** Returns the encoded size of a message in bytes. */
  static sizeOf(message: NodeMessage): number {
    return #end in message ? message.#end - message.#start : message.payload.length
  }

  static readonly #getPayload = function (this: ReceivedMessage): Uint8Array {
    this.#payload ??= new Uint8Array(this.#bytes.subarray(this.#start, this.#end))
    return this.#payload
  }
}

const readMessage = (messages: ReceivedMessages, bytes: Uint8Array, start: number, end: number): NodeMessage =>
  new ReceivedMessage(messages, bytes, start, end)

export function deliverToListeners(memberlist: Memberlist, messaging: MessagingCore, messages: ReceivedMessages): void {
  memberlist.deliver(messages.count, messages.sizeBytes, () => {
    try {
      return messages.read(readMessage)
    } catch {
      messaging.refuse('message-unreadable')
      return undefined
    }
  })
}

export const isBehind = (memberlist: Memberlist): boolean => memberlist.pendingMessageBytes > MAX_UNDELIVERED_BYTES

/** Wraps a handler, so that it runs after the earlier messages that are still queued for the listeners. */
export const afterMessages =
  (memberlist: Memberlist, run: RequestHandler): RequestHandler =>
  (body, context) =>
    memberlist.hasPendingEvents
      ? new Promise((resolve) => memberlist.inTurn(() => resolve(detached(async () => run(body, context)))))
      : run(body, context)
