/**
 * The three levels at which a sync compares two stores: buckets of keys, keys, and buckets of one value's entries. Both
 * sides compute them in slices, so that the member still answers probes.
 */

import { TurnBudget } from '@hearsay/runtime/internal'
import { MAX_VALUE_BUCKETS } from '../connections/messages.ts'
import { BUCKETS, digestOf, placeOf, selectEntries } from '../replica/digests.ts'
import type { KvMachine } from '../replica/machine.ts'
import type { KvSystem } from '../types/system.ts'
import { addDigests } from '../values/common.ts'
import { payloadOf, type Wanted } from './wanted.ts'

/** Number of names that are hashed per step, which takes about 1 ms. */
const NAMES_PER_STEP = 4096

/** The names in each bucket of a value, and the bucket's digest. An empty bucket has the digest 0. */
export interface ValueBuckets {
  /** What the digests depend on besides the state. */
  readonly variant: string
  readonly names: readonly (readonly string[])[]
  readonly digests: readonly number[]
}

export class SyncDigests {
  readonly #machine: KvMachine
  /** Shared by all computations. */
  readonly #budget: TurnBudget
  readonly #valueBuckets = new WeakMap<object, ValueBuckets>()

  constructor(machine: KvMachine, system: KvSystem, sliceMs: number) {
    this.#machine = machine
    this.#budget = new TurnBudget(system, { maxMs: sliceMs })
  }

  /** Computes the digest of each bucket of keys, over all value types. */
  async ofBuckets(): Promise<number[]> {
    const { digests } = this.#machine.table
    await this.#inSlices(digests.update())
    // An update in steps can leave out keys, and a write that neither side counts would look delivered.
    Array.from(digests.update())
    const sums = this.#machine.types().map(({ codecId }) => digests.of(codecId))
    return Array.from({ length: BUCKETS }, (_, bucket) => sums.reduce((sum, each) => addDigests(sum, each[bucket]!), 0))
  }

  /** Computes the digest of each key's visible value, which is 0 if there is none. */
  async ofKeys(keys: readonly string[]): Promise<number[]> {
    const entries = keys.map((key) => this.#machine.entry(key))
    const stored = entries.filter((entry) => entry !== undefined)
    await this.#inSlices(selectEntries(stored, () => true))
    return entries.map((entry) => entry?.digest ?? 0)
  }

  /**
   * Hashes a value's entries into `count` buckets, by default about one for each entry. Tombstones count, because a
   * member that lacks one has not confirmed the removal. Resolves with `undefined` if the type throws.
   */
  ofValue(value: Wanted, count?: number): Promise<ValueBuckets | undefined> {
    return this.#inSlices(this.#bucketsOf(value, count)).catch(() => undefined)
  }

  *#bucketsOf(value: Wanted, askedCount: number | undefined): Generator<void, ValueBuckets> {
    const { key, type, state, deleted, deletedAt = 0 } = value
    const all = type.names(state)
    const count = askedCount ?? Math.min(2 ** Math.ceil(Math.log2(all.length || 1)), MAX_VALUE_BUCKETS)
    const variant = `${count} ${deleted} ${deletedAt} ${key}`
    const known = this.#valueBuckets.get(state as object)
    if (known?.variant === variant) return known
    const names = Array.from({ length: count }, (): string[] => [])
    for (const [index, name] of all.entries()) {
      if (index % NAMES_PER_STEP === 0) yield
      names[placeOf(name) % count]!.push(name)
    }
    const digests: number[] = []
    for (const some of names) {
      yield
      digests.push(some.length === 0 ? 0 : digestOf(payloadOf(value, type.only!(state, some.sort()))))
    }
    const buckets = { variant, names, digests }
    this.#valueBuckets.set(state as object, buckets)
    return buckets
  }

  async #inSlices<Result>(steps: Generator<void, Result>): Promise<Result> {
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done) return step.value
      const turnEnd = this.#budget.step()
      if (turnEnd) await turnEnd
    }
  }
}
