/** Copies items between two instances, in batches that the receiver asks for. */
import { ByteWriter } from '@hearsay/encoding'
import { appendData, decodeDataRange } from '@hearsay/encoding/plain-data'
import { codeOf, detached, droppable, isThenable, messageOf } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { KeyRanges } from '../lookup/range-set.ts'
import type { Handover } from '../options/handover.ts'
import type { Layout } from './layout.ts'
import { Outdated, type RingLink } from './link.ts'
import { type Group, Placement, rangesOfGroups } from './placement.ts'
import { type Copy, copiesOf, missingSources } from './plan.ts'
import type { Batch, InstanceCalls, Progress, PullOutcome } from './protocol.ts'

/** Size at which a batch is full. A larger one would delay the requests that share its connection. */
export const MAX_BATCH_BYTES = 128 * 1024
/** Maximum size of one item of a handover. It is what a response can carry. @limit */
export const MAX_ITEM_BYTES = 20 * 1024 * 1024 - 128
/** Maximum number of items in a batch, so that writing them does not hold up the event loop. */
const MAX_BATCH_ITEMS = 1024
/** Maximum number of sources that an instance reads at once. Each has one batch in flight, and one being written. */
const MAX_SOURCES = 4
/** Maximum number of open cursors of one source. The oldest is closed first, and its reader starts again. */
export const MAX_CURSORS = 2048
/** How long a source may take for one batch. */
const READ_TIMEOUT_MS = 60_000
const RETRY_MS = 250
/** How long a source may fail, as with a full disk, before its keys are copied from the other replicas. */
const FAILING_SOURCE_MS = 3000

interface Cursor {
  readonly iterator: Iterator<unknown> | AsyncIterator<unknown>
  /** An item that was too large to join the previous batch. */
  next?: Uint8Array | undefined
}

const invalidItem = (message: string): RingError => new RingError('OPTION_INVALID', message)

/** The side of an instance that is read. */
export class Cursors {
  readonly #link: RingLink
  readonly #hooks: Handover
  readonly #open = new Map<number, Cursor>()

  constructor(link: RingLink, hooks: Handover) {
    this.#link = link
    this.#hooks = hooks
  }

  async read({ cursor, bounds }: InstanceCalls['read'][0]): Promise<InstanceCalls['read'][1]> {
    if (bounds === null && !this.#open.has(cursor)) throw new RingError('MOVE_FAILED', 'the cursor was closed')
    try {
      const open = bounds ? await this.#begin(cursor, KeyRanges.ofBounds(bounds)) : this.#open.get(cursor)!
      const { bytes, sizes, isLast } = await this.#nextBatch(open)
      this.#link.counters.itemsSent += sizes.length
      this.#link.counters.bytesSent += bytes.length
      // An iterator that was closed meanwhile also says that it is done.
      return { bytes, sizes, isLast: isLast && this.#open.delete(cursor) }
    } catch (error) {
      this.#close(cursor)
      return { hookError: messageOf(error) }
    }
  }

  async #nextBatch(cursor: Cursor): Promise<Batch> {
    const large = cursor.next
    cursor.next = undefined
    if (large) return { bytes: large, sizes: [large.length], isLast: false }
    // There is room for the item that fills the batch, so that it is encoded in place too.
    const out = new ByteWriter(2 * MAX_BATCH_BYTES)
    const sizes: number[] = []
    while (out.size < MAX_BATCH_BYTES && sizes.length < MAX_BATCH_ITEMS) {
      const result = cursor.iterator.next()
      const { done, value } = isThenable(result) ? await result : result
      if (done === true) return { bytes: out.since(0), sizes, isLast: true }
      const start = out.size
      appendData(out, value, 'an item', invalidItem)
      const size = out.size - start
      if (size > MAX_ITEM_BYTES) throw invalidItem(`an item has more than ${MAX_ITEM_BYTES} bytes`)
      if (size > MAX_BATCH_BYTES && start > 0) {
        cursor.next = out.since(start)
        out.seek(start)
        break
      }
      sizes.push(size)
    }
    return { bytes: out.since(0), sizes, isLast: false }
  }

  closeAll(): void {
    for (const cursor of [...this.#open.keys()]) this.#close(cursor)
  }

  async #begin(cursor: number, ranges: KeyRanges): Promise<Cursor> {
    const items = Object(await detached(() => this.#hooks.read(ranges)))
    const iterator = (items[Symbol.asyncIterator] ?? items[Symbol.iterator])?.call(items)
    if (iterator === undefined) throw invalidItem('it must yield the items, or return a list of them')
    if (this.#open.size >= MAX_CURSORS) this.#close(this.#open.keys().next().value!)
    this.#open.set(cursor, { iterator })
    return this.#open.get(cursor)!
  }

  #close(cursor: number): void {
    const iterator = this.#open.get(cursor)?.iterator
    this.#open.delete(cursor)
    void droppable((async () => iterator?.return?.())())
  }
}

/** A hook of the program has thrown. */
class HookFailure extends Error {}

/** The copies of one instance in one move. They stop when the layout changes. */
export class Pull {
  progress: Progress = { items: 0, bytes: 0 }
  readonly #link: RingLink
  readonly #hooks: Handover
  readonly #layout: Layout
  readonly #id: string
  readonly #signal: AbortSignal
  /** For each group, the sources that have been read completely. */
  readonly #copied = new Map<Group, Set<string>>()
  /** The sources that are not running, have no data, or keep failing. */
  readonly #gone = new Set<string>()
  readonly #failingSinceMs = new Map<string, number>()
  #readCount = 0

  constructor(link: RingLink, hooks: Handover, layout: Layout, id: string, signal: AbortSignal) {
    this.#link = link
    this.#hooks = hooks
    this.#layout = layout
    this.#id = id
    this.#signal = signal
  }

  /** Whether a source is reading a batch, which {@link READ_TIMEOUT_MS} limits. */
  get isReading(): boolean {
    return this.#readCount > 0
  }

  /** Never rejects, and resolves only when no hook is running. */
  async run(absent: readonly string[]): Promise<PullOutcome> {
    const copies = copiesOf(Placement.of(this.#layout), absent).filter(({ target }) => target === this.#id)
    for (;;) {
      const missing = copies.flatMap((copy) => missingSources(copy, (id) => this.#isSource(copy, id)))
      if (missing.length > 0 && !this.#layout.move!.acceptsLoss) return { outcome: 'blocked', missing }
      const wanted = new Map<string, Group[]>()
      for (const copy of copies)
        for (const source of this.#sourcesOf(copy)) wanted.getOrInsert(source, []).push(copy.group)
      if (wanted.size === 0) return { outcome: 'done' }
      const queue = wanted.entries()
      const work = async (): Promise<void> => {
        for (const [source, groups] of queue) await this.#copy(source, groups)
      }
      const results = await Promise.allSettled(Array.from({ length: MAX_SOURCES }, work))
      const failure = results.find((result) => result.status === 'rejected')?.reason
      if (failure)
        return failure instanceof HookFailure ? { outcome: 'failed', reason: failure.message } : { outcome: 'running' }
    }
  }

  #isSource({ group }: Copy, id: string): boolean {
    return this.#copied.get(group)?.has(id) || (!this.#gone.has(id) && this.#link.routeTo(id) !== undefined)
  }

  /** Returns the sources that are still to be read. */
  #sourcesOf(copy: Copy): readonly string[] {
    const { group, preferred, others } = copy
    const sources = preferred !== undefined && this.#isSource(copy, preferred) ? [preferred] : others
    return sources.filter((id) => this.#isSource(copy, id) && !this.#copied.get(group)?.has(id))
  }

  /** Returns without having copied the groups if the source fails, so that the sources are chosen again. */
  async #copy(source: string, groups: readonly Group[]): Promise<void> {
    const link = this.#link
    const cursor = link.randomId()
    const time = { timeoutMs: READ_TIMEOUT_MS, signal: this.#signal }
    const read = (bounds: number[] | null) =>
      droppable(link.call(source, 'read', { cursor, bounds }, this.#layout, time))
    for (let next = read([...rangesOfGroups(groups).bounds]); ;) {
      this.#readCount++
      const batch = await next.catch((error: unknown) =>
        codeOf(error) === 'INSTANCE_UNREACHABLE' ? 'empty' : undefined,
      )
      this.#readCount--
      if (this.#signal.aborted) throw new Outdated()
      if (batch === undefined) return this.#failed(source)
      if (batch === 'empty') return void this.#gone.add(source)
      if ('hookError' in batch) throw new HookFailure(`handover.read of ${source} failed: ${batch.hookError}`)
      this.#failingSinceMs.delete(source)
      if (!batch.isLast) next = read(null)
      await this.#write(batch)
      if (batch.isLast) break
    }
    for (const group of groups) this.#copied.getOrInsertComputed(group, () => new Set()).add(source)
  }

  async #failed(source: string): Promise<void> {
    const now = this.#link.host.system.now()
    const sinceMs = this.#failingSinceMs.getOrInsert(source, now)
    if (now - sinceMs >= FAILING_SOURCE_MS) this.#gone.add(source)
    else await this.#link.pause(RETRY_MS, this.#signal)
  }

  async #write({ bytes, sizes }: Batch): Promise<void> {
    if (sizes.length === 0) return
    try {
      let end = 0
      const items = sizes.map((size) => {
        end += size
        return decodeDataRange(bytes, end - size, end, invalidItem)
      })
      await detached(() => this.#hooks.write(items))
    } catch (error) {
      throw new HookFailure(`handover.write of ${this.#id} failed: ${messageOf(error)}`)
    }
    this.progress = { items: this.progress.items + sizes.length, bytes: this.progress.bytes + bytes.length }
    this.#link.counters.itemsReceived += sizes.length
    this.#link.counters.bytesReceived += bytes.length
  }
}
