/** The one way to copy: makes an instance's items of some keys include those of one source. */
import { decodeDataRange } from '@hearsay/encoding/plain-data'
import {
  codeOf,
  dispose,
  droppable,
  markDisposable,
  messageOf,
  pause,
  TimeLimit,
  whenAborted,
} from '@hearsay/runtime/internal'
import type { KeyRanges } from '../lookup/range-set.ts'
import { hashesOf, MAX_COMPARED_ITEMS } from './item-hashes.ts'
import type { Layout } from './layout.ts'
import { Outdated, type RingLink } from './link.ts'
import type { Batch } from './protocol.ts'
import { HUNG_READ_MS, invalidItem, MAX_BATCH_ITEMS, Scan } from './scans.ts'
import { MAX_HOOK_MS, STALLED_HOOK_MS, type TimedHooks } from './timed-hooks.ts'

/** How long `read` may show no work before the copy does without it, if it can. */
export const STALLED_READ_MS = 5000
/** Interval at which a transfer that waits checks whether it is still wanted. */
const POLL_MS = 1000
/** The pause after a batch of a repair, as a fraction of the time that the batch took. */
const REST_SHARE = 0.5

/** The instance that receives the items. */
export interface Target {
  readonly id: string
  readonly link: RingLink
  readonly hooks: TimedHooks
  /** The keys of which its storage may have items. */
  stored: KeyRanges
  /** Called for keys that were copied from a source that may lack some of their writes. */
  onSourceBehind(keys: KeyRanges): void
}

export interface TransferOptions {
  readonly source: string
  readonly layout: Layout
  /** Aborts when the layout changes. */
  readonly signal: AbortSignal
  /** Whether it rests after each batch so that a repair leaves time for requests. */
  readonly isPaced: boolean
  /** Default {@link MAX_COMPARED_ITEMS}. */
  readonly maxComparedItems?: number
  /** Returns whether other sources can take the place of this one. */
  isReplaceable(): boolean
  onBatch(batch: Batch): void
}

/** `empty` also stands for a source that is stopped, and `failing` for any other error of the request. */
export type Transferred = 'done' | 'empty' | 'failing' | 'stalled' | { readonly hookError: string }

/** The target's own `write` has thrown. */
export class WriteFailure extends Error {}

export class Transfer {
  /** How long the source has shown no work. */
  stalledMs = 0
  /** Set while the target's `write` is running. */
  writingSinceMs: number | undefined
  readonly #target: Target
  readonly #options: TransferOptions

  constructor(target: Target, options: TransferOptions) {
    this.#target = target
    this.#options = options
  }

  /** Rejects with {@link WriteFailure}, or with {@link Outdated} once the signal has aborted. */
  async run(keys: KeyRanges): Promise<Transferred> {
    const { link } = this.#target
    const { source, layout, signal } = this.#options
    const cursor = link.randomId()
    const member = link.routeTo(source)
    const canSkip = member !== undefined && link.host.knowsCompanions(member)
    const half = keys.first(0.5)
    let result: Transferred | undefined
    try {
      // Keys with too many items are copied in halves, unless they all have one hash.
      if (!canSkip || (await this.#sendHashes(cursor, keys)) || half.share === keys.share) {
        result = await this.#read(cursor, keys)
        return result
      }
    } finally {
      if (canSkip && result !== 'done' && !signal.aborted)
        void droppable(link.call(source, 'close', { cursor }, layout))
    }
    const first = await this.run(half)
    return first === 'done' ? this.run(keys.without(half)) : first
  }

  /** Resolves with false if there are too many. The hashes only save bytes, so a failure merely ends them. */
  async #sendHashes(cursor: number, keys: KeyRanges): Promise<boolean> {
    const { link, hooks, stored } = this.#target
    const { source, layout, signal, maxComparedItems = MAX_COMPARED_ITEMS } = this.#options
    const compared = keys.within(stored)
    if (compared.isEmpty) return true
    const scan = new Scan(hooks.scans, { keys: compared, maxIdleMs: STALLED_HOOK_MS })
    try {
      for (let count = 0; count <= maxComparedItems;) {
        const startMs = link.host.system.now()
        const { bytes, sizes, isLast, stalledMs } = await scan.next(MAX_BATCH_ITEMS)
        count += sizes.length
        if (sizes.length > 0) await link.call(source, 'skip', { cursor, hashes: hashesOf(bytes, sizes) }, layout)
        if (isLast || scan.isClosed || signal.aborted || stalledMs >= STALLED_READ_MS) return true
        await this.#rest(startMs)
      }
      return false
    } catch {
      return true
    } finally {
      scan.close()
    }
  }

  async #read(cursor: number, keys: KeyRanges): Promise<Transferred> {
    const target = this.#target
    const { link, hooks } = target
    const { source, layout, signal, isPaced, isReplaceable } = this.#options
    const { system } = link.host
    const request = (bounds: number[] | null) =>
      link
        .call(source, 'read', { cursor, bounds, limit: hooks.batchLimit }, layout, { timeoutMs: HUNG_READ_MS, signal })
        .catch((error: unknown) =>
          codeOf(error) === 'INSTANCE_UNREACHABLE' ? ('empty' as const) : ('failing' as const),
        )
    const isGivenUp = (): boolean => this.stalledMs >= STALLED_READ_MS && isReplaceable() // mutant: stalled-source
    target.stored = target.stored.union(keys)
    for (let next = request([...keys.bounds]); ;) {
      const startMs = system.now()
      while (!(await new TimeLimit(system, POLL_MS).allows(next))) {
        this.stalledMs = system.now() - startMs
        if (isGivenUp()) return 'stalled'
      }
      const batch = await next
      if (signal.aborted) throw new Outdated()
      if (typeof batch === 'string' || 'hookError' in batch) return batch
      this.stalledMs = batch.stalledMs ?? 0
      if (!batch.isLast && isGivenUp()) return 'stalled'
      if (!batch.isLast && !isPaced) next = request(null)
      await this.#write(batch)
      if (batch.isBehind && !isPaced) target.onSourceBehind(keys) // mutant: successor-repairs
      if (batch.isLast) return 'done'
      await this.#rest(startMs)
      if (isPaced) next = request(null)
    }
  }

  async #write(batch: Batch): Promise<void> {
    const { id, link, hooks } = this.#target
    const { bytes, sizes } = batch
    const { signal } = this.#options
    const write = async (): Promise<void> => {
      let end = 0
      const items = sizes.map((size) => {
        end += size
        return decodeDataRange(bytes, end - size, end, invalidItem)
      })
      await hooks.write(items)
    }
    const { promise: isAborted, resolve } = Promise.withResolvers<void>()
    const stopListening = whenAborted(signal, () => resolve())
    this.writingSinceMs = link.host.system.now()
    try {
      // A call that hangs must not hold up the copies of later layouts.
      const written = sizes.length > 0 ? Promise.race([write(), isAborted]) : undefined
      // The driver limits the calls of a move, but a repair has none.
      const limit = new TimeLimit(link.host.system, MAX_HOOK_MS)
      if (written && this.#options.isPaced && !(await limit.allows(written)))
        throw new Error(`it has not returned for ${MAX_HOOK_MS / 1000} s`)
      await written
    } catch (error) {
      throw new WriteFailure(`handover.write of ${id} failed: ${messageOf(error)}`)
    } finally {
      this.writingSinceMs = undefined
      stopListening()
    }
    if (signal.aborted) throw new Outdated()
    link.counters.itemsReceived += sizes.length
    link.counters.bytesReceived += bytes.length
    this.#options.onBatch(batch)
    // The bytes were decoded from the response, and the items are copies.
    dispose(markDisposable(bytes))
  }

  async #rest(startMs: number): Promise<void> {
    const { system } = this.#target.link.host
    const { isPaced, signal } = this.#options
    if (isPaced) await pause(system, Math.min(REST_SHARE * (system.now() - startMs), POLL_MS), signal, false)
  }
}
