/** Makes the copies of one instance in one layout, each from sources that together have every acknowledged write. */
import { KeyRanges } from '../lookup/range-set.ts'
import type { Layout } from './layout.ts'
import { type Group, rangesOfGroups } from './placement.ts'
import { type Copy, missingSources } from './plan.ts'
import type { Progress, PullOutcome } from './protocol.ts'
import { STALLED_READ_MS, type Target, Transfer, type Transferred, WriteFailure } from './transfer.ts'

/** Maximum number of sources that a move reads at once. Each has one batch in flight, and one being written. */
const MAX_SOURCES = 4
const RETRY_MS = 250
/** How long a source may fail, as with a full disk, before its keys are copied from the other replicas. */
const FAILING_SOURCE_MS = 3000
/** An empty instance first copies this fraction of one source's keys, from which it estimates the number of items. */
const SAMPLE_SHARE = 1 / 16

/** The keys that are being read from one source, as a fraction of all hashes, and the items that it has read so far. */
interface Part {
  readonly source: string
  readonly share: number
  scannedCount: number
}

export class Pull {
  readonly #target: Target
  readonly #layout: Layout
  readonly #signal: AbortSignal
  /** For each group, the sources that have been read completely. */
  readonly #copied = new Map<Group, Set<string>>()
  /** The sources that are not read any more, with the reason. */
  readonly #dismissed = new Map<string, Exclude<Transferred, 'done'>>()
  readonly #failingSinceMs = new Map<string, number>()
  readonly #running = new Map<Transfer, Part>()
  readonly #done = { items: 0, bytes: 0, share: 0, scannedCount: 0 }
  #wantedShare = 0
  #needsSample: boolean

  /** Without a move in the layout, the copies are a repair. */
  constructor(target: Target, layout: Layout, signal: AbortSignal) {
    this.#target = target
    this.#layout = layout
    this.#signal = signal
    this.#needsSample = layout.move?.kind === 'join' || layout.move?.kind === 'refill'
  }

  get progress(): Required<Progress> {
    const { items, bytes, share, scannedCount } = this.#done
    const sharePerItem = scannedCount > 0 ? share / scannedCount : 0
    const parts = [...this.#running.values()].map((part) => Math.min(part.share, part.scannedCount * sharePerItem))
    const doneShare = parts.reduce((sum, each) => sum + each, share)
    return { items, bytes, share: this.#wantedShare > 0 ? Math.min(1, doneShare / this.#wantedShare) : 0 }
  }

  /** Whether a source is being read, which ends if its hook hangs. */
  get isReading(): boolean {
    return this.#running.size > 0
  }

  /** How long the oldest call of `write` has been running, or `undefined` if there is none. */
  get writingMs(): number | undefined {
    const starts = [...this.#running.keys()].flatMap(({ writingSinceMs }) => writingSinceMs ?? [])
    return starts.length > 0 ? this.#target.link.host.system.now() - Math.min(...starts) : undefined
  }

  /** A source whose `read` shows no work, and that no other can replace. */
  get stalledSource(): string | undefined {
    return this.#running.entries().find(([{ stalledMs }]) => stalledMs >= STALLED_READ_MS)?.[1].source
  }

  /** Returns the keys of the copies that are not complete. */
  unfinished(copies: readonly Copy[]): KeyRanges {
    const isUnfinished = (copy: Copy): boolean => missingSources(copy, (id) => this.#hasCopied(copy, id)).length > 0
    return rangesOfGroups(copies.filter(isUnfinished).map(({ group }) => group))
  }

  /** Never rejects. A move stops at the first copy that lacks sources, while a repair makes all the others. */
  async run(copies: readonly Copy[]): Promise<PullOutcome> {
    const { move } = this.#layout
    // A hook that has thrown in an earlier run gets another chance.
    for (const [id, reason] of this.#dismissed) if (typeof reason === 'object') this.#dismissed.delete(id)
    for (;;) {
      const obstacle = this.#obstacle(copies)
      if (obstacle && move) return obstacle
      const wanted = new Map<string, Group[]>()
      for (const copy of copies)
        for (const source of this.#sourcesOf(copy, wanted)) wanted.getOrInsert(source, []).push(copy.group)
      if (wanted.size === 0) return obstacle ?? { outcome: 'done' }
      this.#wantedShare = [...wanted.values()].reduce((sum, each) => sum + rangesOfGroups(each).share, this.#done.share)
      const queue = wanted.entries()
      const work = async (): Promise<void> => {
        for (const [source, groups] of queue) await this.#copy(source, groups, copies)
      }
      const results = await Promise.allSettled(Array.from({ length: move ? MAX_SOURCES : 1 }, work))
      const failure = results.find((result) => result.status === 'rejected')?.reason
      if (failure)
        return failure instanceof WriteFailure
          ? { outcome: 'failed', reason: failure.message, isOfWrite: true }
          : { outcome: 'running' }
    }
  }

  #obstacle(copies: readonly Copy[]): PullOutcome | undefined {
    const missing = new Set(copies.flatMap((copy) => missingSources(copy, (id) => this.#isSource(copy, id))))
    const reasons = [...missing].map((id) => [id, this.#dismissed.get(id) ?? 'empty'] as const)
    const stalled = reasons.filter(([, reason]) => reason === 'stalled')
    for (const [id] of stalled) this.#dismissed.delete(id)
    if (stalled.length > 0) return this.#obstacle(copies)
    for (const [id, reason] of reasons)
      if (typeof reason === 'object')
        return { outcome: 'failed', reason: `handover.read of ${id} failed: ${reason.hookError}` }
    // Accepting a loss gives up the instances that have no data to offer, and no others.
    const needed = this.#layout.move?.acceptsLoss ? reasons.filter(([, reason]) => reason !== 'empty') : reasons
    return needed.length > 0 ? { outcome: 'blocked', missing: needed.map(([id]) => id) } : undefined
  }

  #hasCopied({ group }: Copy, id: string): boolean {
    return this.#copied.get(group)?.has(id) ?? false
  }

  #isSource(copy: Copy, id: string): boolean {
    return this.#hasCopied(copy, id) || (!this.#dismissed.has(id) && this.#target.link.routeTo(id) !== undefined)
  }

  /** Returns the sources that are still to be read. It prefers those that are `chosen`, since each costs a scan. */
  #sourcesOf(copy: Copy, chosen: ReadonlyMap<string, unknown>): readonly string[] {
    const { preferred, others, neededCount } = copy
    const isCopied = (id: string): boolean => this.#hasCopied(copy, id)
    if (preferred !== undefined && this.#isSource(copy, preferred)) return isCopied(preferred) ? [] : [preferred]
    const unread = others.filter((id) => this.#isSource(copy, id) && !isCopied(id))
    // After a loss, a write may be on fewer replicas than a quorum.
    if (this.#layout.move?.acceptsLoss) return unread
    const ranked = unread.toSorted((a, b) => Number(chosen.has(b)) - Number(chosen.has(a)))
    return ranked.slice(0, Math.max(0, neededCount - others.filter(isCopied).length))
  }

  /** Returns without having copied the groups if the source fails, so that the sources are chosen again. */
  async #copy(source: string, groups: readonly Group[], copies: readonly Copy[]): Promise<void> {
    const keys = rangesOfGroups(groups)
    const sample = this.#needsSample ? keys.first(SAMPLE_SHARE) : KeyRanges.none
    this.#needsSample = false
    const wanted = new Set(groups)
    const isReplaceable = (): boolean =>
      copies.every(
        (copy) =>
          !wanted.has(copy.group) ||
          missingSources(copy, (id) => id !== source && this.#isSource(copy, id)).length === 0,
      )
    for (const part of [sample, keys.without(sample)]) {
      const result = part.isEmpty ? 'done' : await this.#transfer(source, part, isReplaceable)
      if (result === 'failing') return this.#failed(source)
      if (result !== 'done') return void this.#dismissed.set(source, result)
    }
    for (const group of groups) this.#copied.getOrInsertComputed(group, () => new Set()).add(source)
  }

  async #transfer(source: string, keys: KeyRanges, isReplaceable: () => boolean): Promise<Transferred> {
    const [layout, done] = [this.#layout, this.#done]
    const part: Part = { source, share: keys.share, scannedCount: 0 }
    const transfer = new Transfer(this.#target, {
      source,
      layout,
      signal: this.#signal,
      isPaced: layout.move === null,
      isReplaceable,
      onBatch: ({ bytes, sizes, scannedCount = sizes.length }) => {
        this.#failingSinceMs.delete(source)
        part.scannedCount += scannedCount
        done.items += sizes.length
        done.bytes += bytes.length
      },
    })
    this.#running.set(transfer, part)
    const result = await transfer.run(keys).finally(() => this.#running.delete(transfer))
    if (result !== 'done') return result
    done.share += part.share
    done.scannedCount += part.scannedCount
    return result
  }

  async #failed(source: string): Promise<void> {
    const { link } = this.#target
    const now = link.host.system.now()
    const sinceMs = this.#failingSinceMs.getOrInsert(source, now)
    if (now - sinceMs >= FAILING_SOURCE_MS) this.#dismissed.set(source, 'failing')
    else await link.pause(RETRY_MS, this.#signal)
  }
}
