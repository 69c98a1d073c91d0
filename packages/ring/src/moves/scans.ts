/** Calls an instance's `read` hook, one call at a time, and encodes its items in batches that end by size or by time. */
import { ByteWriter } from '@hearsay/encoding'
import { appendData } from '@hearsay/encoding/plain-data'
import { detached, isThenable, pause, TimeLimit, type Timers } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { KeyRanges } from '../lookup/range-set.ts'
import type { RingKey } from '../lookup/ring-view.ts'
import type { Handover } from '../options/handover.ts'
import type { Batch } from './protocol.ts'

/** Size at which a batch is full. A larger one would delay the requests that share its connection. */
export const MAX_BATCH_BYTES = 384 * 1024
/** Maximum size of one item of a handover. It is what a response can carry. @limit */
export const MAX_ITEM_BYTES = 20 * 1024 * 1024 - 128
/** Maximum number of items in a batch, so that writing them does not hold up the event loop. */
export const MAX_BATCH_ITEMS = 1024
/** The time after which a batch is sent as it is, even empty. */
const BATCH_MS = 250
/** How long a scan runs before it lets requests and probes in. */
const SLICE_MS = 2
/** How long `read` may neither yield an item nor test a key. It is then abandoned, and the next call may begin. */
export const HUNG_READ_MS = 60_000

export const invalidItem = (message: string): RingError => new RingError('OPTION_INVALID', message)

export interface ScanOptions {
  readonly keys: KeyRanges
  /** How long the scan may go unread while others wait. */
  readonly maxIdleMs: number
  isSkipped?(item: Uint8Array): boolean
  /** Runs before the hook is called. */
  prepare?(): Promise<unknown>
}

/** A hook that scans all of its items yields none for a long time, but shows that it works by testing their keys. */
class WatchedRanges extends KeyRanges {
  #testCount = 0

  static testCountOf(ranges: WatchedRanges): number {
    return ranges.#testCount
  }

  override includes(key: RingKey): boolean {
    this.#testCount++
    return super.includes(key)
  }
}

export class Scans {
  readonly hooks: Pick<Handover, 'read'>
  readonly timers: Timers
  /** The first has the turn. */
  readonly #queue = new Map<Scan, () => void>()

  constructor(hooks: Pick<Handover, 'read'>, timers: Timers) {
    this.hooks = hooks
    this.timers = timers
  }

  /** Resolves when the scan may call the hook, or has been released. */
  turnOf(scan: Scan): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    if (this.#queue.set(scan, resolve).size === 1) resolve() // mutant: one-read
    return promise
  }

  release(scan: Scan): void {
    this.#queue.get(scan)?.()
    this.#queue.delete(scan)
    this.#queue.values().next().value?.()
  }

  /** Takes the turn from a scan that hangs, or that nobody reads. Returns how long the hook has shown no work. */
  supervise(): number {
    const [first] = this.#queue.keys()
    const stalledMs = first?.stalledMs ?? 0
    if (stalledMs >= HUNG_READ_MS) first!.abandon()
    else if (first?.isUnread) first.close()
    return stalledMs
  }
}

export class Scan {
  // Invariant: the scan keeps its turn until the hook's iterator has ended, or has been abandoned.
  /** Set once the scan has been closed before its end. */
  isClosed = false
  readonly #scans: Scans
  readonly #options: ScanOptions
  readonly #keys: WatchedRanges
  #iterator: Iterator<unknown> | AsyncIterator<unknown> | undefined
  #out: ByteWriter | undefined
  /** The buffer of the latest batch, which the next call of `next` may fill again. */
  #previous: ByteWriter | undefined
  #sizes: number[] = []
  #scannedCount = 0
  /** An item that was too large to join the batch. */
  #large: Uint8Array | undefined
  #filling: Promise<void> | undefined
  #isDone = false
  #failure: { readonly error: unknown } | undefined
  /** The number of items that the waiting caller of `next` takes, or 0 if there is none. */
  #limit = 0
  #askedAtMs: number
  /** Set while the scan waits for the hook: since when that has shown no work. */
  #quietSinceMs: number | undefined
  #testCount = 0

  constructor(scans: Scans, options: ScanOptions) {
    this.#scans = scans
    this.#options = options
    this.#keys = new WatchedRanges(options.keys)
    this.#askedAtMs = this.#now
  }

  get stalledMs(): number {
    const testCount = WatchedRanges.testCountOf(this.#keys)
    if (this.#quietSinceMs !== undefined && testCount !== this.#testCount) this.#quietSinceMs = this.#now
    this.#testCount = testCount
    return this.#now - (this.#quietSinceMs ?? this.#now)
  }

  get isUnread(): boolean {
    return this.#limit === 0 && this.#now - this.#askedAtMs >= this.#options.maxIdleMs
  }

  /**
   * Resolves with the next items within {@link BATCH_MS}. Their bytes are valid until the next call.
   * Rejects with the error of the hook.
   */
  async next(limit: number): Promise<Required<Omit<Batch, 'isBehind'>>> {
    const large = this.#sizes.length === 0 ? this.#large : undefined
    if (large) {
      this.#large = undefined
      return { bytes: large, sizes: [large.length], isLast: false, scannedCount: 0, stalledMs: 0 }
    }
    this.#previous?.seek(0)
    this.#out ??= this.#previous
    this.#previous = undefined
    this.#limit = limit
    this.#filling ??= this.#fill().finally(() => (this.#filling = undefined))
    await new TimeLimit(this.#scans.timers, BATCH_MS).allows(this.#filling)
    this.#limit = 0
    this.#askedAtMs = this.#now
    const stalledMs = this.#scans.supervise()
    if (this.#failure) throw this.#failure.error
    const [sizes, scannedCount] = [this.#sizes, this.#scannedCount]
    const bytes = sizes.length > 0 ? this.#out!.since(0) : new Uint8Array()
    if (sizes.length > 0) [this.#previous, this.#out] = [this.#out, undefined]
    this.#sizes = []
    this.#scannedCount = 0
    return { bytes, sizes, isLast: this.#isDone && !this.isClosed, scannedCount, stalledMs }
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    if (this.#iterator === undefined && this.#quietSinceMs === undefined) this.#scans.release(this)
    else void this.#end()
  }

  abandon(): void {
    this.#failure ??= {
      error: new Error(`it has neither yielded an item nor tested a key for ${HUNG_READ_MS / 1000} s`),
    }
    this.close()
    this.#scans.release(this)
  }

  get #now(): number {
    return this.#scans.timers.now()
  }

  async #end(): Promise<void> {
    await this.#filling
    this.#quietSinceMs = this.#now
    try {
      if (!this.#isDone) await this.#iterator?.return?.()
    } catch {
      // Nobody reads the scan any more.
    }
    this.#scans.release(this)
  }

  /** Never rejects. */
  async #fill(): Promise<void> {
    try {
      if (this.#iterator === undefined) await this.#open()
      for (let sliceEndMs = this.#now + SLICE_MS; this.#hasRoom();) {
        const now = this.#now
        if (now >= sliceEndMs) {
          this.#quietSinceMs = undefined
          await pause(this.#scans.timers, 0)
          sliceEndMs = this.#now + SLICE_MS
          continue
        }
        this.#quietSinceMs = now
        const result = this.#iterator!.next()
        const { done, value } = isThenable(result) ? await result : result
        if (done === true) this.#isDone = true
        else this.#append(value)
      }
      if (this.#isDone) this.#scans.release(this)
    } catch (error) {
      this.#failure ??= { error }
      this.close()
    }
    this.#quietSinceMs = undefined
  }

  async #open(): Promise<void> {
    if (!this.isClosed) await this.#scans.turnOf(this)
    if (this.isClosed) return
    this.#quietSinceMs = this.#now
    await this.#options.prepare?.()
    if (this.isClosed) return
    const items = Object(await detached(() => this.#scans.hooks.read(this.#keys)))
    this.#iterator = (items[Symbol.asyncIterator] ?? items[Symbol.iterator])?.call(items)
    if (this.#iterator === undefined) throw invalidItem('it must yield the items, or return a list of them')
  }

  #hasRoom(): boolean {
    const isFull = this.#sizes.length >= this.#limit || (this.#out?.size ?? 0) >= MAX_BATCH_BYTES || this.#large
    return !isFull && !this.#isDone && !this.isClosed
  }

  #append(item: unknown): void {
    this.#out ??= new ByteWriter()
    const out = this.#out
    const start = out.size
    appendData(out, item, 'an item', invalidItem)
    const size = out.size - start
    if (size > MAX_ITEM_BYTES) throw invalidItem(`an item has more than ${MAX_ITEM_BYTES} bytes`)
    this.#scannedCount++
    if (this.#options.isSkipped?.(out.since(start))) out.seek(start)
    else if (size > MAX_BATCH_BYTES && start > 0) {
      this.#large = out.since(start)
      out.seek(start)
    } else this.#sizes.push(size)
  }
}
