// A snapshot is written only when needed, and a damaged one is never lost. The tests use real directories.
import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { contentOf, newDirectory, open } from './directories.ts'

const fileOf = (path: string): string => join(path, 'store.snapshot')

it('the snapshot is written only when the store has changed', async () => {
  const path = await newDirectory()
  const { set, save } = await open(path)
  await set('x')
  await save()
  const { ino, mtimeMs } = await stat(fileOf(path))
  await save()
  expect(await stat(fileOf(path))).toMatchObject({ ino, mtimeMs })
})

it.each<[string, (whole: Uint8Array) => Uint8Array | string]>([
  ['is empty', () => ''],
  ['is truncated', (whole) => whole.subarray(0, whole.length - 1)],
  ['has a flipped bit', (whole) => whole.map((byte, at) => (at === whole.length - 6 ? byte ^ 1 : byte))],
  ['has another format', () => '{"not":"a snapshot"}'],
])('a snapshot that %s is moved aside with one warning', async (_, damage) => {
  const path = await newDirectory()
  const first = await open(path)
  await first.set('x')
  await first.close()
  await writeFile(fileOf(path), damage(await readFile(fileOf(path))))
  const next = await open(path)
  expect([next.store.keys(), next.codes]).toEqual([[], ['HEARSAY_STORE_DAMAGED']])
  expect((await readdir(path)).sort()).toEqual(['hearsay-cluster.json', 'in-use.json', 'store.snapshot.damaged'])
  await next.set('y')
  await next.close()
  expect((await contentOf(path)).keys).toEqual(['y'])
})

it('a snapshot that was moved aside is never overwritten', async () => {
  const path = await newDirectory()
  for (const content of ['one', 'two']) {
    await writeFile(fileOf(path), content)
    await contentOf(path)
  }
  expect(await readFile(`${fileOf(path)}.damaged`, 'utf8')).toBe('one')
  expect(await readFile(`${fileOf(path)}.damaged-2`, 'utf8')).toBe('two')
})

it('a partial snapshot of a killed process is removed', async () => {
  const path = await newDirectory()
  await writeFile(`${fileOf(path)}.new`, 'half')
  await open(path)
  expect(await readdir(path)).not.toContain('store.snapshot.new')
})
