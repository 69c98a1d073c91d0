// A save writes only the changed records of the deletion log, and after any crash the values and the log belong to the
// same save. The tests use an in-memory disk that records each intermediate state, and compare a store opened from it
// with the original.
import { KvStore, register, type UnixMs } from '@hearsay/kv'
import { describe, expect, it } from 'vitest'
import { openStoreFile } from './manual-saves.ts'
import type { Files } from './memory-disk.ts'

const NOW = 1_800_000_000_000 as UnixMs
const DAY_MS = 86_400_000
const RECORD_BYTES = 26

async function open(files?: Files, wallNow: number = NOW) {
  const clock = { now: () => 0, wallNow: () => wallNow as UnixMs, arm: () => () => {}, afterIo: queueMicrotask }
  const store = new KvStore({ writer: 'a', system: clock })
  const file = await openStoreFile(store, files)
  const { log } = store.savedStore()
  let count = 0
  return {
    ...file,
    store,
    log,
    set: (key: string, value: number) => store.update(key, register, (state) => state.set(value)),
    /**
     * Adds records to the deletion log. With `first`, it updates the existing records from that index on with a later
     * time.
     */
    fill(records: number, first = count): void {
      for (let index = first; index < first + records; index++) {
        const atMs = NOW - DAY_MS + count++
        log.add(`old-${index}`, { part: '', upTo: atMs, atMs }, NOW)
      }
    },
    content: () => ({
      values: store.keys().map((key) => [key, store.get(key, register)?.value]),
      horizonMs: log.horizonMs,
      digests: log.sums().join(),
    }),
  }
}

type Member = Awaited<ReturnType<typeof open>>

const logFiles = ({ disk }: Member): string[] => [...disk.files.keys()].filter((name) => name !== 'store.snapshot')

/** Deletes and rewrites a key, so that saving only the log record, or only the value, would be detected. */
async function rewrite({ store, set }: Member, value: number): Promise<void> {
  await store.delete('key')
  await set('key', value)
}

/** Creates a member that has saved a value and a log. */
async function saved(records: number): Promise<Member> {
  const member = await open()
  member.fill(records)
  await member.set('key', 0)
  await rewrite(member, 1)
  await member.save()
  return member
}

describe('the bytes written by a save', () => {
  it('do not depend on the size of the deletion log', async () => {
    const written = async (records: number): Promise<number[]> => {
      const member = await open((await saved(records)).disk.files)
      await member.set('key', 2)
      const unchanged = await member.save()
      await rewrite(member, 3)
      return [unchanged, await member.save()]
    }
    const [small, large] = [await written(10), await written(5000)]
    expect(large).toEqual(small)
    expect(large[1]).toBeLessThan(300)
  })

  it('stay bounded, as does the size of the directory, while the same records change repeatedly', async () => {
    const member = await saved(3000)
    let bytes = 0
    for (let round = 0; round < 10; round++) {
      member.fill(1300, 0)
      bytes += await member.save()
      const stored = [...member.disk.files.values()].reduce((sum, { length }) => sum + length, 0)
      expect(stored).toBeLessThan(3 * 3000 * RECORD_BYTES)
    }
    expect(bytes).toBeLessThan(1.5 * 10 * 1300 * RECORD_BYTES)
    expect((await open(member.disk.files)).content()).toEqual(member.content())
  })
})

describe.each<[string, () => Promise<Member>, (member: Member) => void, string[]]>([
  ['extends the newest file', () => saved(5), () => {}, ['deletions-1-2.log']],
  ['adds a file', () => saved(1300), () => {}, ['deletions-1-1.log', 'deletions-2-2.log']],
  ['withdraws a record', () => saved(1300), ({ log }) => log.remove('old-7', ''), ['deletions-1-2.log']],
  [
    'moves the horizon',
    () => saved(1300),
    ({ log }) => {
      const horizon = Buffer.alloc(6)
      horizon.writeUIntBE(NOW - DAY_MS + 100, 0, 6)
      log.merge(horizon, NOW)
    },
    ['deletions-1-1.log', 'deletions-2-2.log'],
  ],
  [
    'writes the first log file',
    async () => {
      const member = await open()
      await member.set('key', 1)
      await member.save()
      return member
    },
    () => {},
    ['deletions-1-1.log'],
  ],
  [
    'follows a snapshot that contains the log',
    async () => open(new Map([['store.snapshot', (await saved(5)).store.snapshot()]])),
    () => {},
    ['deletions-1-2.log'],
  ],
])('a save that %s', (_, prepare, change, expectedFiles) => {
  it('leaves the previous or the new state at every crash point, including crashes during the next start', async () => {
    const member = await prepare()
    const before = member.content()
    member.disk.crashes.length = 0
    change(member)
    await rewrite(member, 2)
    await member.save()
    expect(logFiles(member)).toEqual(expectedFiles)
    const committed = member.disk.files.get('store.snapshot')
    const pending = [...member.disk.crashes]
    expect(pending.length).toBeGreaterThanOrEqual(8)
    for (const files of pending) {
      const next = await open(files)
      expect(next.content()).toEqual(files.get('store.snapshot') === committed ? member.content() : before)
      expect(next.warnings).toEqual([])
      pending.push(...next.disk.crashes)
    }
  })

  it('is completed by the next save if writing either file fails', async () => {
    // Each of two files is created, written in two halves and renamed.
    for (const operation of [0, 3, 5, 7]) {
      const member = await prepare()
      const before = member.content()
      change(member)
      await rewrite(member, 2)
      member.disk.failsAfter = operation
      await member.save()
      expect(member.warnings).toMatchObject([{ code: 'HEARSAY_STORE_UNSAVED' }])
      expect((await open(member.disk.files)).content()).toEqual(before)
      member.fill(1, 9999)
      await member.save()
      expect((await open(member.disk.files)).content()).toEqual(member.content())
    }
  })
})

describe('opening a data directory', () => {
  it('migrates a snapshot with an embedded deletion log, and loses nothing if it crashes meanwhile', async () => {
    const old = await saved(2100)
    const member = await open(new Map([['store.snapshot', old.store.snapshot()]]))
    expect(member.disk.files.get('store.snapshot')!.length).toBeLessThan(200)
    for (const files of member.disk.crashes) expect((await open(files)).content()).toEqual(old.content())
  })

  it.each<[string, (whole: Uint8Array) => Uint8Array | undefined]>([
    ['is empty', () => new Uint8Array(0)],
    ['lacks a record', (whole) => whole.subarray(0, -RECORD_BYTES)],
    ['has one wrong bit', (whole) => whole.map((byte, at) => (at === 20 ? byte ^ 1 : byte))],
    ['is missing', () => undefined],
  ])('warns once and keeps everything else when a log file %s', async (_, damage) => {
    const member = await open((await saved(5)).disk.files)
    member.fill(3, 100)
    await member.save()
    const { files } = member.disk
    const damaged = damage(files.get('deletions-1-1.log')!)
    if (damaged) files.set('deletions-1-1.log', damaged)
    else files.delete('deletions-1-1.log')
    const next = await open(files)
    expect(next.warnings).toMatchObject([{ code: 'HEARSAY_DELETION_LOG_DAMAGED' }])
    expect(next.disk.files.get('deletions-1-1.log.damaged')).toBe(damaged)
    expect(next.content().values).toEqual([['key', 1]])
    expect([0, 100].map((index) => next.log.find(`old-${index}`, '') !== undefined)).toEqual([false, true])
    const later = await open(next.disk.files)
    expect([later.content(), later.warnings]).toEqual([next.content(), []])
  })

  it.each(['corrupt', 'from an earlier save'])('keeps the log when the snapshot is %s', async (how) => {
    const member = await saved(5)
    const earlier = member.disk.files.get('store.snapshot')!
    member.fill(1)
    await member.save()
    member.disk.files.set('store.snapshot', how === 'corrupt' ? earlier.subarray(1) : earlier)
    expect((await open(member.disk.files)).log.sums()).toEqual(member.log.sums())
  })

  it('loses nothing on disk if the clock is far behind, however often it is repeated', async () => {
    const member = await saved(5)
    // Create records for a whole key and for parts, and then write their values again.
    await member.store.update('key', register, (state) => state.clear())
    await member.set('key', 1)
    await member.set('deleted', 1)
    await member.store.delete('deleted')
    await member.save()
    let { files } = member.disk
    for (let start = 0; start < 2; start++) {
      const behind = await open(files, NOW - 365 * DAY_MS)
      await behind.set('other', start)
      await behind.save()
      files = behind.disk.files
    }
    const corrected = await open(files)
    expect(corrected.log.sums()).toEqual(member.log.sums())
    expect(corrected.store.get('key', register)?.value).toBe(1)
  })
})
