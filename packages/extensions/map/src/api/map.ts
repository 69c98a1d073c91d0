/** The calls of a replicated map. */
import type { ReplicaRpc, Ring } from '@hearsay/ring'
import { cancellable, type StandardSchema } from '@hearsay/runtime/internal'
import { listKeys } from '../calls/listing.ts'
import type { Register } from '../calls/register.ts'
import type { Turns } from '../calls/turns.ts'
import type { Protocol } from '../protocol.ts'
import type { Replica } from '../replica/replica.ts'
import {
  assertValidKey,
  assertValidSet,
  assertValidTtl,
  type MapCallOptions,
  type MapSetOptions,
  signalOf,
} from './options.ts'
import { decodeValue, encodeValue } from './values.ts'

/** Number of keys that `entries` and `clear` work on at a time. */
const KEYS_AT_ONCE = 64

/** What this member holds of a map. Each key has up to three replicas, which all count it. */
export interface MapMetrics {
  /** The keys with a value, including those that have expired within about the last minute. */
  readonly entries: number
  /** The keys that were deleted or have expired, and are remembered until no older value can arrive. */
  readonly markers: number
  /** The size of both, as it counts towards `maxBytes`. */
  readonly bytes: number
  /** The option `maxBytes`, or 0 on a member that holds no data. */
  readonly maxBytes: number
}

/**
 * A map whose keys are divided among the members, with three replicas of each. A call that starts after a write has
 * resolved sees that write or a later one, on any member. One member's writes of a key take effect in the order of the
 * calls. A call rejects with a {@link MapError}, or with the `RingError` of a call to replicas. After NO_QUORUM, a write
 * may or may not take effect.
 */
export interface ReplicatedMap<Value = unknown, Input = Value> {
  readonly name: string
  /** The ring of the members that hold the map, for `moveStatus`, `forget` and `leave`. */
  readonly ring: Ring
  /** Resolves with a copy of the value, or with `undefined` if the key has none. */
  get(key: string, options?: MapCallOptions): Promise<Value | undefined>
  /** Stores plain data. Resolves when a majority of the key's replicas has it. */
  set(key: string, value: Input, options?: MapSetOptions): Promise<void>
  delete(key: string, options?: MapCallOptions): Promise<void>
  /**
   * Gives a key a new TTL, or none with `Infinity`, and resolves with whether the key exists. It never brings a key back,
   * and never undoes a concurrent `set` or `delete`.
   */
  expire(key: string, ttlMs: number, options?: MapCallOptions): Promise<boolean>
  /** Yields each key that exists throughout once, in no particular order. It is no snapshot. */
  entries(options?: MapCallOptions): AsyncGenerator<[key: string, value: Value], void, undefined>
  /** The same as {@link entries}. */
  [Symbol.asyncIterator](): AsyncGenerator<[key: string, value: Value], void, undefined>
  /** Deletes the keys that it finds. Those that are set meanwhile may remain. */
  clear(options?: MapCallOptions): Promise<void>
  metrics(): MapMetrics
}

export interface MapParts {
  readonly name: string
  readonly ring: Ring
  readonly schema: StandardSchema | undefined
  readonly register: Register
  readonly turns: Turns
  readonly list: ReplicaRpc<Protocol['list']>
  readonly replica: Replica | undefined
}

export class MemberMap implements ReplicatedMap {
  readonly name: string
  readonly #parts: MapParts

  constructor(parts: MapParts) {
    this.name = parts.name
    this.#parts = parts
  }

  get ring(): Ring {
    return this.#parts.ring
  }

  get(key: string, options?: MapCallOptions): Promise<unknown> {
    return cancellable(options?.signal, async () => {
      assertValidKey(key)
      const [{ turns, register, schema }, signal] = [this.#parts, signalOf(options)]
      const bytes = await turns.read(key, signal, () => register.get(key, signal))
      return bytes && decodeValue(bytes, schema, 'the stored value')
    })
  }

  set(key: string, value: unknown, options?: MapSetOptions): Promise<void> {
    return cancellable(options?.signal, async () => {
      assertValidKey(key)
      assertValidSet(options)
      const { turns, register, schema } = this.#parts
      const { ttlMs = Number.POSITIVE_INFINITY, signal } = options ?? {}
      const bytes = encodeValue(value)
      await turns.write(key, signal, async () => {
        if (schema) await decodeValue(bytes, schema, 'the value')
        await register.set(key, bytes, ttlMs, signal)
      })
    })
  }

  delete(key: string, options?: MapCallOptions): Promise<void> {
    return cancellable(options?.signal, async () => {
      assertValidKey(key)
      const [{ turns, register }, signal] = [this.#parts, signalOf(options)]
      await turns.write(key, signal, () => register.delete(key, signal))
    })
  }

  expire(key: string, ttlMs: number, options?: MapCallOptions): Promise<boolean> {
    return cancellable(options?.signal, async () => {
      assertValidKey(key)
      assertValidTtl(ttlMs)
      const [{ turns, register }, signal] = [this.#parts, signalOf(options)]
      return turns.write(key, signal, () => register.expire(key, ttlMs, signal))
    })
  }

  async *entries(options?: MapCallOptions): AsyncGenerator<[string, unknown], void, undefined> {
    for await (const keys of this.#keys(options)) {
      const values = await Promise.all(keys.map((key) => this.get(key, options)))
      for (const [at, value] of values.entries()) if (value !== undefined) yield [keys[at]!, value]
    }
  }

  clear(options?: MapCallOptions): Promise<void> {
    return cancellable(options?.signal, async () => {
      for await (const keys of this.#keys(options)) await Promise.all(keys.map((key) => this.delete(key, options)))
    })
  }

  [Symbol.asyncIterator](): AsyncGenerator<[string, unknown], void, undefined> {
    return this.entries()
  }

  metrics(): MapMetrics {
    const { table, maxBytes = 0 } = this.#parts.replica ?? {}
    return { entries: 0, markers: 0, bytes: 0, ...table?.totals, maxBytes }
  }

  async *#keys(options: MapCallOptions | undefined): AsyncGenerator<readonly string[]> {
    const signal = signalOf(options)
    await this.#parts.turns.flush(signal)
    for await (const page of listKeys(this.#parts.list, signal))
      for (let at = 0; at < page.length; at += KEYS_AT_ONCE) yield page.slice(at, at + KEYS_AT_ONCE)
  }
}
