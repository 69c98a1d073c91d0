/**
 * Batches consecutive messages of one event loop turn for the same recipients. A batch is queued as a unit and shares
 * one promise, because per-message bookkeeping costs more time and memory than a small message.
 */

import { MAX_GATHERED_BYTES } from '../sessions/outbox.ts'
import type { Body } from '../wire/bodies.ts'
import { Format, type MessagesFrame, messageBytes, requestBytes, writeMessage, writeRequest } from '../wire/frames.ts'

/** A batch contains calls of only one kind, because each kind has its own result type. */
type GroupKind = 'send' | 'notify' | 'retained' | 'broadcast'

export interface Group {
  readonly kind: GroupKind
  /** The recipient's name, or an empty string for a broadcast. */
  readonly member: string
  /**
   * Whether byte messages may be batched. False while a recipient could be a Go program, which needs each message
   * separately.
   */
  readonly takesBytes: boolean
  readonly promise: Promise<unknown>
  /** Queues the messages. The frame is borrowed: valid only during the call. */
  send(frame: MessagesFrame): void
}

export class MessageBatcher {
  /** The buffer is reused for every batch, because a batch is copied when it is queued. */
  #bytes: Uint8Array | undefined
  #length = 0
  #count = 0
  #group: Group | undefined

  get isEmpty(): boolean {
    return this.#group === undefined
  }

  /**
   * Queues the open batch, and starts another with a message, or with a notification for the handler `name`. Returns
   * false if it cannot be batched.
   */
  begin(group: Group, name: string | undefined, body: Body): boolean {
    this.send()
    this.#bytes ??= Buffer.allocUnsafeSlow(MAX_GATHERED_BYTES)
    this.#length = 0
    this.#count = 0
    if (!this.#write(group, name, body)) return false
    this.#group = group
    return true
  }

  /**
   * Appends to the open batch and returns its promise, or `undefined` if the kind or member differs or the batch is
   * full.
   */
  add(kind: GroupKind, member: string, name: string | undefined, body: Body): Promise<unknown> | undefined {
    const group = this.#group
    if (group === undefined || group.kind !== kind || group.member !== member) return undefined
    return this.#write(group, name, body) ? group.promise : undefined
  }

  /** Queues the open batch. */
  send(): void {
    const group = this.#group
    this.#group = undefined
    group?.send({ kind: 'messages', count: this.#count, body: this.#bytes!.subarray(0, this.#length) })
  }

  #write({ takesBytes }: Group, name: string | undefined, { format, bytes: body }: Body): boolean {
    const sizeBytes = name === undefined ? messageBytes(body) : requestBytes(name, body)
    // Reserves space for a segment's overhead, so that a full batch is not treated as a large frame.
    if (this.#length + sizeBytes > MAX_GATHERED_BYTES - 16 || (format === Format.bytes && !takesBytes)) return false
    this.#length =
      name === undefined
        ? writeMessage(this.#bytes!, this.#length, format, body)
        : writeRequest(this.#bytes!, this.#length, { kind: 'request', id: 0, name, format, body })
    this.#count++
    return true
  }
}
