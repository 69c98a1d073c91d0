// Goal: a replica's table commits concurrent writes together, and survives a full disk and a foreign file.
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { createNode, memoryNetwork } from '@hearsay/node'
import { KeyRanges } from '@hearsay/ring'
import { nodeClock } from '@hearsay/runtime/internal'
import { expect, it, onTestFinished, vi } from 'vitest'
import { replicatedMap, sqliteFile } from '../src/index.ts'
import { Replica } from '../src/replica/replica.ts'
import { Table } from '../src/storage/table.ts'
import { keysUpTo } from './maps.ts'

const entryOf = (key: string, bytes = 10) => ({
  key,
  counter: 1,
  nonce: 1,
  extension: 0,
  deadlineMs: null,
  value: new Uint8Array(bytes),
})

function replicaInMemory() {
  const database = new DatabaseSync(':memory:')
  return { database, replica: new Replica(new Table(database, nodeClock), 2 ** 30, nodeClock) }
}

function directory() {
  const path = mkdtempSync(join(tmpdir(), 'hearsay-map-'))
  onTestFinished(() => rmSync(path, { recursive: true, force: true }))
  return path
}

it('gives the writes of one turn one commit', async () => {
  const { database, replica } = replicaInMemory()
  const exec = vi.spyOn(database, 'exec')
  await Promise.all(keysUpTo(100).map((key) => replica.merge([entryOf(key)])))
  expect(exec.mock.calls).toEqual([['BEGIN'], ['COMMIT']])
})

it('fails all writes of a transaction when the disk is full, and goes on afterwards', async () => {
  const { database, replica } = replicaInMemory()
  await replica.merge([entryOf('old')])
  database.exec('PRAGMA max_page_count = 20')
  const small = replica.merge([entryOf('small')])
  expect(() => replica.merge([entryOf('large', 500_000)])).toThrow(/full/)
  await expect(small).rejects.toThrow(/full/)
  expect([replica.table.stateOf('small', 100), replica.table.totals.entries]).toEqual([null, 1])
  await replica.merge([entryOf('later')])
  expect(replica.table.totals).toEqual(new Table(database, nodeClock).totals)
})

it('reads and drops ranges of more than a page, by rows and by bytes', async () => {
  const { replica } = replicaInMemory()
  const keys = keysUpTo(3000)
  await replica.merge(keys.map((key, at) => entryOf(key, at % 500 === 0 ? 300_000 : 10)))
  const half = new KeyRanges([{ start: 0, end: 2 ** 31 }])
  const keysIn = async (ranges: KeyRanges) =>
    (await Array.fromAsync(await replica.handover.read(ranges))).flatMap((item) => Object(item).key ?? []).sort()
  expect(await keysIn(half)).toEqual(keys.filter((key) => half.includes(key)).sort())
  await replica.handover.drop(half)
  const rest = keys.filter((key) => !half.includes(key)).sort()
  expect(await keysIn(KeyRanges.all)).toEqual(rest)
  expect(replica.table.totals.entries).toBe(rest.length)
})

it('keeps a map in a private file across restarts, apart from one whose name differs in case', async () => {
  const dataDir = directory()
  for (const expected of [undefined, 'lower']) {
    await using node = await createNode({ name: 'a', dataDir, transport: memoryNetwork() })
    const lower = await replicatedMap(node, 'map', { storage: sqliteFile() })
    const upper = await replicatedMap(node, 'Map', { storage: sqliteFile() })
    expect([await lower.get('key'), await upper.get('key')]).toEqual([expected, undefined])
    await lower.set('key', 'lower')
  }
  if (process.platform !== 'win32') expect(statSync(join(dataDir, 'maps', '+Map.sqlite')).mode & 0o077).toBe(0)
})

it.each([
  ['is no database', (path: string) => writeFileSync(path, 'text'.repeat(100)), /not a database/],
  ["is another program's", (path: string) => withSql(path, 'CREATE TABLE users (id)'), /another program/],
  [
    'has a later format',
    (path: string) => withSql(path, 'CREATE TABLE t (id); PRAGMA application_id = 0x48534d50; PRAGMA user_version = 2'),
    /later version/,
  ],
])('refuses a file that %s', async (_, create, message) => {
  const dataDir = directory()
  mkdirSync(join(dataDir, 'maps'))
  create(join(dataDir, 'maps', 'map.sqlite'))
  await using node = await createNode({ name: 'a', dataDir, transport: memoryNetwork() })
  const opening = replicatedMap(node, 'map', { storage: sqliteFile() })
  await expect(opening).rejects.toMatchObject({ code: 'STORAGE_FAILED', message: expect.stringMatching(message) })
})

it('asks for a dataDir if a file has none', async () => {
  await using node = await createNode({ name: 'a', transport: memoryNetwork() })
  await expect(replicatedMap(node, 'map', { storage: sqliteFile() })).rejects.toThrow(/Pass dataDir/)
})

function withSql(path: string, sql: string) {
  using database = new DatabaseSync(path)
  database.exec(sql)
}
