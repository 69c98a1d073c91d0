/** Writes and reads the keys of a replicated store, and checks each read against the acknowledged writes. */
import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Servers } from './servers.ts'

/** Number of concurrent callers. Each key has one writer, so that its writes have an order. */
const CALLERS = 4
/** Number of concurrent calls while all keys are written or read. */
const BULK_CALLERS = 32
const PAUSE_MS = 20

async function inParallel(count: number, work: (caller: number) => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: count }, (_, caller) => work(caller)))
}

export class Ledger {
  /** The reads that lacked an acknowledged write, or returned a value that was never written. */
  readonly violations: string[] = []
  /** The errors of the calls that failed. */
  readonly failures: string[] = []
  callCount = 0
  readonly #servers: Servers
  readonly #valueBytes: number
  /** By key: the number of its latest acknowledged write. */
  readonly #acknowledged: number[]
  /** The numbers of the writes that failed, which may take effect at any later time. */
  readonly #uncertain = new Set<number>()
  #writeCount = 0

  constructor(servers: Servers, keyCount: number, valueBytes: number) {
    this.#servers = servers
    this.#valueBytes = valueBytes
    this.#acknowledged = Array.from({ length: keyCount }, () => 0)
  }

  writeAll(): Promise<void> {
    return this.#forEachKey(this.#acknowledged.length, (key) => this.#write(key))
  }

  readFirst(keyCount: number): Promise<void> {
    return this.#forEachKey(keyCount, (key) => this.#read(key))
  }

  /** Runs a step while each caller writes a key, reads it back, and reads another. */
  async during(step: () => Promise<unknown>): Promise<void> {
    const keyCount = this.#acknowledged.length
    let isDone = false
    const calls = inParallel(CALLERS, async (caller) => {
      while (!isDone) {
        const key = randomInt(keyCount / CALLERS) * CALLERS + caller
        await this.#write(key)
        await Promise.all([this.#read(key), this.#read(randomInt(keyCount)), sleep(PAUSE_MS)])
      }
    })
    await step().finally(() => {
      isDone = true
      return calls
    })
  }

  #forEachKey(keyCount: number, call: (key: number) => Promise<void>): Promise<void> {
    return inParallel(BULK_CALLERS, async (caller) => {
      for (let key = caller; key < keyCount; key += BULK_CALLERS) await call(key)
    })
  }

  #valueOf(key: number, write: number): Buffer<ArrayBuffer> {
    return Buffer.alloc(this.#valueBytes, `${write} of ${key};`)
  }

  async #write(key: number): Promise<void> {
    const write = ++this.#writeCount
    this.callCount++
    try {
      await this.#servers.request('PUT', `${key}/value`, this.#valueOf(key, write))
      this.#acknowledged[key] = write
    } catch (error) {
      this.#uncertain.add(write)
      this.failures.push(String(error))
    }
  }

  async #read(key: number): Promise<void> {
    const expected = this.#acknowledged[key]!
    this.callCount++
    try {
      const value = await this.#servers.request('GET', `${key}/value`)
      const write = Number.parseInt(value?.toString('latin1', 0, 16) ?? '0', 10)
      const isFresh = write >= expected || this.#uncertain.has(write)
      if (!isFresh || !value?.equals(this.#valueOf(key, write)))
        this.violations.push(`key ${key} has write ${write}, after ${expected} was acknowledged`)
    } catch (error) {
      this.failures.push(String(error))
    }
  }
}
