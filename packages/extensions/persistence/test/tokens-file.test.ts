// Goal: tokens outlive a process, and a damaged file is never lost.
// Method: real directories.
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { TokensFile } from '../src/data-files.ts'

let directory: string
let warnings: object[]
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'hearsay-'))
  warnings = []
})
afterEach(() => rm(directory, { recursive: true, force: true }))

function fileOf(instanceId: string, path = join(directory, 'tokens')): TokensFile {
  const warn = (_message: string, fields?: object): void => void warnings.push(fields ?? {})
  return new TokensFile(path, instanceId, { debug() {}, info() {}, warn, error: warn })
}

describe('tokens in a file', () => {
  it('are loaded again by the same instance', async () => {
    const file = fileOf('a', join(directory, 'not', 'yet', 'tokens'))
    expect(await file.load()).toBeUndefined()
    await Promise.all([file.save(Uint32Array.of(9)), file.save(Uint32Array.of(1, 5))])
    expect(await file.load()).toEqual(Uint32Array.of(1, 5))
    await file.remove()
    await file.remove()
    expect(await file.load()).toBeUndefined()
    expect(warnings).toEqual([])
  })

  it('keep their previous values after a crash during a save', async () => {
    const file = fileOf('a')
    await file.save(Uint32Array.of(1, 5))
    // Leave a partial temporary file, as a crash during a write would.
    await writeFile(join(directory, 'tokens.new'), '{"tokens":[7')
    expect(await file.load()).toEqual(Uint32Array.of(1, 5))
  })

  it('that are damaged are renamed, and the log names the instance', async () => {
    const damaged = ['{"tokens":[7', '{"tokens":[4294967296]}']
    for (const text of damaged) {
      await writeFile(join(directory, 'tokens'), text)
      expect(await fileOf('a').load()).toBeUndefined()
    }
    await fileOf('a').save(Uint32Array.of(3))
    const aside = ['tokens.damaged', 'tokens.damaged-2']
    expect((await readdir(directory)).sort()).toEqual(['tokens', ...aside])
    expect(await Promise.all(aside.map((name) => readFile(join(directory, name), 'utf8')))).toEqual(damaged)
    expect(warnings).toMatchObject(aside.map((name) => ({ instance: 'a', file: join(directory, name) })))
  })

  it('of another instance are rejected and left in place', async () => {
    await fileOf('a').save(Uint32Array.of(3))
    await expect(fileOf('b').load()).rejects.toMatchObject({
      code: 'TOKENS_FILE_FOREIGN',
      message: `${join(directory, 'tokens')}: the tokens file belongs to "a", not "b". Give each instance its own file, or delete it if that instance is gone`,
    })
    expect(await fileOf('a').load()).toEqual(Uint32Array.of(3))
  })

  it("report the file system's error when they cannot be accessed", async () => {
    await expect(fileOf('a', directory).load()).rejects.toMatchObject({ code: 'EISDIR' })
  })
})
