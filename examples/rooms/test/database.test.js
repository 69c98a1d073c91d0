import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterAll, expect, it } from 'vitest'
import { Database } from '../src/database.js'
import { importJsonRooms } from '../src/import-json.js'
import { testDatabase } from './database-contract.js'

const directory = mkdtempSync(join(tmpdir(), 'hearsay-rooms-'))
const database = await Database.open({ directory, timeoutMs: 20 })

afterAll(async () => {
  await database.close()
  rmSync(directory, { recursive: true, force: true })
})

testDatabase(() => database)

it('imports the newest JSON file of a room once, and rejects one that differs', async () => {
  const write = (file, ops) => writeFileSync(join(directory, 'old', file), JSON.stringify(ops))
  const ops = Array.from({ length: 1200 }, (_, index) => `op-${index}`)
  mkdirSync(join(directory, 'old'))
  write('9.json', ops.slice(0, 9))
  write('10.json', ops)
  await Promise.all([importJsonRooms(directory, database), importJsonRooms(directory, database)])
  expect((await database.read('old', 0, 9999)).map(({ text }) => text)).toEqual(ops)
  write('11.json', [...ops, 'late'])
  await expect(importJsonRooms(directory, database)).rejects.toMatchObject({ code: 'IMPORT_CONFLICT' })
})

it.each([
  ['a lock', 'BEGIN IMMEDIATE', 'COMMIT'],
  [
    'a failed statement',
    "CREATE TRIGGER t AFTER INSERT ON posts BEGIN SELECT RAISE(FAIL, 'no'); END",
    'DROP TRIGGER t',
  ],
])('starts and reads during %s, and commits the writes after it', async (room, fault, repair) => {
  const other = new DatabaseSync(join(directory, 'rooms.db'))
  other.exec(fault)
  const started = await Database.open({ directory, timeoutMs: 20 })
  await expect(database.insert(room, [{ id: 'failed', position: 0 }])).rejects.toThrow()
  expect(await database.latest(room, 9)).toEqual([])
  other.exec(repair)
  expect(await database.insert(room, [{ id: 'a', position: 0 }])).toBe(true)
  expect(await started.latest(room, 9)).toHaveLength(1)
  expect(await started.insert(room, [{ id: 'b', position: 1 }])).toBe(true)
  expect(await database.latest(room, 9)).toHaveLength(2)
  await started.close()
  other.close()
})
