/** A history of recently sent and received messages, for debugging a cluster. */

import { invariant, sumOf } from '@hearsay/runtime/internal'
import { decodePair, type KvPair } from '../replica/codec.ts'
import type { Entry } from '../replica/entry.ts'
import type { KvEffect, PairChannel } from '../replica/inputs-effects.ts'
import type { KvBroadcast } from '../types/delegate.ts'
import type { UnixMs } from '../types/system.ts'

/** A key-value pair that was sent or received. */
export interface KvMessage {
  /** A sequence number, shared by sent and received messages. */
  readonly id: number
  readonly at: UnixMs
  readonly sizeBytes: number
  readonly pair: KvPair
  /**
   * For a received message, the version after the merge, or 0 if nothing changed. For a sent one, the version of the
   * change.
   */
  readonly version: number
  /** Names of the changed parts. Empty for a pair from a full state. */
  readonly names: readonly string[]
  readonly channel: PairChannel
}

/** Sent and received messages, oldest first. */
export interface KvMessages {
  readonly sent: readonly KvMessage[]
  readonly received: readonly KvMessage[]
}

interface KeptMessages {
  readonly messages: KvMessage[]
  bytes: number
}

/** A history of messages, with a byte limit per direction. The oldest are dropped first. */
export class MessageHistory {
  // Invariant: in each direction, `bytes` is the size of the messages and at most `maxBytes`, and the ids ascend.
  /** The byte limit per direction; 0 disables the history. */
  readonly maxBytes: number
  readonly isOn: boolean
  readonly #sent: KeptMessages = { messages: [], bytes: 0 }
  readonly #received: KeptMessages = { messages: [], bytes: 0 }
  #lastId = 0

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes
    this.isOn = maxBytes > 0
  }

  get messages(): KvMessages {
    return { sent: [...this.#sent.messages], received: [...this.#received.messages] }
  }

  sent({ payload, version, names }: KvBroadcast, at: UnixMs): void {
    const pair = decodePair(payload)
    if (pair) this.#keep(this.#sent, pair, { at, version, names, channel: 'broadcast' })
  }

  /** Records every pair of a full state sent to a peer. */
  sentState(entries: Iterable<Entry>, at: UnixMs): void {
    for (const { pair, version } of entries)
      this.#keep(this.#sent, decodePair(pair)!, { at, version, names: [], channel: 'full-state' })
  }

  /** Records a received pair and the effects of merging it. */
  received(
    { pair, channel }: { readonly pair: KvPair; readonly channel: PairChannel },
    effects: readonly KvEffect[],
    at: UnixMs,
  ): void {
    const item = effects.find((effect) => effect.kind === 'broadcast')?.item
    // Record the deletion flags from the forwarded change, if there is one, because they reflect the result of the
    // merge.
    const { deleted, updateTimeMs } = (item && decodePair(item.payload)) ?? pair
    const { version, names } = item ?? { version: 0, names: [] }
    this.#keep(this.#received, { ...pair, deleted, updateTimeMs }, { at, version, names, channel })
  }

  clear(): void {
    for (const kept of [this.#sent, this.#received]) {
      kept.messages.length = 0
      kept.bytes = 0
    }
  }

  /** @internal */
  assertInvariants(): void {
    for (const { messages, bytes } of [this.#sent, this.#received]) {
      invariant(bytes === sumOf(messages, ({ sizeBytes }) => sizeBytes), 'bytes is the size of the kept messages')
      invariant(bytes <= this.maxBytes, 'the kept messages are within their limit')
    }
  }

  #keep(kept: KeptMessages, pair: KvPair, facts: Omit<KvMessage, 'id' | 'pair' | 'sizeBytes'>): void {
    const sizeBytes = pair.key.length + pair.value.length + pair.codecId.length
    kept.messages.push({ id: ++this.#lastId, sizeBytes, pair: { ...pair, value: pair.value.slice() }, ...facts })
    kept.bytes += sizeBytes
    while (kept.bytes > this.maxBytes) kept.bytes -= kept.messages.shift()!.sizeBytes
  }
}
