/** The hooks through which a ring moves a program's data between instances. */
import type { KeyRanges } from '../lookup/range-set.ts'

/**
 * The `handover` option of `Ring.join`. The program owns its storage and its merge, and the ring decides which instance
 * copies which keys, and when. An item is plain data, like the body of a request.
 */
export interface Handover<Item = unknown> {
  /**
   * Yields every stored item whose key is in `ranges`, including the markers of deleted items. It is read only as fast
   * as the receiver writes, and requests continue meanwhile.
   */
  read(ranges: KeyRanges): AsyncIterable<Item> | Iterable<Item> | Promise<AsyncIterable<Item> | Iterable<Item>>
  /**
   * Merges items, as durably as the program's own writes. An item can arrive twice, or after a newer one of its key.
   */
  write(items: Item[]): unknown
  /** Deletes the items whose keys are in `ranges`. Other instances have them. */
  drop(ranges: KeyRanges): unknown
  /**
   * Set it if the program removes the marker of a deletion once every replica has it. An instance that gains keys then
   * first drops what it has left of them, which could bring a deleted item back. It keeps what may be the last copy.
   */
  readonly removesMarkers?: boolean | undefined
  /** Set it if the storage has just been created. The instance then copies its keys, whatever its `dataDir` says. */
  readonly isNew?: boolean | undefined
}
