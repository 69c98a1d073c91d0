// A data directory is private, belongs to one cluster, and touches only its own files. The tests use real directories.
import { chmod, mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { TokensFile } from '../src/data-files.ts'
import { contentOf, FILLED, failure, modeOf, newPath, open } from './directories.ts'

const namesIn = async (path: string): Promise<string[]> => (await readdir(path, { recursive: true })).sort()

async function filled(label?: string): Promise<string> {
  const path = await newPath()
  const member = await open(path, { label })
  await member.fill()
  await member.close()
  return path
}

describe.skipIf(process.platform === 'win32')('modes', () => {
  it('are private even if the umask allows everything', async () => {
    const path = join(await newPath(), 'inner')
    const umask = process.umask(0)
    onTestFinished(() => void process.umask(umask))
    await (await open(path)).fill()
    const names = await namesIn(path)
    expect(names).toEqual(expect.arrayContaining(['in-use.json', 'store.snapshot.spare.new', 'tokens/ring/a.json']))
    for (const name of ['..', '.', ...names]) {
      const isDirectory = (await stat(join(path, name))).isDirectory()
      expect(await modeOf(path, name), name).toBe(isDirectory ? 0o700 : 0o600)
    }
  })

  it('of existing files become private at the start, but those of the application stay', async () => {
    const path = await filled()
    const own = [
      'store.snapshot',
      'incarnation.json',
      'deletions-1-1.log',
      'tokens/ring/a.json',
      'store.snapshot.damaged',
    ]
    const others = ['app.db', 'tokens/ring/oauth.json']
    for (const name of ['store.snapshot.damaged', ...others]) await writeFile(join(path, name), '{}')
    for (const name of [...own, ...others, '.']) await chmod(join(path, name), 0o755)
    await open(path)
    for (const name of own) expect(await modeOf(path, name), name).toBe(0o600)
    for (const name of [...others, '.']) expect(await modeOf(path, name), name).toBe(0o755)
  })

  it.each([
    [0o400, 0o400],
    [0o666, 0o600],
  ])('are never widened by a save: %i becomes %i', async (given, expected) => {
    const path = await newPath()
    const member = await open(path)
    await member.fill()
    await chmod(join(path, 'store.snapshot'), given)
    for (const key of ['a', 'b', 'c']) {
      await member.set(key)
      await member.save()
      expect(await modeOf(path, 'store.snapshot')).toBe(expected)
    }
  })

  it('of a standalone tokens file become private when it is read or set aside', async () => {
    const path = await newPath()
    const file = new TokensFile(path, 'a', undefined)
    for (const [text, name] of [
      ['{"tokens":[1]}', path],
      ['{"tok', `${path}.damaged`],
    ] as const) {
      await writeFile(path, text)
      await chmod(path, 0o644)
      await file.load()
      expect(await modeOf(name)).toBe(0o600)
    }
  })

  it('are not required of a volume that refuses chmod', async () => {
    const path = await newPath()
    const member = await open(path, {}, { chmod: failure('EPERM') })
    await member.fill()
    await member.close()
    expect(await contentOf(path)).toEqual(FILLED)
  })
})

describe('the label', () => {
  it.each([
    ['staging', 'prod'],
    ['staging', undefined],
    [undefined, 'prod'],
  ])('%s refuses a start under %s, and nothing changes', async (recorded, label) => {
    const path = await filled(recorded)
    await writeFile(join(path, 'store.snapshot.new'), '')
    const before = [await namesIn(path), (await stat(path)).mtimeMs]
    await expect(open(path, { label })).rejects.toMatchObject({
      code: 'DATA_DIR_FOREIGN',
      message: expect.stringContaining(`delete ${join(path, 'hearsay-cluster.json')}`),
    })
    expect([await namesIn(path), (await stat(path)).mtimeMs]).toEqual(before)
  })

  it('is adopted by a directory without a record', async () => {
    const path = await filled()
    await rm(join(path, 'hearsay-cluster.json'))
    expect(await contentOf(path, { label: 'prod' })).toEqual(FILLED)
    await expect(open(path)).rejects.toMatchObject({ code: 'DATA_DIR_FOREIGN' })
  })

  it('changes in three restarts', async () => {
    const path = await filled('old')
    expect(await contentOf(path, { label: 'old', labelMode: 'ignore' })).toEqual(FILLED)
    expect(await contentOf(path, { label: 'new', labelMode: 'ignore' })).toEqual(FILLED)
    expect(await contentOf(path, { label: 'new' })).toEqual(FILLED)
    await expect(open(path, { label: 'old' })).rejects.toMatchObject({ code: 'DATA_DIR_FOREIGN' })
  })

  it.each(['', 'null', '{"label":1}', ' '.repeat(5000)])('is not guessed from corrupt record %#', async (text) => {
    const path = await filled()
    await writeFile(join(path, 'hearsay-cluster.json'), text)
    await expect(open(path)).rejects.toThrow('has a corrupt record of its cluster')
  })
})

describe("an application's files", () => {
  it('survive a start that removes the temporary files of a killed process', async () => {
    const path = await newPath()
    const others = ['a.new', 'store.snapshot.mine.new', 'my-incarnation.json.new', 'tokens/ring/oauth.json']
    const drafts = ['store.snapshot.spare.new.new', 'store.snapshot.link.new', 'deletions-1-2.log.new']
    for (const name of [...others, ...drafts]) {
      await mkdir(dirname(join(path, name)), { recursive: true })
      await writeFile(join(path, name), 'content')
    }
    const member = await open(path)
    expect(await (member.tokens as TokensFile).loadOfAnyId()).toBeUndefined()
    await member.close()
    for (const name of others) expect(await readFile(join(path, name), 'utf8')).toBe('content')
    expect((await readdir(path)).filter((name) => drafts.includes(name))).toEqual([])
  })

  it('are not replaced by the lock', async () => {
    const path = await filled()
    await writeFile(join(path, 'in-use.json'), '{"ports":[80]}')
    await expect(open(path)).rejects.toThrow("in-use.json is another program's file")
    expect(await readFile(join(path, 'in-use.json'), 'utf8')).toBe('{"ports":[80]}')
  })
})
