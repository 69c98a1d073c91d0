/** Records the store's acknowledged writes outside of its members, and reads them back. */
import type { StoreClient } from './protocol.ts'

/** Number of writes after which the demo only reads, which bounds the members' memory. */
const MAX_WRITES = 50_000

interface KeyRecord {
  readonly acknowledged: number[]
  /** Number of acknowledged writes that the latest conclusive check has found, and that it has not. */
  foundCount: number
  lostCount: number
  /** Whether the latest read has failed. That alone says nothing about the key's writes. */
  isUnreadable: boolean
}

/** The figures of one key, or of all. */
export interface Tally {
  readonly acknowledged: number
  /** Acknowledged writes that the latest conclusive check of their key has found. */
  readonly readBack: number
  /** Acknowledged writes that the latest conclusive check of their key has not found. */
  readonly lost: number
  /** Number of keys whose latest read has failed. */
  readonly unreadable: number
}

export class Ledger {
  /** Number of writes that were not acknowledged. They may or may not have been stored. */
  failedCount = 0
  readonly #records = new Map<string, KeyRecord>()
  #writeCount = 0

  /** Writes the next number to a key. */
  async write(client: Pick<StoreClient, 'write'>, key: string): Promise<void> {
    if (this.#writeCount >= MAX_WRITES) return
    const write = ++this.#writeCount
    await client.write({ key, write }).then(
      () => this.#recordOf(key).acknowledged.push(write),
      () => this.failedCount++,
    )
  }

  /**
   * Reads a key, and compares it with the writes that were acknowledged before the read began. A read that fails is
   * conclusive only if no process has a copy of the key.
   */
  async check(client: Pick<StoreClient, 'read'>, key: string, hasCopy = (): boolean => true): Promise<void> {
    const record = this.#recordOf(key)
    const expected = new Set(record.acknowledged)
    const found = await client.read(key).catch(() => undefined)
    record.isUnreadable = found === undefined
    if (found === undefined && hasCopy()) return
    record.lostCount = expected.difference(new Set(found)).size
    record.foundCount = expected.size - record.lostCount
  }

  tally(keys: readonly string[] = [...this.#records.keys()]): Tally {
    const sum = (count: (record: KeyRecord) => number): number =>
      keys.reduce((total, key) => total + count(this.#recordOf(key)), 0)
    return {
      acknowledged: sum(({ acknowledged }) => acknowledged.length),
      readBack: sum(({ foundCount }) => foundCount),
      lost: sum(({ lostCount }) => lostCount),
      unreadable: sum(({ isUnreadable }) => Number(isUnreadable)),
    }
  }

  #recordOf(key: string): KeyRecord {
    return this.#records.getOrInsertComputed(key, () => ({
      acknowledged: [],
      foundCount: 0,
      lostCount: 0,
      isUnreadable: false,
    }))
  }
}
