/** Every public way to change the store, with a test of whether a store shows its effect. */
import { counter, decodeValue, defineKey, encodeValue, KvStore, lastWriterMap, orSet, register } from '@hearsay/kv'
import type { ValueType } from '@hearsay/kv/contract'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import type { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'

const higher = (state: number, other: number) =>
  other > state ? { state: other, change: other } : { state, change: undefined }

/** A custom type. The deletion log does not cover it, so an old backup of it becomes a hint. */
export const maximum: ValueType<number> = {
  codecId: 'sweep.maximum',
  empty: () => 0,
  merge: higher,
  replace: higher,
  names: (state) => (state > 0 ? ['value'] : []),
  dropTombstones: (state) => ({ state, removedCount: 0, remainingCount: 0 }),
  encode: (state) => encodeValue(state),
  decode: (bytes) => decodeValue(bytes) as number,
  toJson: (state) => state,
  fromJson: Number,
}
const undeclared: ValueType<number> = { ...maximum, codecId: 'sweep.undeclared' }

const [set, map] = [orSet<string>(), lastWriterMap<number>()]
const text = defineKey<string>('text')
const tags = defineKey('tags', { type: set })
const count = defineKey('count', { type: counter })

/** Writes what the removals remove. */
export async function writeBaseline(kv: KvStore): Promise<void> {
  await kv.key(defineKey('baseline')).set(true)
  await kv.key(text).set('old')
  await kv.key(tags).update((held) => held.add('old'))
  await kv.key(count).update((held) => held.add(5))
  await kv.update('map', map, (held) => held.set('old', 1))
}

export interface Write {
  /** The methods that it covers. */
  readonly calls: readonly string[]
  /** The key to pass to `whenPropagated`. */
  readonly key: string
  /** Makes the input of `run`, before any member starts. */
  prepare?(simulation: Simulation): Promise<Uint8Array>
  run(kv: KvStore, backup: Uint8Array): unknown
  /** With `isOnlyKey`, the rest of a backup need not be there. */
  isIn(kv: KvStore, isOnlyKey?: boolean): boolean
  /** Whether no member can take it, so that even a healthy cluster has to report it. */
  readonly isImpossible?: boolean
}

/** More than a sync lists one by one. */
const BACKUP_KEYS = upTo(70).map((index) => `backup/${index}`)
/** More than the retention of tombstones. */
const OLD_MS = 3_600_000

const backupOf =
  (fill: (kv: KvStore) => Promise<unknown>, ageMs = 0) =>
  async (simulation: Simulation) => {
    const { system } = simulation.hosts.named('backup').spawn().options
    const kv = new KvStore({ system, types: [maximum, undeclared] })
    await simulation.finish(fill(kv))
    const backup = kv.snapshot()
    kv.close()
    await simulation.wait(ageMs)
    return backup
  }
const manyKeys = (kv: KvStore) => Promise.all(BACKUP_KEYS.map((name) => kv.key(defineKey(name)).set(1)))
const restore = (key: string, prepare: NonNullable<Write['prepare']>, keys = [key]): Write => ({
  calls: ['KvStore.restore'],
  key,
  prepare,
  run: (kv, backup) => kv.restore(backup),
  isIn: (kv, isOnlyKey) => (isOnlyKey ? [key] : keys).every((name) => kv.keys(name).length > 0),
})

const hasText = (kv: KvStore) => kv.key(text).get() === 'new'
const hasTag = (kv: KvStore) => kv.key(tags).get().has('new')
/** A store that never had the baseline shows no removal. */
const removal = (isGone: (kv: KvStore) => boolean) => (kv: KvStore) => kv.keys('baseline').length > 0 && isGone(kv)
const lacksText = removal((kv) => kv.key(text).get() === undefined)
const lacksTag = removal((kv) => !kv.key(tags).get().has('old'))
const lacksCount = removal((kv) => kv.key(count).get().value === 0)
const write = (calls: string[], key: string, run: Write['run'], isIn: Write['isIn']): Write => ({
  calls,
  key,
  run,
  isIn,
})

export const WRITES: Readonly<Record<string, Write>> = {
  'key.set': write(['TypedKey.set', 'Register.set'], 'text', (kv) => kv.key(text).set('new'), hasText),
  // An existing key would keep its value, because a member that lacks the store creates only a provisional one.
  'key.update': write(
    ['TypedKey.update'],
    'fresh',
    (kv) => kv.key(defineKey('fresh')).update(() => 1),
    (kv) => kv.keys('fresh').length > 0,
  ),
  'key.delete': write(['TypedKey.delete'], 'text', (kv) => kv.key(text).delete(), lacksText),
  'kv.delete': write(['KvStore.delete'], 'text', (kv) => kv.delete('text'), lacksText),
  'register.clear': write(
    ['Register.clear', 'KvStore.update'],
    'text',
    (kv) => kv.update('text', register, (held) => held.clear()),
    lacksText,
  ),
  'set.add': write(
    ['OrSet.add', 'CrdtKey.update'],
    'tags',
    (kv) => kv.key(tags).update((held) => held.add('new')),
    hasTag,
  ),
  'set.delete': write(['OrSet.delete'], 'tags', (kv) => kv.key(tags).update((held) => held.delete('old')), lacksTag),
  'set.delete and set.add': write(
    [],
    'tags',
    (kv) => kv.key(tags).update((held) => held.delete('old').add('new')),
    (kv) => lacksTag(kv) && hasTag(kv),
  ),
  'an empty set': write([], 'tags', (kv) => kv.key(tags).update(() => set.empty()), lacksTag),
  'the deletion of a set': write(['CrdtKey.delete'], 'tags', (kv) => kv.key(tags).delete(), lacksTag),
  'counter.add': write(
    ['Counter.add'],
    'count',
    (kv) => kv.key(count).update((held) => held.add(100)),
    (kv) => kv.key(count).get().value >= 100,
  ),
  'counter.clear': write(['Counter.clear'], 'count', (kv) => kv.key(count).update((held) => held.clear()), lacksCount),
  'the deletion of a counter': write([], 'count', (kv) => kv.key(count).delete(), lacksCount),
  'map.set': write(
    ['LastWriterMap.set'],
    'map',
    (kv) => kv.update('map', map, (held) => held.set('new', 1)),
    (kv) => !!kv.get('map', map)?.has('new'),
  ),
  'map.delete': write(
    ['LastWriterMap.delete'],
    'map',
    (kv) => kv.update('map', map, (held) => held.delete('old')),
    removal((kv) => !kv.get('map', map)?.has('old')),
  ),
  'kv.cas': write(
    ['KvStore.cas'],
    'highest',
    (kv) => kv.cas('highest', maximum, () => 7),
    (kv) => kv.get('highest', maximum) === 7,
  ),
  'kv.mergeIn': write(['KvStore.mergeIn'], 'tags', (kv) => kv.mergeIn('tags', set, set.empty().add('new')), hasTag),
  'a write after quiesce': write(
    ['KvStore.quiesce'],
    'text',
    (kv) => {
      kv.quiesce()
      return kv.key(text).set('new')
    },
    hasText,
  ),
  'kv.restore': restore(BACKUP_KEYS[0]!, backupOf(manyKeys), BACKUP_KEYS),
  'kv.restore of an old backup': restore(BACKUP_KEYS[0]!, backupOf(manyKeys, OLD_MS), BACKUP_KEYS),
  'kv.restore of an old custom value': restore(
    'highest',
    backupOf((kv) => kv.mergeIn('highest', maximum, 7), OLD_MS),
  ),
  'kv.restore and kv.useHints': {
    ...restore(
      'highest',
      backupOf((kv) => kv.mergeIn('highest', maximum, 7), OLD_MS),
    ),
    calls: ['KvStore.useHints'],
    run(kv, backup) {
      kv.restore(backup)
      kv.useHints()
    },
  },
  'kv.restore of an undeclared type': {
    ...restore(
      'other',
      backupOf((kv) => kv.mergeIn('other', undeclared, 7)),
    ),
    // A directory keeps such a value for a process that declares its type.
    isIn: (kv) => Buffer.from(kv.snapshot({ local: true })).includes(undeclared.codecId),
    isImpossible: true,
  },
}
