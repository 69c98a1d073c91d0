/** The storage of one process, with hooks that take time, throw and hang. */
import type { Handover, KeyRanges } from '@hearsay/ring'
import type { HostProcess } from '@hearsay/simulator'
import { type HookFault, MAX_WRITE_MS } from './case.ts'
import type { Copy } from './ledger.ts'
import type { Scene } from './scene.ts'

/** After this time in one call, the ring may abandon a `read` and start another. */
const ABANDON_MS = 59_000
const MAX_HANDLER_MS = 5
const POLL_MS = 500

/** All writes of a key, in order. The merge is the union, so that no write hides the loss of an earlier one. */
export interface Item {
  readonly key: string
  readonly ids: readonly number[]
}

interface Cursor {
  /** Set while a call of `next` runs. */
  busySinceMs: number | undefined
  isClosed: boolean
}

export class Storage {
  /** Hung calls go on when this is cleared, as after the stall of a disk. */
  fault: HookFault | 'handler throws' | undefined
  /** When a hook first hung. */
  hungAtMs: number | undefined
  hookCount = 0
  readonly #scene: Scene
  readonly #process: HostProcess
  readonly #copy: Copy
  readonly #cursors = new Set<Cursor>()
  #busyUntilMs = 0

  readonly handover: Handover<Item> = {
    read: (ranges) => this.#read(ranges),
    write: (items) => this.#write(items),
    drop: (ranges) => this.#drop(ranges),
  }

  constructor(scene: Scene, process: HostProcess, copy: Copy) {
    this.#scene = scene
    this.#process = process
    this.#copy = copy
  }

  async put(key: string, id: number): Promise<void> {
    if (this.#scene.chance(0.3)) await this.#work(MAX_HANDLER_MS * this.#scene.random())
    if (this.fault === 'handler throws') throw new Error('the disk is full')
    this.#copy.volume.add(key, id)
    this.#scene.ledger.stored(id, this.#copy)
  }

  get(key: string): number[] {
    return [...(this.#copy.volume.data.get(key) ?? [])].sort((a, b) => a - b)
  }

  /** Not a generator, because a prepared statement is in use from the call of `read`, and not from the first `next`. */
  #read(ranges: KeyRanges): AsyncIterableIterator<Item> {
    const scene = this.#scene
    const { ledger } = scene
    const { data, name } = this.#copy.volume
    const keys = this.#begin('read', this.#keysIn(ranges))
    const isInUse = ({ busySinceMs, isClosed }: Cursor): boolean =>
      busySinceMs === undefined ? !isClosed : ledger.now - busySinceMs < ABANDON_MS
    if (this.#cursors.values().some(isInUse)) ledger.violate('one-read', `${name} runs two reads at once`)
    const cursor: Cursor = { busySinceMs: undefined, isClosed: false }
    this.#cursors.add(cursor)
    const itemMs = scene.slowItemMs ?? scene.case.scanMs / Math.max(1, data.size)
    // A cursor of a database may or may not see what is stored after it has begun.
    const snapshot = scene.chance(0.5) ? new Map(keys.map((key) => [key, this.get(key)])) : undefined
    let pending: Promise<unknown> = Promise.resolve()
    const close = (): IteratorReturnResult<undefined> => {
      cursor.isClosed = true
      this.#cursors.delete(cursor)
      return { done: true, value: undefined }
    }
    const next = async (): Promise<IteratorResult<Item>> => {
      cursor.busySinceMs = ledger.now
      try {
        await this.#suffer('read')
        const key = keys.shift()
        if (key === undefined || cursor.isClosed) return close()
        // Reads that overlap share one disk.
        this.#busyUntilMs = Math.max(this.#busyUntilMs, ledger.now) + itemMs
        await this.#work(this.#busyUntilMs - ledger.now)
        const ids = snapshot?.get(key) ?? this.get(key)
        scene.onRead(key)
        return ids.length > 0 ? { done: false, value: { key, ids } } : await next()
      } catch (error) {
        close()
        throw error
      } finally {
        cursor.busySinceMs = undefined
      }
    }
    const iterator: AsyncIterableIterator<Item> = {
      [Symbol.asyncIterator]: () => iterator,
      next() {
        const result = next()
        pending = result
        return result
      },
      // As in a generator, it waits for a running `next`.
      return: async () => (cursor.busySinceMs === undefined ? close() : pending.then(close, close)),
    }
    return iterator
  }

  async #write(items: readonly Item[]): Promise<void> {
    const scene = this.#scene
    const { volume } = this.#copy
    this.#begin(
      'write',
      items.map(({ key }) => key),
    )
    await this.#suffer('write')
    await this.#work((Math.min(scene.case.scanMs, MAX_WRITE_MS) * scene.random() * items.length) / scene.case.keyCount)
    for (const { key, ids } of items)
      for (const id of ids.filter((each) => !volume.has(key, each))) {
        volume.add(key, id)
        scene.ledger.note(id, `copied to ${volume.name}`)
      }
  }

  async #drop(ranges: KeyRanges): Promise<void> {
    const scene = this.#scene
    const { volume, dropping } = this.#copy
    const keys = this.#begin('drop', this.#keysIn(ranges))
    for (const key of keys) dropping.add(key)
    await this.#suffer('drop')
    await this.#work(Math.min(scene.case.scanMs, MAX_WRITE_MS) * scene.random())
    for (const key of this.#keysIn(ranges)) {
      for (const id of volume.data.get(key)!) scene.ledger.note(id, `dropped from ${volume.name}`)
      volume.data.delete(key)
    }
    for (const key of keys) dropping.delete(key)
  }

  #keysIn(ranges: KeyRanges): string[] {
    return [...this.#copy.volume.data.keys()].filter((key) => ranges.includes(key))
  }

  #begin(hook: string, keys: string[]): string[] {
    this.hookCount++
    this.#scene.ledger.count(`hook ${hook}`)
    this.#scene.detail(() => `${this.#copy.volume.name}: hook ${hook} of ${keys.join(' ') || 'no stored key'}`)
    return keys
  }

  async #suffer(hook: 'read' | 'write' | 'drop'): Promise<void> {
    const { ledger } = this.#scene
    if (!this.fault?.startsWith(hook)) return
    ledger.count(`hook ${this.fault}`)
    if (this.fault === `${hook} throws`) throw new Error(`${hook} has failed`)
    this.hungAtMs ??= ledger.now
    while (this.fault === `${hook} hangs`) await this.#work(POLL_MS)
  }

  /** It never ends if the process does. */
  #work(durationMs: number): Promise<void> | undefined {
    if (durationMs === 0) return undefined
    return new Promise((resolve) => this.#process.options.system.arm(durationMs, resolve))
  }
}
