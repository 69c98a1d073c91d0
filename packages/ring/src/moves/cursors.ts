/** The side of an instance that others copy from. */
import type { Disarm } from '@hearsay/runtime'
import { messageOf } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { KeyRanges } from '../lookup/range-set.ts'
import { HASH_BYTES, ItemHashes, MAX_COMPARED_ITEMS } from './item-hashes.ts'
import type { RingLink } from './link.ts'
import type { InstanceCalls } from './protocol.ts'
import { MAX_BATCH_ITEMS, Scan, type Scans } from './scans.ts'
import { MAX_HOOK_MS, STALLED_HOOK_MS } from './timed-hooks.ts'

/** Maximum number of open cursors of one source. The oldest is closed first, and its reader starts again. */
export const MAX_CURSORS = 2048
/** Maximum number of hashes in all cursors of one source. Beyond it, a reader also gets items that it has. */
const MAX_SKIPPED_ITEMS = 2 * MAX_COMPARED_ITEMS

interface Cursor {
  hashes?: ItemHashes
  open?: { readonly scan: Scan; readonly keys: KeyRanges }
  disarm?: Disarm
}

/** What the cursors use of their instance. */
export interface Source {
  /** Resolves when the storage has every write that the instance has admitted so far. */
  prepare(): Promise<unknown>
  isBehind(keys: KeyRanges): boolean
}

export class Cursors {
  // Invariant: `#hashCount` is the sum of the sizes of all `hashes`, and at most `#maxHashCount`.
  readonly #link: RingLink
  readonly #scans: Scans
  readonly #source: Source
  readonly #maxHashCount: number
  readonly #cursors = new Map<number, Cursor>()
  #hashCount = 0

  constructor(link: RingLink, scans: Scans, source: Source, maxHashCount: number = MAX_SKIPPED_ITEMS) {
    this.#link = link
    this.#scans = scans
    this.#source = source
    this.#maxHashCount = maxHashCount
  }

  skip({ cursor: id, hashes }: InstanceCalls['skip'][0]): void {
    const cursor = this.#use(id)
    const freeCount = this.#maxHashCount - this.#hashCount
    if (freeCount <= 0) return
    cursor.hashes ??= new ItemHashes()
    const before = cursor.hashes.size
    cursor.hashes.add(hashes.subarray(0, freeCount * HASH_BYTES))
    this.#hashCount += cursor.hashes.size - before
  }

  async read({ cursor: id, bounds, limit }: InstanceCalls['read'][0]): Promise<InstanceCalls['read'][1]> {
    const cursor = this.#use(id)
    if (bounds && !cursor.open) {
      const [keys, { hashes }] = [KeyRanges.ofBounds(bounds), cursor]
      // A reader without a limit may need long to write a whole batch.
      const maxIdleMs = limit === undefined ? MAX_HOOK_MS : STALLED_HOOK_MS
      const prepare = () =>
        this.#source.prepare().catch((cause: unknown) => Promise.reject(new Unprepared('', { cause })))
      const skipping = hashes && { isSkipped: (item: Uint8Array) => hashes.has(item) }
      cursor.open = { keys, scan: new Scan(this.#scans, { keys, maxIdleMs, prepare, ...skipping }) }
    }
    const { open } = cursor
    const batch = await open?.scan
      .next(Math.max(1, Math.min(limit ?? MAX_BATCH_ITEMS, MAX_BATCH_ITEMS)))
      .catch((error: unknown) => ({ error }))
    const isClosed = batch === undefined || open!.scan.isClosed
    if (isClosed || 'error' in batch || batch.isLast) this.close(id)
    if (batch && 'error' in batch) {
      if (batch.error instanceof Unprepared) throw batch.error.cause
      return { hookError: messageOf(batch.error) }
    }
    if (isClosed) throw new RingError('MOVE_FAILED', 'the cursor was closed')
    this.#link.counters.itemsSent += batch.sizes.length
    this.#link.counters.bytesSent += batch.bytes.length
    return { ...batch, isBehind: batch.isLast && this.#source.isBehind(open!.keys) }
  }

  close(id: number): void {
    const cursor = this.#cursors.get(id)
    this.#cursors.delete(id)
    this.#hashCount -= cursor?.hashes?.size ?? 0
    cursor?.disarm?.()
    cursor?.open?.scan.close()
  }

  closeAll(): void {
    for (const id of [...this.#cursors.keys()]) this.close(id)
  }

  /** Returns a cursor, which is closed if its reader does not come back. */
  #use(id: number): Cursor {
    if (!this.#cursors.has(id) && this.#cursors.size >= MAX_CURSORS) this.close(this.#cursors.keys().next().value!)
    const cursor = this.#cursors.getOrInsert(id, {})
    cursor.disarm?.()
    cursor.disarm = this.#link.host.system.arm(MAX_HOOK_MS, () => this.close(id), false)
    return cursor
  }
}

/** The instance could not be prepared for a scan, which is not the fault of a hook. */
class Unprepared extends Error {}
