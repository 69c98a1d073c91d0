// What operators and power failures do to the directory of a running member. The tests use real directories.
import { cp, mkdir, readdir, readFile, rename, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { Disk } from '../src/host.ts'
import { nodeSystem } from '../src/system.ts'
import { contentOf, FILLED, failure, newPath, open } from './directories.ts'

const remove = (path: string): Promise<void> => rm(path, { recursive: true })

/** Copies a directory, as a backup or a crash would leave it. */
async function copyOf(path: string): Promise<string> {
  const copy = await newPath()
  await cp(path, copy, { recursive: true })
  return copy
}

async function running(disk?: Partial<Disk>) {
  const path = await newPath()
  const member = await open(path, {}, disk)
  await member.fill()
  return { path, ...member }
}

const FILES = [
  'store.snapshot',
  'deletions-1-1.log',
  'incarnation.json',
  'tokens/ring/a.json',
  'hearsay-cluster.json',
  'in-use.json',
]
const accidents: [string, (path: string) => Promise<unknown>][] = [
  ['deleting the directory', remove],
  ['renaming the directory', (path) => rename(path, `${path}.old`)],
  [
    'emptying the directory',
    async (path) => Promise.all((await readdir(path)).map((name) => remove(join(path, name)))),
  ],
  ...FILES.flatMap((name): typeof accidents => [
    [`deleting ${name}`, (path) => remove(join(path, name))],
    [`truncating ${name}`, (path) => truncate(join(path, name), 3)],
  ]),
]

describe.each([
  ['an idle', []],
  ['a changing', ['later']],
])('%s store', (_name, keys) => {
  it.each(accidents)('is whole again one interval after %s', async (_accident, happen) => {
    const { path, set, save, codes } = await running()
    await happen(path)
    for (const key of keys) await set(key)
    await save()
    expect(new Set(codes)).toEqual(new Set(['HEARSAY_DATA_DIR_CHANGED']))
    expect(await readdir(path)).toEqual(expect.arrayContaining(['hearsay-cluster.json', 'in-use.json']))
    expect(await contentOf(await copyOf(path))).toEqual({ ...FILLED, keys: ['ballast', ...keys] })
    codes.length = 0
    await save()
    expect(codes).toEqual([])
  })
})

it('a deleted lock is back after one heartbeat', async () => {
  const { path, beat } = await running()
  await remove(path)
  await beat()
  expect(await readdir(path)).toEqual(['in-use.json'])
})

it('a restored copy with later log files is replaced as a whole', async () => {
  const other = await running()
  for (const key of ['a', 'b', 'c', 'd']) {
    await other.set(key)
    await other.store.delete(key)
    await other.save()
  }
  await other.close()
  const { path, save, set } = await running()
  await remove(path)
  await cp(other.path, path, { recursive: true })
  await set('later')
  await save()
  expect((await readdir(path)).filter((name) => name.endsWith('.log'))).toEqual(['deletions-1-6.log'])
  expect(await contentOf(await copyOf(path))).toEqual({ ...FILLED, keys: ['ballast', 'later'] })
})

it.each([
  ['another label', 'hearsay-cluster.json', '{"label":"other"}'],
  ['the lock of another process', 'in-use.json', '{"pid":1,"place":"elsewhere"}'],
])('a directory with %s is reported, and no longer written', async (_name, file, text) => {
  const { path, set, close, codes, tokens, dataDir } = await running()
  await writeFile(join(path, file), text)
  await set('later')
  await expect(close()).rejects.toMatchObject({ code: 'WRITES_UNCONFIRMED' })
  await tokens.remove()
  await dataDir.incarnationStore.save(8)
  expect(codes).toEqual(['HEARSAY_DATA_DIR_TAKEN'])
  await remove(join(path, file))
  expect(await contentOf(path)).toEqual(FILLED)
})

it.each(['EROFS', 'EACCES', 'ENOSPC'])('%s is reported once, and saving resumes when it ends', async (code) => {
  let isFailing = false
  const { path, set, startSave, close, codes } = await running({
    open: (file, flags, mode) =>
      isFailing && flags !== 'r' ? failure(code)() : nodeSystem.disk.open(file, flags, mode),
  })
  isFailing = true
  await set('later')
  startSave()
  await expect.poll(() => codes).toContain('HEARSAY_STORE_UNSAVED')
  expect(await contentOf(await copyOf(path))).toEqual(FILLED)
  isFailing = false
  await close()
  expect(codes).toEqual(['HEARSAY_STORE_UNSAVED'])
  expect((await contentOf(path)).keys).toEqual(['ballast', 'later'])
})

/** A disk that keeps a file's content only once it is synced, and its name only once its directory is synced. */
function forgetfulDisk() {
  const contents = new Map<number, Uint8Array>()
  /** The entries of each directory. A subdirectory has no content. */
  const listings = new Map<string, [string, Uint8Array | undefined][]>()
  async function persist(path: string): Promise<void> {
    const found = await stat(path)
    if (!found.isDirectory()) return void contents.set(found.ino, await readFile(path))
    const entries = (await readdir(path)).map(async (name): Promise<[string, Uint8Array | undefined]> => {
      const entry = await stat(join(path, name))
      return [name, entry.isDirectory() ? undefined : (contents.get(entry.ino) ?? new Uint8Array())]
    })
    listings.set(path, await Promise.all(entries))
  }
  async function recover(from: string, to: string): Promise<void> {
    await mkdir(to, { recursive: true })
    for (const [name, content] of listings.get(from) ?? [])
      if (!content) await recover(join(from, name), join(to, name))
      else if (name !== 'in-use.json') await writeFile(join(to, name), content)
  }
  const open: Disk['open'] = async (path, flags, mode) =>
    Object.assign(await nodeSystem.disk.open(path, flags, mode), { sync: () => persist(path) })
  return {
    disk: { open },
    async afterPowerFailure(path: string): Promise<string> {
      const copy = await newPath()
      await recover(dirname(path), dirname(copy))
      return copy
    },
  }
}

describe('a power failure', () => {
  it('undoes no completed save or removal', async () => {
    const { disk, afterPowerFailure } = forgetfulDisk()
    const { path, set, save, tokens, dataDir } = await running(disk)
    expect(await contentOf(await afterPowerFailure(path))).toEqual(FILLED)
    await set('patched')
    await save()
    const patched = { ...FILLED, keys: ['ballast', 'patched'] }
    expect(await contentOf(await afterPowerFailure(path))).toEqual(patched)
    await tokens.remove()
    await dataDir.incarnationStore.save(8)
    expect(await contentOf(await afterPowerFailure(path))).toEqual({ ...patched, tokens: [], incarnation: 8 })
  })

  const failingSync = (code: string): Partial<Disk> => ({
    open: async (path, flags, mode) => {
      const file = await nodeSystem.disk.open(path, flags, mode)
      return (await stat(path)).isDirectory() ? Object.assign(file, { sync: failure(code) }) : file
    },
  })

  it.each(['EPERM', 'EINVAL', 'ERR_ACCESS_DENIED'])('is risked where syncing a directory gives %s', async (code) => {
    const { path, codes } = await running(failingSync(code))
    expect(codes).toEqual([])
    expect(await contentOf(await copyOf(path))).toEqual(FILLED)
  })

  it('is not risked after an I/O error', async () => {
    await expect(running(failingSync('EIO'))).rejects.toMatchObject({ code: 'EIO' })
  })
})
