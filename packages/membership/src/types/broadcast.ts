/** A payload that the application queues for gossip. */

/**
 * Broadcast classes in priority order. The class determines an item's retransmit count and its share of each packet.
 * `control` is for membership messages.
 */
export type BroadcastClass = 'control' | 'local' | 'relayed' | 'user'

/** Why an item left the queue. */
export type BroadcastEnd =
  | 'transmitted' // reached its transmit limit
  | 'superseded' // replaced by a newer item
  | 'pruned' // the queue was full
  | 'stopped' // the member stopped

/** A payload to be gossiped. */
export interface Broadcast {
  /**
   * The subject of the broadcast, such as a KV store key. Only items with the same class and key replace each other.
   */
  readonly key: string
  /**
   * Names of the entries in the payload. A newer item replaces this one only if it contains at least the same entries.
   */
  readonly names: readonly string[]
  /** An item with a lower version does not replace this one. */
  readonly version: number
  readonly class: BroadcastClass
  /** The payload, without the message type byte. It is not copied. */
  readonly payload: Uint8Array
  readonly onFinished?: (end: BroadcastEnd) => void
  /** @internal Checked before each transmission. An obsolete item ends as `superseded`. */
  readonly isObsolete?: (() => boolean) | undefined
}
