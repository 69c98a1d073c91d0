/** Lets any string be a key, because the ids and URLs that other libraries pass know nothing of a map's limits. */
import { hash } from 'node:crypto'
import { hasMethods } from '@hearsay/runtime/internal'
import type { ReplicatedMap } from '../api/map.ts'
import { MAX_MAP_KEY_LENGTH } from '../api/options.ts'
import { MapError } from '../errors.ts'

const HASHED = '#sha256:'

/** The value under a hashed key. The key is JSON, which preserves a lone surrogate. */
type Wrapped = readonly [key: string, value: unknown]

const needsHash = (key: string): boolean =>
  key === '' || key.length > MAX_MAP_KEY_LENGTH || !key.isWellFormed() || key.startsWith(HASHED)

const storedKeyOf = (key: string): string =>
  needsHash(key) ? HASHED + hash('sha256', JSON.stringify(key), 'base64url') : key

export class UnrestrictedKeys {
  readonly #map: ReplicatedMap

  constructor(map: ReplicatedMap, caller: string) {
    if (!hasMethods(map, 'get', 'set', 'expire', 'entries'))
      throw new MapError('CONFIG_INVALID', `${caller}: the map must be the result of await replicatedMap(node, name)`)
    this.#map = map
  }

  async get(key: string): Promise<unknown> {
    const stored = await this.#map.get(storedKeyOf(key))
    return needsHash(key) ? (stored as Wrapped | undefined)?.[1] : stored
  }

  set(key: string, value: unknown, ttlMs: number | undefined): Promise<void> {
    return this.#map.set(storedKeyOf(key), needsHash(key) ? [JSON.stringify(key), value] : value, { ttlMs })
  }

  delete(key: string): Promise<void> {
    return this.#map.delete(storedKeyOf(key))
  }

  async expire(key: string, ttlMs: number): Promise<void> {
    await this.#map.expire(storedKeyOf(key), ttlMs)
  }

  async *entries(): AsyncGenerator<[key: string, value: unknown], void, undefined> {
    for await (const [key, stored] of this.#map.entries())
      yield key.startsWith(HASHED) ? [JSON.parse((stored as Wrapped)[0]), (stored as Wrapped)[1]] : [key, stored]
  }

  clear(): Promise<void> {
    return this.#map.clear()
  }
}
