import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { Database } from '../src/database.js'
import { importJsonRooms } from '../src/import-json.js'
import { testDatabase } from './database-contract.js'

const directory = mkdtempSync(join(tmpdir(), 'hearsay-rooms-'))
const database = await Database.open({ directory })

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
