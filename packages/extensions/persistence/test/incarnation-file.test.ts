// The incarnation file is replaced atomically. The test uses a real directory.
import { expect, it } from 'vitest'
import { IncarnationFile } from '../src/data-files.ts'
import { newDirectory } from './directories.ts'

it('a reader of the incarnation file always finds a complete number', async () => {
  const dataDir = await newDirectory()
  const file = new IncarnationFile(dataDir, undefined)
  expect(await file.load()).toBeUndefined()
  await file.save(1)
  const reader = new IncarnationFile(dataDir, undefined)
  let writing = true
  const writes = (async () => {
    for (let number = 2; number <= 60; number++) await file.save(number)
    writing = false
  })()
  let last = 0
  while (writing) {
    const read = await reader.load()
    expect(read).toBeGreaterThanOrEqual(last)
    last = read!
  }
  await writes
  expect(await reader.load()).toBe(60)
})
