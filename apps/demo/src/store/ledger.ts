/** Records the store's acknowledged writes outside of its members, and reads them back. */
import type { StoreClient } from './protocol.ts'

/** Number of writes after which the demo only reads, which bounds the ledger's memory. */
const MAX_WRITES = 50_000

interface KeyRecord {
  /** The acknowledged writes that are not known to be lost, oldest first. */
  kept: number[]
  /** The writes that were not acknowledged. They may take effect at any time, and then replace a later one. */
  readonly failed: Set<number>
  /** Number of kept writes that the latest conclusive check has covered. */
  foundCount: number
  lostCount: number
  /** Whether the latest read has failed. That alone says nothing about the key's writes. */
  isUnreadable: boolean
}

/** The figures of one key, or of all. */
export interface Tally {
  readonly acknowledged: number
  /** Acknowledged writes that a check has found, and whose key has not been lost since. */
  readonly readBack: number
  /** Acknowledged writes for which a check has found an older value, or none. */
  readonly lost: number
  /** Number of keys whose latest read has failed. */
  readonly unreadable: number
}

export class Ledger {
  readonly #records = new Map<string, KeyRecord>()
  #writeCount = 0

  /** Number of writes that were not acknowledged. They may or may not have been stored. */
  get failedCount(): number {
    return this.#records.values().reduce((total, { failed }) => total + failed.size, 0)
  }

  /** Writes the next number to a key. Check the key first, because the write would hide the loss of earlier ones. */
  async write(client: Pick<StoreClient, 'write'>, key: string): Promise<void> {
    if (this.#writeCount >= MAX_WRITES) return
    const [record, write] = [this.#recordOf(key), ++this.#writeCount]
    await client.write({ key, write }).then(
      () => record.kept.push(write),
      () => record.failed.add(write),
    )
  }

  /**
   * Reads a key, and compares it with the writes that were acknowledged before the read began. A read that fails is
   * conclusive only if no process has a copy of the key.
   */
  async check(client: Pick<StoreClient, 'read'>, key: string, hasCopy = (): boolean => true): Promise<void> {
    const record = this.#recordOf(key)
    const expected = [...record.kept]
    const found = await client.read(key).catch(() => undefined)
    record.isUnreadable = found === undefined
    if (found === undefined && hasCopy()) return
    const lost = new Set(record.failed.has(found ?? 0) ? [] : expected.filter((write) => write > (found ?? 0)))
    record.kept = record.kept.filter((write) => !lost.has(write))
    record.lostCount += lost.size
    record.foundCount = expected.length - lost.size
  }

  tally(keys: readonly string[] = [...this.#records.keys()]): Tally {
    const sum = (count: (record: KeyRecord) => number): number =>
      keys.reduce((total, key) => total + count(this.#recordOf(key)), 0)
    return {
      acknowledged: sum(({ kept, lostCount }) => kept.length + lostCount),
      readBack: sum(({ foundCount }) => foundCount),
      lost: sum(({ lostCount }) => lostCount),
      unreadable: sum(({ isUnreadable }) => Number(isUnreadable)),
    }
  }

  #recordOf(key: string): KeyRecord {
    return this.#records.getOrInsertComputed(key, () => ({
      kept: [],
      failed: new Set<number>(),
      foundCount: 0,
      lostCount: 0,
      isUnreadable: false,
    }))
  }
}
