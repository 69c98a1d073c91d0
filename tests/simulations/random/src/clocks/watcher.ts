/** A copy of a store that an application would build from the notifications of a watch. */
import { isDeepStrictEqual } from 'node:util'
import type { KvChange } from '@hearsay/kv'
import type { HearsayNode } from '@hearsay/node'
import { type Key, keys, typeOf } from './case.ts'
import { type Parts, valuesOf } from './values.ts'

export class Watcher {
  readonly view: Record<Key, Parts>
  readonly #onRepeat: (key: Key) => void
  /** The keys that have had other values than the view. A watch merges a change and its reversal into one. */
  readonly #outdated = new Set<string>()

  /** `onRepeat` is called for a notification of a register or map entry whose value the view has already. */
  constructor({ kv }: HearsayNode, initial: Readonly<Record<Key, Parts>>, onRepeat: (key: Key) => void) {
    this.view = { ...initial }
    this.#onRepeat = onRepeat
    kv.on('change', ({ key, value }) => {
      if (!keys.includes(key as Key)) return
      if (!isDeepStrictEqual(valuesOf[typeOf(key as Key)].parts(value), this.view[key as Key])) this.#outdated.add(key)
    })
    void this.#follow(kv.watch(''))
  }

  async #follow(changes: AsyncIterable<KvChange>): Promise<void> {
    for await (const change of changes) if (keys.includes(change.key as Key)) this.#apply(change)
  }

  /** In a map or set, only the entries that the change names are copied. */
  #apply({ key: name, change, value }: KvChange): void {
    const key = name as Key
    const kind = typeOf(key)
    const { type, parts } = valuesOf[kind]
    const before = this.view[key]
    const isReverted = this.#outdated.delete(key) && isDeepStrictEqual(parts(value), before)
    if ((kind === 'register' || kind === 'map') && !isReverted) {
      const written = Object.entries(parts(type.dropTombstones(change, undefined).state))
      if (written.some(([part, each]) => before[part] === each)) this.#onRepeat(key)
    }
    const names = type.names(change)
    const isNamed = ([part]: [string, number]): boolean => (kind !== 'map' && kind !== 'set') || names.includes(part)
    const unchanged = Object.entries(before).filter((entry) => !isNamed(entry))
    this.view[key] = Object.fromEntries([...unchanged, ...Object.entries(parts(value)).filter(isNamed)].sort())
  }
}
