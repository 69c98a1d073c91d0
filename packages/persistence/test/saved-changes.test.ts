// A large store saves only its changed keys, and its directory still behaves like a full snapshot. The tests use an
// in-memory disk that records each intermediate state. They compare with a plain map, and with `KvStore.snapshot`.
import { counter, KvStore, register, type UnixMs, type ValueType } from '@hearsay/kv'
import { decodeSnapshot, encodePair, encodeSnapshot } from '@hearsay/kv/internal'
import { describe, expect, it } from 'vitest'
import { openStoreFile } from './manual-saves.ts'
import type { Files } from './memory-disk.ts'

const NOW = 1_800_000_000_000
const HOUR_MS = 3_600_000
const SNAPSHOT = 'store.snapshot'

/** A custom type: a number that only grows. */
const highest: ValueType<number> = {
  codecId: 'highest',
  empty: () => 0,
  encode: (state) => Uint8Array.of(state),
  decode: (bytes) => bytes[0]!,
  merge: (state, incoming) => (incoming > state ? { state: incoming, change: incoming } : { state, change: undefined }),
  replace: (state, next, wallNow) => highest.merge(state, next, wallNow),
  names: () => ['value'],
  dropTombstones: (state) => ({ state, removedCount: 0, remainingCount: 0 }),
  toJson: (state) => state,
  fromJson: Number,
}

function storeAt(wallNow: number) {
  const timers = new Set<{ readonly at: number; readonly run: () => void }>()
  const time = { now: 0, wallNow }
  const arm = (delayMs: number, run: () => void) => {
    const timer = { at: time.now + delayMs, run }
    timers.add(timer)
    return () => void timers.delete(timer)
  }
  const system = { now: () => time.now, wallNow: () => time.wallNow as UnixMs, arm, afterIo: queueMicrotask }
  return {
    time,
    store: new KvStore({ writer: 'a', system, logger: false }),
    pass(ms: number): void {
      time.now += ms
      time.wallNow += ms
      for (const timer of timers) if (timer.at <= time.now && timers.delete(timer)) timer.run()
    },
  }
}

async function open(files?: Files, wallNow = NOW, failsAfter?: number) {
  const { store, time, pass } = storeAt(wallNow)
  const file = await openStoreFile(store, files, failsAfter)
  /** The values that the test has written. */
  const model = new Map<string, unknown>()
  return {
    ...file,
    store,
    time,
    pass,
    model,
    async set(key: string, value: string | number): Promise<void> {
      model.set(key, value)
      await store.update(key, register, (state) => state.set(value))
    },
    async delete(key: string): Promise<void> {
      model.delete(key)
      await store.delete(key)
    },
    values: () => new Map(store.keys().flatMap((key) => (store.get(key) ? [[key, Object(store.get(key)).value]] : []))),
    codes: () => file.warnings.map(({ code }) => code),
  }
}

type Member = Awaited<ReturnType<typeof open>>

/** Adds `count` values of 4 kB, and saves. 17 of them make a store large. */
async function enlarge(member: Member, count = 17): Promise<Member> {
  for (let at = 0; at < count; at++) await member.set(`ballast-${at}`, 'x'.repeat(4000))
  await member.save()
  return member
}

const changeFiles = (files: Files): string[] => [...files.keys()].filter((name) => name.startsWith('changes-')).sort()

/** The time and the values of an encoded snapshot. */
function contentOf(bytes: Uint8Array | undefined) {
  const { takenAt, pairs } = decodeSnapshot(bytes!)
  const values = pairs
    .filter(({ deletionLog }) => !deletionLog)
    .map((pair) => Buffer.from(encodePair(pair)).toString('latin1'))
  return { takenAt, values: values.sort() }
}

/** Checks that a start after a crash leaves the snapshot that a full save would have written. */
async function expectLikeSnapshot({ disk, store, time }: Member): Promise<void> {
  const next = await open(disk.files, time.wallNow)
  expect(contentOf(next.disk.files.get(SNAPSHOT))).toEqual(contentOf(store.snapshot()))
  expect([next.warnings, changeFiles(next.disk.files)]).toEqual([[], []])
}

describe('the bytes written by a save', () => {
  it('do not depend on the size of a large store', async () => {
    const written = async (count: number): Promise<number> => {
      const member = await enlarge(await open(), count)
      await member.set('key', 1)
      return member.save()
    }
    const small = await written(17)
    expect(await written(200)).toBe(small)
    expect(small).toBeLessThan(400)
  })

  it('stay in proportion to the changes, and the directory in proportion to the store', async () => {
    const member = await enlarge(await open())
    let bytes = 0
    for (let round = 0; round < 50; round++) {
      await member.set('ballast-0', String(round).padEnd(4000))
      bytes += await member.save()
      expect([...member.disk.files.values()].reduce((sum, { length }) => sum + length, 0)).toBeLessThan(1.7 * 17 * 4000)
    }
    expect(bytes).toBeLessThan(3.5 * 50 * 4000)
  })

  it('are exactly the snapshot if the store is small', async () => {
    const member = await enlarge(await open(), 3)
    await member.set('key', 1)
    await member.save()
    const { pairs, takenAt } = decodeSnapshot(member.disk.files.get(SNAPSHOT)!)
    expect([...member.disk.files.keys()]).toEqual([SNAPSHOT])
    expect(pairs[0]?.key).toBe('hearsay/deletions/0')
    expect(encodeSnapshot(pairs.slice(1).map(encodePair), takenAt)).toEqual(member.store.snapshot())
  })
})

/** A member with a snapshot, two sealed files and a head. Each holds a key of its own. */
async function withChanges(): Promise<Member> {
  const member = await enlarge(await open())
  for (const [key, size] of Object.entries({ first: 5000, second: 5000, key: 1 })) {
    member.pass(1000)
    await member.set(key, 'y'.repeat(size))
    await member.save()
  }
  return member
}

async function overgrown(): Promise<Member> {
  const member = await withChanges()
  await member.set('first', 'z'.repeat(30_000))
  await member.save()
  return member
}

describe.each<[string, () => Promise<Member>, string, 'save' | 'close', number]>([
  ['makes the store large', async () => enlarge(await open(), 16), 'x'.repeat(9000), 'save', 1],
  ['extends the head', withChanges, 'small', 'save', 3],
  ['seals a file', withChanges, 'x'.repeat(5000), 'save', 4],
  ['replaces the changes with a snapshot', overgrown, 'small', 'save', 1],
  ['is the last', withChanges, 'small', 'close', 0],
])('a save that %s', (_, prepare, value, action, fileCount) => {
  const stateOf = (member: Member, values = member.values()) => ({
    values,
    log: member.store.savedStore().log.sums().join(),
  })
  async function changed() {
    const member = await prepare()
    const before = stateOf(member, new Map(member.model))
    member.pass(1000)
    // Saving only the log record, or only the value, would be detected.
    await member.delete('ballast-0')
    await member.set('ballast-0', 2)
    await member.delete('key')
    await member.set('other', value)
    return { member, before, after: stateOf(member, new Map(member.model)) }
  }

  it('leaves the previous or the new state at every crash point, including crashes during the next start', async () => {
    const { member, before, after } = await changed()
    member.disk.crashes.length = 0
    await member[action]()
    expect(changeFiles(member.disk.files)).toHaveLength(fileCount)
    let expected = before
    for (const files of member.disk.crashes) {
      const next = await open(files, member.time.wallNow)
      if (next.values().has('other')) expected = after
      expect([
        stateOf(next),
        next.warnings,
        changeFiles(next.disk.files).filter((name) => name.endsWith('.log')),
      ]).toEqual([expected, [], []])
      // A draft is never read, so writing one makes no new crash point.
      for (const again of next.disk.crashes.filter((state) => !state.has(`${SNAPSHOT}.new`))) {
        const last = await open(again, member.time.wallNow)
        expect([stateOf(last), last.warnings]).toEqual([expected, []])
      }
    }
    expect(expected).toBe(after)
  })

  it('is reported or complete if any operation fails, and leaves no file behind', async () => {
    for (let operation = 0, hasFailed = true; hasFailed; operation++) {
      const { member, before, after } = await changed()
      member.disk.failsAfter = operation
      await member[action]()
      hasFailed = member.disk.failsAfter < 0
      member.disk.failsAfter = Number.POSITIVE_INFINITY
      const isUnsaved = action === 'save' && member.codes().includes('HEARSAY_STORE_UNSAVED')
      const next = await open(member.disk.files, member.time.wallNow)
      expect([stateOf(next), next.warnings]).toEqual([isUnsaved ? before : after, []])
      if (action === 'close') continue
      await member.save()
      await expectLikeSnapshot(member)
      await member.close()
      expect(changeFiles(member.disk.files)).toEqual([])
    }
  })
})

describe('changes that were saved before a crash', () => {
  it('equal a full snapshot after keys are deleted, expire, are purged and change their type', async () => {
    const member = await open()
    const { store } = member
    for (const key of ['deleted', 'retyped']) await member.set(key, 1)
    await store.update('expiring', register, (state) => state.set(1, { ttlMs: 1000 }))
    await enlarge(member)
    const base = member.disk.files.get(SNAPSHOT)
    for (const key of ['deleted', 'retyped']) await member.delete(key)
    for (let step = 0; step < 4; step++) {
      await member.set('key', step)
      await member.save()
      await expectLikeSnapshot(member)
      member.pass(HOUR_MS)
    }
    await store.update('retyped', counter, (state) => state.add(7))
    await member.save()
    await expectLikeSnapshot(member)
    expect(member.disk.files.get(SNAPSHOT)).toBe(base)
    const saved = decodeSnapshot((await open(member.disk.files)).disk.files.get(SNAPSHOT)!).pairs
    expect(saved.filter(({ key }) => ['deleted', 'expiring', 'retyped'].includes(key))).toMatchObject([
      { key: 'retyped', codecId: counter.codecId },
    ])
  })

  it('have the time of the last save, also if the clock was set back', async () => {
    const member = await withChanges()
    member.time.wallNow -= HOUR_MS
    await member.set('other', 1)
    await member.save()
    await expectLikeSnapshot(member)
  })

  it('keep unmerged pairs with their age, even if their key is written, until they are merged', async () => {
    const first = await open()
    first.store.declare(highest)
    for (const key of ['custom', 'shared']) await first.store.update(key, highest, () => 5)
    await enlarge(first)
    for (const wallNow of [NOW + 1000, NOW + HOUR_MS]) {
      const member = await open(first.disk.files, wallNow)
      for (const change of [
        () => member.set('key', 1),
        () => member.set('shared', 1),
        () => member.store.declare(highest),
        () => member.store.update('custom', highest, (state) => state + 1),
      ]) {
        await change()
        await member.save()
        await expectLikeSnapshot(member)
      }
      expect(member.store.get('custom', highest)).toBe(6)
    }
  })

  it('include a change that is made while a snapshot is being written', async () => {
    const member = await open()
    for (let at = 0; at < 100; at++) await member.set(`ballast-${at}`, 'x'.repeat(4000))
    const { stat } = member.disk.disk
    let turns = 0
    member.disk.disk.stat = (path) => member.set(`ballast-${turns++}`, 1).then(() => stat(path))
    await member.save()
    member.disk.disk.stat = stat
    // Each of the two passes yields about once per 128 KiB.
    expect(turns).toBeGreaterThanOrEqual(6)
    await member.save()
    expect((await open(member.disk.files)).values()).toEqual(member.model)
  })

  it('survive a start that cannot write, and reach the snapshot when it stops', async () => {
    const member = await withChanges()
    const next = await open(member.disk.files, NOW + HOUR_MS, 0)
    expect([next.values(), changeFiles(next.disk.files).length]).toEqual([member.model, 3])
    await next.close()
    expect(contentOf(next.disk.files.get(SNAPSHOT))).toEqual(contentOf(member.store.snapshot()))
  })
})

it('a clean stop leaves all values in the snapshot, without making an idle store look recent', async () => {
  const member = await withChanges()
  const expected = contentOf(member.store.snapshot())
  member.pass(HOUR_MS)
  await member.close()
  expect([...member.disk.files.keys()]).toEqual([SNAPSHOT])
  expect(contentOf(member.disk.files.get(SNAPSHOT))).toEqual(expected)
})

it('a save replaces a snapshot that was removed while the member ran', async () => {
  const member = await withChanges()
  member.disk.files.delete(SNAPSHOT)
  await member.set('other', 1)
  await member.save()
  await expectLikeSnapshot(member)
})

it('values that a store had before its file was opened are saved without a further change', async () => {
  const { store } = storeAt(NOW)
  await store.update('key', register, (state) => state.set(1))
  const { disk, close } = await openStoreFile(store)
  await close()
  expect((await open(disk.files)).values()).toEqual(new Map([['key', 1]]))
})

it('restored values of an undeclared type are saved without a further change', async () => {
  const source = storeAt(NOW).store
  source.declare(highest)
  await source.update('custom', highest, () => 5)
  const member = await enlarge(await open())
  member.store.restore(source.snapshot())
  await member.save()
  const { store } = await open(member.disk.files)
  store.declare(highest)
  expect(store.get('custom', highest)).toBe(5)
})

describe.each<[string, (whole: Uint8Array) => Uint8Array | undefined]>([
  ['is empty', () => new Uint8Array(0)],
  ['is truncated', (whole) => whole.subarray(0, -1)],
  ['has one wrong bit', (whole) => whole.map((byte, at) => (at === 30 ? byte ^ 1 : byte))],
  ['is missing', () => undefined],
])('a file that %s', (_, damage) => {
  function damaged({ disk }: Member, name: string) {
    const files = new Map(disk.files)
    const content = damage(files.get(name)!)
    if (content) files.set(name, content)
    else files.delete(name)
    return { files, content }
  }

  it.each([
    [0, 'key', 2000],
    [1, 'first', 0],
    [2, 'second', 1000],
  ])(
    'is reported once and kept, and loses only its own keys: change file %i',
    async (number, lostKey, savedAfterMs) => {
      const member = await withChanges()
      const name = changeFiles(member.disk.files)[number]!
      const { files, content } = damaged(member, name)
      const next = await open(files)
      member.model.delete(lostKey)
      expect([next.values(), next.codes()]).toEqual([member.model, ['HEARSAY_STORE_CHANGES_DAMAGED']])
      expect(next.disk.files.get(`${name}.damaged`)).toBe(content)
      expect(contentOf(next.disk.files.get(SNAPSHOT)).takenAt).toBe(NOW + savedAfterMs)
      const later = await open(next.disk.files)
      expect([later.values(), later.warnings]).toEqual([member.model, []])
    },
  )

  it('is reported, and the changes are kept, if it is the snapshot', async () => {
    const member = await withChanges()
    const next = await open(damaged(member, SNAPSHOT).files)
    expect(next.codes()).toContain('HEARSAY_STORE_CHANGES_ORPHANED')
    expect(changeFiles(next.disk.files)).toEqual(changeFiles(member.disk.files).map((name) => `${name}.damaged`))
  })
})
