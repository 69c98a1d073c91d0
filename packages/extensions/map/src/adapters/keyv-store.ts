/**
 * A store for Keyv. It has no `capabilities` and no `namespace` of its own, so Keyv 6 wraps it in a bridge, which passes
 * TTLs as durations and prefixes the keys. Several instances with different namespaces can therefore share one store.
 */
import type { ReplicatedMap } from '../api/map.ts'
import { MapError } from '../errors.ts'
import { UnrestrictedKeys } from './unrestricted-keys.ts'

/** Number of keys that the clearing of a namespace deletes at a time. */
const DELETIONS_AT_ONCE = 64
const AMBIGUOUS =
  'keyvStore: clear() cannot tell which keys are meant. With Keyv 5, call keyvStore(map) for each namespace, and keep useKeyPrefix'

/** The result of {@link keyvStore}. Only Keyv calls its methods. */
export interface KeyvStore {
  /** Set by Keyv 5, which prefixes the keys with it but leaves `clear` to the store. */
  namespace?: string
  get(key: string): Promise<unknown>
  getMany(keys: readonly string[]): Promise<unknown[]>
  set(key: string, value: unknown, ttlMs?: number): Promise<boolean>
  setMany(entries: readonly { key: string; value: unknown; ttl?: number | undefined }[]): Promise<boolean[]>
  delete(key: string): Promise<boolean>
  clear(): Promise<void>
  iterator(): AsyncGenerator<[key: string, value: unknown], void, undefined>
}

/** Returns a `store` for Keyv. The map must hold nothing else. Throws {@link MapError} CONFIG_INVALID. */
export function keyvStore(map: ReplicatedMap): KeyvStore {
  const values = new UnrestrictedKeys(map, 'keyvStore')
  let namespace: string | undefined
  /** Set if Keyv 5 has stored a key outside `namespace`, which then does not say whose keys `clear` is to delete. */
  let isAmbiguous = false
  const store: KeyvStore = {
    get namespace(): string {
      return namespace!
    },
    set namespace(value) {
      isAmbiguous &&= value === namespace
      namespace = value
    },
    get: async (key) => values.get(key),
    getMany: async (keys) => Promise.all(keys.map(store.get)),
    async set(key, value, ttlMs) {
      isAmbiguous ||= Boolean(namespace) && !key.startsWith(`${namespace}:`)
      await values.set(key, value, ttlMs ? Math.max(ttlMs, 0) : undefined)
      return true
    },
    setMany: async (entries) => Promise.all(entries.map(({ key, value, ttl }) => store.set(key, value, ttl))),
    async delete(key) {
      const existed = (await values.get(key)) !== undefined
      await values.delete(key)
      return existed
    },
    async clear() {
      if (isAmbiguous) throw new MapError('CONFIG_INVALID', AMBIGUOUS)
      await (namespace ? deleteByPrefix(values, `${namespace}:`) : values.clear())
    },
    iterator: () => values.entries(),
  }
  return store
}

async function deleteByPrefix(values: UnrestrictedKeys, prefix: string): Promise<void> {
  const keys: string[] = []
  const flush = (): Promise<unknown> => Promise.all(keys.splice(0).map((key) => values.delete(key)))
  for await (const [key] of values.entries())
    if (key.startsWith(prefix) && keys.push(key) === DELETIONS_AT_ONCE) await flush()
  await flush()
}
