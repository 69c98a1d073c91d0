/** Copies items between two instances, in batches that the receiver asks for. */
import { decodeData, encodeData } from '@hearsay/encoding/plain-data'
import { codeOf, detached, droppable, messageOf } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { KeyRanges } from '../lookup/range-set.ts'
import type { Handover } from '../options/handover.ts'
import type { Layout } from './layout.ts'
import { Outdated, type RingLink } from './link.ts'
import { type Group, Placement, rangesOfGroups } from './placement.ts'
import { type Copy, copiesOf, missingSources } from './plan.ts'
import type { InstanceCalls, Progress, PullOutcome } from './protocol.ts'

/** Size at which a batch is full. A larger one would delay the requests that share its connection. */
export const MAX_BATCH_BYTES = 128 * 1024
/** Maximum size of one item, which has to fit into a response. */
export const MAX_ITEM_BYTES = 16 * 1024 * 1024
/** Maximum number of items in a batch, so that writing them does not hold up the event loop. */
const MAX_BATCH_ITEMS = 1024
/** Maximum number of sources that an instance reads at once. Each has one batch in flight, and one being written. */
const MAX_SOURCES = 4
/** Maximum number of open cursors of one source. The oldest is closed first, and its reader starts again. */
export const MAX_CURSORS = 2048
/** How long a source may take for one batch. */
const READ_TIMEOUT_MS = 60_000
const RETRY_MS = 250

type Batch = Exclude<InstanceCalls['read'][1], 'empty'>

const invalidItem = (message: string): RingError => new RingError('OPTION_INVALID', message)

/** The side of an instance that is read. */
export class Cursors {
  readonly #link: RingLink
  readonly #hooks: Handover
  readonly #open = new Map<number, Iterator<unknown> | AsyncIterator<unknown>>()

  constructor(link: RingLink, hooks: Handover) {
    this.#link = link
    this.#hooks = hooks
  }

  async read({ cursor, bounds }: InstanceCalls['read'][0]): Promise<Batch> {
    if (bounds === null && !this.#open.has(cursor)) throw new RingError('MOVE_FAILED', 'the cursor was closed')
    const items: Uint8Array[] = []
    let sizeBytes = 0
    try {
      const iterator = bounds ? await this.#begin(cursor, KeyRanges.ofBounds(bounds)) : this.#open.get(cursor)!
      let isLast = false
      while (!isLast && sizeBytes < MAX_BATCH_BYTES && items.length < MAX_BATCH_ITEMS) {
        const { done, value } = await iterator.next()
        isLast = done === true
        if (isLast) break
        const item = encodeData(value, 'an item', invalidItem)
        if (item.length > MAX_ITEM_BYTES) throw invalidItem(`an item has more than ${MAX_ITEM_BYTES} bytes`)
        items.push(item)
        sizeBytes += item.length
      }
      // An iterator that was closed meanwhile also says that it is done.
      isLast &&= this.#open.delete(cursor)
      this.#link.counters.itemsSent += items.length
      this.#link.counters.bytesSent += sizeBytes
      return { items, isLast }
    } catch (error) {
      this.#close(cursor)
      return { items: [], isLast: false, hookError: messageOf(error) }
    }
  }

  closeAll(): void {
    for (const cursor of [...this.#open.keys()]) this.#close(cursor)
  }

  async #begin(cursor: number, ranges: KeyRanges): Promise<Iterator<unknown> | AsyncIterator<unknown>> {
    const items = Object(await detached(() => this.#hooks.read(ranges)))
    const iterator = (items[Symbol.asyncIterator] ?? items[Symbol.iterator])?.call(items)
    if (iterator === undefined) throw invalidItem('it must yield the items, or return a list of them')
    if (this.#open.size >= MAX_CURSORS) this.#close(this.#open.keys().next().value!)
    this.#open.set(cursor, iterator)
    return iterator
  }

  #close(cursor: number): void {
    const iterator = this.#open.get(cursor)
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
  /** The sources that are not running, or have no data. */
  readonly #gone = new Set<string>()

  constructor(link: RingLink, hooks: Handover, layout: Layout, id: string, signal: AbortSignal) {
    this.#link = link
    this.#hooks = hooks
    this.#layout = layout
    this.#id = id
    this.#signal = signal
  }

  /** Never rejects, and resolves only when no hook is running. */
  async run(absent: readonly string[]): Promise<PullOutcome> {
    const copies = copiesOf(Placement.of(this.#layout), absent).filter(({ target }) => target === this.#id)
    for (;;) {
      const missing = copies.flatMap((copy) => missingSources(copy, (id) => this.#isSource(copy, id)))
      if (missing.length > 0 && !this.#layout.move!.acceptsLoss) return { outcome: 'blocked', missing }
      const wanted = new Map<string, Group[]>()
      for (const copy of copies)
        for (const source of this.#sourcesOf(copy))
          if (!wanted.get(source)?.push(copy.group)) wanted.set(source, [copy.group])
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
    for (let next = read([...rangesOfGroups(groups).bounds]); ; ) {
      const batch = await next.catch((error: unknown) =>
        codeOf(error) === 'INSTANCE_UNREACHABLE' ? 'empty' : undefined,
      )
      if (this.#signal.aborted) throw new Outdated()
      if (batch === undefined) return link.pause(RETRY_MS, this.#signal)
      if (batch === 'empty') return void this.#gone.add(source)
      if (batch.hookError !== undefined) throw new HookFailure(`handover.read of ${source} failed: ${batch.hookError}`)
      if (!batch.isLast) next = read(null)
      await this.#write(batch.items)
      if (batch.isLast) break
    }
    for (const group of groups) if (!this.#copied.get(group)?.add(source)) this.#copied.set(group, new Set([source]))
  }

  async #write(encoded: readonly Uint8Array[]): Promise<void> {
    if (encoded.length === 0) return
    try {
      const items = encoded.map((item) => decodeData(item, invalidItem))
      await detached(() => this.#hooks.write(items))
    } catch (error) {
      throw new HookFailure(`handover.write of ${this.#id} failed: ${messageOf(error)}`)
    }
    const bytes = encoded.reduce((sum, { length }) => sum + length, 0)
    this.progress = { items: this.progress.items + encoded.length, bytes: this.progress.bytes + bytes }
    this.#link.counters.itemsReceived += encoded.length
    this.#link.counters.bytesReceived += bytes
  }
}
