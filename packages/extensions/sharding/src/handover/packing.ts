/** Decides how a key reaches the receiver of its shard: as a snapshot, through the database, or not at all. */
import { pause } from '@hearsay/runtime/internal'
import type { Copy } from '../copies/copy.ts'
import { encodeDegraded, isOutline } from '../copies/snapshots.ts'
import type { Entry } from '../keys/entry.ts'
import type { Shards } from '../keys/shards.ts'
import { Doubt, MAX_DELIVERY_BYTES } from '../protocol.ts'

const CALLS_POLL_MS = 25
/** How long a key waits for its own calls without progress. They may be waiting for this very handover. */
const CALLS_STALL_MS = 1000

export class Packing {
  readonly #shards: Shards

  constructor(shards: Shards) {
    this.#shards = shards
  }

  /** Checks a key before its shard is offered. Throws if the key would not arrive. */
  assertMovable(entry: Entry): void {
    const { copy } = entry.store
    if (copy === undefined || this.#shards.settings.save) return
    this.#snapshotOf(copy)
    entry.isOffered = entry.isBusy
  }

  /** Takes the copy from an idle key, and passes it to `send`. There is none if the receiver can load the key. */
  pack(entry: Entry, send: (copy: Copy | undefined) => void): Promise<void> | void {
    const { store, madeCalls } = entry
    const finish = (): void => {
      this.#pack(entry)
      const { copy } = store
      const { settings, partitions } = this.#shards
      // During a split, flags an unchanged copy as possibly stale. An unreachable host may have saved the key, and the
      // receiver may not know of that host.
      if (copy) store.doubt(settings.save && partitions.isSplit ? Doubt.partition : Doubt.none)
      store.copy = undefined
      send(copy)
    }
    const hasCalls = madeCalls !== undefined && madeCalls.toSelf + madeCalls.toOthers > 0
    return hasCalls ? this.#awaitCalls(madeCalls).then(finish) : finish()
  }

  /**
   * Lets the key's unawaited calls go ahead, or those that it makes on its next holder would overtake them. Calls to
   * the key itself only need the time to reach that holder's queue.
   */
  async #awaitCalls(calls: { readonly toOthers: number }): Promise<void> {
    let stalledMs = 0
    do {
      const before = calls.toOthers
      await pause(this.#shards.settings.system, CALLS_POLL_MS, this.#shards.closed)
      stalledMs = calls.toOthers < before ? 0 : stalledMs + CALLS_POLL_MS
    } while (calls.toOthers > 0 && stalledMs < CALLS_STALL_MS)
  }

  #pack(entry: Entry): void {
    const shards = this.#shards
    const { save, snapshot, maxSnapshotBytes } = shards.settings
    let failure = this.#detach(
      entry,
      save && !entry.store.copy?.isInherited ? maxSnapshotBytes : Number.POSITIVE_INFINITY,
    )
    if (failure && snapshot && entry.store.copy?.snapshotError) shards.reports.callback('snapshot', entry.key, failure)
    const { copy } = entry.store
    if (failure && !save && !snapshot && copy?.state) {
      // The key must move but is not plain data. Dropping its functions and class types is better than losing all of
      // it.
      shards.reports.degraded(entry.key, failure)
      copy.detach(encodeDegraded(copy.state))
      failure = this.#detach(entry, Number.POSITIVE_INFINITY)
    }
    if (failure) entry.store.lose(failure)
  }

  /** Replaces the key's object by a snapshot for the receiver. Returns the reason if that is not possible. */
  #detach(entry: Entry, maxBytes: number): unknown {
    const { copy } = entry.store
    try {
      return void copy?.detach(this.#snapshotOf(copy, maxBytes))
    } catch (error) {
      return error || new Error('snapshot() failed')
    }
  }

  #snapshotOf(copy: Copy, maxBytes = Number.POSITIVE_INFINITY): Uint8Array {
    const bytes = copy.snapshot()
    if (isOutline(bytes)) throw copy.snapshotError
    const limit = Math.min(maxBytes, MAX_DELIVERY_BYTES / 2)
    if (bytes.length > limit) throw new RangeError(`the snapshot has ${bytes.length} bytes, and the limit is ${limit}`)
    return bytes
  }
}
