/** The most recently changed keys of the live page. They follow the changes, so that a tick does not list the store. */
import { OrderedMap } from '@hearsay/runtime/internal'
import type { AdminKv } from '../admin-node.ts'
import { entryJson, foreignJson, type KeyJson } from '../api/key-list.ts'

/** Maximum number of keys in the overview. The most recently changed keys are shown. */
export const MAX_SHOWN_KEYS = 100
/** Number of keys that are tracked. The surplus replaces shown keys that are deleted or expire. */
const TRACKED_KEYS = 5 * MAX_SHOWN_KEYS

export class LatestKeys {
  readonly #kv: AdminKv
  /** From the least to the most recently changed. */
  readonly #keys = new OrderedMap<string, true>()

  constructor(kv: AdminKv) {
    this.#kv = kv
    this.#search()
  }

  /** Records a change of a key. */
  changed(key: string): void {
    if (!this.#kv.isListed(key)) return void this.#keys.delete(key)
    this.#keys.set(key, true)
    if (this.#keys.size > TRACKED_KEYS) this.#keys.delete(this.#keys.oldest![0])
  }

  /** Returns the most recently changed keys, newest first, and the total number of keys. */
  take(): { readonly count: number; readonly keys: readonly KeyJson[] } {
    const kv = this.#kv
    for (const [key] of this.#keys) if (!kv.isListed(key)) this.#keys.delete(key)
    if (this.#keys.size < Math.min(kv.listedCount, MAX_SHOWN_KEYS)) this.#search()
    const latest = [...this.#keys].slice(-MAX_SHOWN_KEYS).flatMap(([key]) => kv.entry(key) ?? [])
    const foreign = kv.undeclared()
    return {
      count: kv.listedCount + foreign.length,
      keys: [...latest.map(entryJson), ...foreign.slice(-MAX_SHOWN_KEYS).map(foreignJson)]
        .sort((left, right) => (left.updatedAt > right.updatedAt ? -1 : 1))
        .slice(0, MAX_SHOWN_KEYS),
    }
  }

  #search(): void {
    for (const key of this.#kv.latestKeys(TRACKED_KEYS)) this.#keys.set(key, true)
  }
}
