// A large store saves only its changed keys, and its file still reads like a full snapshot. The tests use an
// in-memory disk that records each intermediate state. They compare with a plain map, and with `KvStore.snapshot`.
import { link, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { counter, KvStore, register, type UnixMs, type ValueType } from '@hearsay/kv'
import { decodeSnapshot, encodePair } from '@hearsay/kv/internal'
import { encodeSnapshot } from '@hearsay/kv/src/replica/codec.ts'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished } from 'vitest'
import { DataDir } from '../src/index.ts'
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

/** Adds `count` values of 8 kB, and saves. 9 of them make a store large. */
async function enlarge(member: Member, count = 9): Promise<Member> {
  for (let at = 0; at < count; at++) await member.set(`ballast-${at}`, 'x'.repeat(8000))
  await member.save()
  return member
}

const drafts = (files: Files): string[] => [...files.keys()].filter((name) => name.endsWith('.new'))

/** The time and the values of an encoded snapshot. */
function contentOf(bytes: Uint8Array | undefined) {
  const { takenAt, pairs } = decodeSnapshot(bytes!)
  const values = pairs
    .filter(({ deletionLog }) => !deletionLog)
    .map((pair) => Buffer.from(encodePair(pair)).toString('latin1'))
  return { takenAt, values: values.sort() }
}

/** Checks that the file has the content that a full save would have written. */
function expectLikeSnapshot({ disk, store }: Member): void {
  expect(contentOf(disk.files.get(SNAPSHOT))).toEqual(contentOf(store.snapshot()))
}

describe('the bytes written by a save', () => {
  it('do not depend on the size of a large store', async () => {
    const written = async (count: number): Promise<number> => {
      const member = await enlarge(await open(), count)
      await member.set('key', 1)
      return member.save()
    }
    const small = await written(9)
    expect(await written(200)).toBe(small)
    expect(small).toBeLessThan(400)
  })

  it('stay in proportion to the changes, and the directory in proportion to the store', async () => {
    const member = await enlarge(await open())
    let bytes = 0
    for (let round = 0; round < 50; round++) {
      await member.set('ballast-0', String(round).padEnd(8000))
      bytes += await member.save()
      expect([...member.disk.files.values()].reduce((sum, { length }) => sum + length, 0)).toBeLessThan(
        2 * 1.7 * 9 * 8000,
      )
    }
    // Each change is written to both copies, and so is a whole snapshot when the changes reach half of its size.
    expect(bytes).toBeLessThan((2 + 4) * 50 * 8000)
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

/** A member whose snapshot has been patched three times. */
async function withChanges(): Promise<Member> {
  const member = await enlarge(await open())
  for (const [key, size] of Object.entries({ first: 5000, 'ballast-1': 5000, key: 1 })) {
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

describe.each<[string, () => Promise<Member>, string, 'save' | 'close']>([
  ['makes the store large', async () => enlarge(await open(), 8), 'x'.repeat(19_000), 'save'],
  ['patches the snapshot', withChanges, 'x'.repeat(5000), 'save'],
  ['replaces a patched snapshot', overgrown, 'small', 'save'],
  ['is the last', withChanges, 'small', 'close'],
])('a save that %s', (_, prepare, value, action) => {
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
    expect(drafts(member.disk.files)).toEqual(action === 'save' ? ['store.snapshot.spare.new'] : [])
    let expected = before
    for (const files of member.disk.crashes) {
      const next = await open(files, member.time.wallNow)
      if (next.values().has('other')) expected = after
      expect([stateOf(next), next.warnings]).toEqual([expected, []])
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
      expectLikeSnapshot(member)
      await member.close()
      expect(drafts(member.disk.files)).toEqual([])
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
    const before = member.disk.writtenBytes
    for (const key of ['deleted', 'retyped']) await member.delete(key)
    for (let step = 0; step < 4; step++) {
      await member.set('key', step)
      await member.save()
      expectLikeSnapshot(member)
      member.pass(HOUR_MS)
    }
    await store.update('retyped', counter, (state) => state.add(7))
    await member.save()
    expectLikeSnapshot(member)
    expect(member.disk.writtenBytes - before).toBeLessThan(8000)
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
    expectLikeSnapshot(member)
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
        expectLikeSnapshot(member)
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

  it('equal a full snapshot after each of many random saves', async () => {
    const step = fc.array(fc.tuple(fc.nat(11), fc.option(fc.nat(3000))), { maxLength: 5 })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30, size: 'max' }), async (saves) => {
        const member = await enlarge(await open())
        for (const edits of saves) {
          member.pass(100_000)
          await member.set('count', member.time.now)
          for (const [at, size] of edits)
            await (size === null
              ? member.delete(`ballast-${at}`)
              : member.set(`ballast-${at}`, 'y'.repeat(9000 + size)))
          await member.save()
          expectLikeSnapshot(member)
        }
      }),
      { numRuns: 10 },
    )
  })
})

it('a clean stop removes replaced values from the disk, without making an idle store look recent', async () => {
  const member = await withChanges()
  const expected = contentOf(member.store.snapshot())
  member.pass(HOUR_MS)
  await member.close()
  expect([...member.disk.files.keys()]).toEqual([SNAPSHOT])
  expect(contentOf(member.disk.files.get(SNAPSHOT))).toEqual(expected)
  expect(member.disk.files.get(SNAPSHOT)!.length).toBeLessThan(member.store.snapshot().length + 100)
})

it('a save replaces a snapshot that was removed while the member ran', async () => {
  const member = await withChanges()
  member.disk.files.delete(SNAPSHOT)
  await member.set('other', 1)
  await member.save()
  expectLikeSnapshot(member)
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

it.each(['ENOTSUP', 'missing'])('each save writes the whole store once if hard links are %s', async (code) => {
  const member = await open()
  member.disk.disk.link =
    code === 'missing' ? undefined : () => Promise.reject(Object.assign(new Error(code), { code }))
  await enlarge(member)
  await member.set('key', 1)
  expect([await member.save(), member.warnings]).toEqual([member.disk.files.get(SNAPSHOT)!.length, []])
  expectLikeSnapshot(member)
})

describe('a copy of the snapshot that is read while later saves patch it', () => {
  async function slowCopy(readBytes: number) {
    const member = await withChanges()
    const [before, expected] = [member.disk.files.get(SNAPSHOT)!, new Map(member.model)]
    for (const key of ['ballast-0', 'ballast-5', 'key']) {
      await member.set(key, 2)
      await member.save()
    }
    const copy = member.disk.files.get(SNAPSHOT)!.slice(0, before.length)
    copy.set(before.subarray(0, readBytes))
    return { copy, expected }
  }

  it.each([0, 10_000])('has the values of its start, if %i bytes were read before', async (readBytes) => {
    const { copy, expected } = await slowCopy(readBytes)
    const next = await open(new Map([[SNAPSHOT, copy]]))
    expect([next.values(), next.warnings]).toEqual([expected, []])
  })

  it('is still reported if it has a wrong bit', async () => {
    const { copy } = await slowCopy(10_000)
    copy[20_000]! ^= 1
    expect((await open(new Map([[SNAPSHOT, copy]]))).codes()).toEqual(['HEARSAY_STORE_DAMAGED'])
  })
})

it('a full disk makes a save give up the spare copy, without a warning', async () => {
  const member = await withChanges()
  const { open: openFile } = member.disk.disk
  member.disk.disk.open = (path, flags) =>
    member.disk.files.has('store.snapshot.spare.new')
      ? Promise.reject(Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' }))
      : openFile(path, flags)
  for (const key of ['first', 'key']) {
    await member.delete(key)
    await member.save()
    expectLikeSnapshot(member)
  }
  expect([member.warnings, drafts(member.disk.files)]).toEqual([[], []])
})

it('a hard link to the snapshot, as backup tools make, keeps its content', async () => {
  const path = await mkdtemp(join(tmpdir(), 'hearsay-'))
  onTestFinished(() => rm(path, { recursive: true }))
  const store = new KvStore({ logger: false })
  const dataDir = new DataDir({ path, name: 'a', store, snapshotIntervalMs: 1 })
  await dataDir.open()
  const save = async (key: string, value: string): Promise<void> => {
    await store.update(key, register, (state) => state.set(value))
    await expect.poll(() => readFile(join(path, SNAPSHOT), 'latin1'), { interval: 5 }).toContain(value)
  }
  await save('ballast', 'x'.repeat(100_000))
  await save('key', 'patched')
  await link(join(path, SNAPSHOT), join(path, 'backup'))
  const before = await readFile(join(path, 'backup'))
  for (const value of ['first', 'second', 'third']) await save('key', value)
  store.close()
  await dataDir.close()
  expect((await readFile(join(path, 'backup'))).equals(before)).toBe(true)
})
