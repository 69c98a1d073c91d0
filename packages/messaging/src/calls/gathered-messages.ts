/**
 * Consecutive messages of one turn for the same recipients. They are queued together and share one promise, since every further step costs
 * more time and memory than a small message.
 */

import { MAX_GATHERED_BYTES } from '../sessions/outbox.ts'
import type { Body } from '../wire/bodies.ts'
import { Format, type MessagesFrame, messageBytes, requestBytes, writeMessage, writeRequest } from '../wire/frames.ts'

/** Only calls of one kind are gathered, since each kind has its own result. */
export type GroupKind = 'send' | 'notify' | 'retained' | 'broadcast'

export interface Group {
  readonly kind: GroupKind
  /** Empty for a broadcast. */
  readonly member: string
  /** False while a recipient may turn out to be a Go program, which needs each message of bytes by itself. */
  readonly takesBytes: boolean
  readonly promise: Promise<unknown>
  /** Queues the messages. The frame is lent for the call. */
  send(frame: MessagesFrame): void
}

export class GatheredMessages {
  /** For all groups, since what was gathered is copied when it goes on. */
  #bytes: Uint8Array | undefined
  #length = 0
  #count = 0
  #group: Group | undefined

  get isEmpty(): boolean {
    return this.#group === undefined
  }

  /** Begins a group with a message, or with a notification for the handler `name`. Returns false if it cannot be gathered. */
  begin(group: Group, name: string | undefined, body: Body): boolean {
    this.#bytes ??= Buffer.allocUnsafeSlow(MAX_GATHERED_BYTES)
    this.#length = 0
    this.#count = 0
    if (!this.#write(group, name, body)) return false
    this.#group = group
    return true
  }

  /** Adds to the group, and returns its promise. `undefined`: it is of another kind or for another member, or there is no room. */
  add(kind: GroupKind, member: string, name: string | undefined, body: Body): Promise<unknown> | undefined {
    const group = this.#group
    if (group === undefined || group.kind !== kind || group.member !== member) return undefined
    return this.#write(group, name, body) ? group.promise : undefined
  }

  /** Queues what was gathered. */
  send(): void {
    const group = this.#group
    this.#group = undefined
    group?.send({ kind: 'messages', count: this.#count, body: this.#bytes!.subarray(0, this.#length) })
  }

  #write({ takesBytes }: Group, name: string | undefined, { format, bytes: body }: Body): boolean {
    const sizeBytes = name === undefined ? messageBytes(body) : requestBytes(name, body)
    // The room that a segment needs beyond the frames keeps a full group from counting as a large frame.
    if (this.#length + sizeBytes > MAX_GATHERED_BYTES - 16 || (format === Format.bytes && !takesBytes)) return false
    this.#length =
      name === undefined
        ? writeMessage(this.#bytes!, this.#length, format, body)
        : writeRequest(this.#bytes!, this.#length, { kind: 'request', id: 0, name, format, body })
    this.#count++
    return true
  }
}
