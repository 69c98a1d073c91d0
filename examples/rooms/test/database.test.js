import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { Database } from '../src/database.js'

const directory = mkdtempSync(join(tmpdir(), 'hearsay-rooms-'))
const database = new Database(directory)

afterAll(() => rmSync(directory, { recursive: true, force: true }))

it('loads the newest version of a room', async () => {
  const room = await database.load('lobby')
  expect(room).toEqual({ version: 0, ops: [] })
  for (let op = 0; op < 11; op++) {
    room.ops.push(op)
    expect(await database.save('lobby', room)).toBe(true)
  }
  expect(await database.load('lobby')).toEqual({ version: 11, ops: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10] })
})

it('saves only one of two copies of the same version', async () => {
  const copies = [await database.load('split'), await database.load('split')]
  for (const [index, copy] of copies.entries()) copy.ops.push(index)
  const results = await Promise.all(copies.map((copy) => database.save('split', copy)))
  expect(results.toSorted()).toEqual([false, true])
  expect((await database.load('split')).ops).toEqual([results.indexOf(true)])
})
