// Goal: with `dataDir` the incarnation of a node never goes backwards, and a directory that cannot be used is an error
// at once. Method: real directories. The saved incarnation is higher than the one derived from the current clock.
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { memoryNetwork } from '@hearsay/transport'
import { afterEach, describe, expect, it } from 'vitest'
import type { NodeError } from '../src/errors.ts'
import { failure, start, statuses } from './nodes.ts'

const made: string[] = []
afterEach(async () => {
  for (const directory of made.splice(0)) await rm(directory, { recursive: true, force: true })
})
async function directory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'hearsay-'))
  made.push(path)
  return path
}

const text = (words: string): Uint8Array => new TextEncoder().encode(words)
const fileOf = (dataDir: string): string => join(dataDir, 'incarnation.json')
const saved = async (dataDir: string): Promise<{ incarnation: number }> =>
  JSON.parse(await readFile(fileOf(dataDir), 'utf8'))
const incarnation = (node: Awaited<ReturnType<typeof start>>): number =>
  node.members().find(({ name }) => name === node.name)!.incarnation
const aYearAhead = Math.floor((Date.now() - Date.UTC(2020, 0, 1)) / 1000) + 365 * 86_400

describe('a node with dataDir', () => {
  it('creates the directory and persists its incarnation there', async () => {
    const dataDir = join(await directory(), 'not', 'yet')
    const node = await start({ name: 'a', transport: memoryNetwork(), dataDir })
    const first = incarnation(node)
    // The saved incarnation is ahead of the current one, so that a crash right after an increment is harmless.
    expect((await saved(dataDir)).incarnation).toBeGreaterThan(first)
    expect(await node.updateMeta(text('x'))).toBe('no-peers')
    await node.close()
    expect(await saved(dataDir)).toEqual({ incarnation: first + 1 })
    expect((await readdir(dataDir)).sort()).toEqual(['hearsay-cluster.json', 'incarnation.json'])
  })

  it('starts with a higher incarnation although the clock went back, so that others accept it at once', async () => {
    const dataDir = await directory()
    await writeFile(fileOf(dataDir), JSON.stringify({ incarnation: aYearAhead }))
    const network = memoryNetwork()
    const other = await start({ name: 'other', transport: network })
    for (let run = 1; run <= 3; run++) {
      const node = await start({
        name: 'a',
        transport: network.transport({ address: '10.0.9.9:7946' }),
        dataDir,
        join: [other.address],
      })
      expect(incarnation(node)).toBe(aYearAhead + run)
      expect(statuses(other).a).toBe('alive')
      await node.close()
    }
  })

  it('starts with the clock-based incarnation or initialIncarnation if that exceeds the saved one', async () => {
    const dataDir = await directory()
    await writeFile(fileOf(dataDir), JSON.stringify({ incarnation: 5 }))
    const node = await start({ name: 'a', transport: memoryNetwork(), dataDir, initialIncarnation: 3 })
    expect(incarnation(node)).toBe(6)
    await node.close()
    const later = await start({ name: 'a', transport: memoryNetwork(), dataDir })
    expect(incarnation(later)).toBeGreaterThan(aYearAhead - 366 * 86_400)
  })

  it.each<[string, string]>([
    ['is empty', ''],
    ['is truncated', '{"incarnation":12'],
    ['has another format', '[]'],
    ['has a string for a number', '{"incarnation":"12"}'],
    ['has a fractional number', '{"incarnation":1.5}'],
    ['has a negative number', '{"incarnation":-1}'],
    ['is null', 'null'],
    ['is far too large', `{"incarnation":7${' '.repeat(5000)}}`],
    ['is not text', '\u0000\ufffd'],
  ])('falls back to the clock and warns when the incarnation file %s', async (_name, content) => {
    const dataDir = await directory()
    await writeFile(fileOf(dataDir), content)
    const warned: string[] = []
    const ignore = (): void => {}
    const logger = { debug: ignore, info: ignore, error: ignore, warn: (message: string) => void warned.push(message) }
    const node = await start({ name: 'a', transport: memoryNetwork(), dataDir, logger })
    expect(incarnation(node)).toBeGreaterThan(aYearAhead - 366 * 86_400)
    expect(warned).toContainEqual(expect.stringContaining('saved incarnation'))
    // The file has been rewritten with a valid incarnation.
    expect((await saved(dataDir)).incarnation).toBeGreaterThan(incarnation(node))
  })

  it('ignores a temporary file left by a crash', async () => {
    const dataDir = await directory()
    await writeFile(`${fileOf(dataDir)}.new`, '{"incar')
    await writeFile(fileOf(dataDir), JSON.stringify({ incarnation: aYearAhead }))
    const node = await start({ name: 'a', transport: memoryNetwork(), dataDir })
    expect(incarnation(node)).toBe(aYearAhead + 1)
  })
})

describe('an unusable dataDir', () => {
  const refused = async (dataDir: string): Promise<NodeError> => {
    const error = await failure({ name: 'a', transport: memoryNetwork(), dataDir })
    expect(error).toMatchObject({ name: 'NodeError', code: 'DATA_DIR_UNUSABLE' })
    expect(error.message).toContain(dataDir)
    return error
  }

  it('fails with a code and a cause if the path or a parent is a file', async () => {
    const file = join(await directory(), 'file')
    await writeFile(file, '')
    expect(await refused(file)).toMatchObject({ cause: { code: 'EEXIST' } })
    const code = process.platform === 'win32' ? 'EEXIST' : 'ENOTDIR'
    expect(await refused(join(file, 'below'))).toMatchObject({ cause: { code } })
  })

  it('fails if the incarnation file is a directory', async () => {
    const dataDir = await directory()
    await mkdir(fileOf(dataDir))
    expect(await refused(dataDir)).toMatchObject({ cause: { code: 'EISDIR' } })
  })

  // A privileged user can write to a read-only directory.
  it('fails if the directory cannot be created', async () => {
    const path = process.platform === 'win32' ? join(await directory(), 'invalid?') : '/proc/hearsay'
    expect((await refused(path)).cause).toMatchObject({ code: expect.stringMatching(/^E/) })
  })

  it('is an invalid option if it is not a path', async () => {
    for (const dataDir of ['', 7, null] as string[]) {
      const error = await failure({ transport: memoryNetwork(), dataDir })
      expect(error.problems.map(({ path }) => path)).toEqual(['dataDir'])
    }
  })
})

describe('the dataDir lock', () => {
  const options = (dataDir: string) => ({ name: 'a', transport: memoryNetwork(), dataDir })

  it('rejects a second node, naming the first, until the first is closed', async () => {
    const dataDir = await directory()
    const first = await start({ ...options(dataDir), name: 'first' })
    const error = await failure(options(dataDir))
    expect(error).toMatchObject({ name: 'NodeError', code: 'DATA_DIR_IN_USE' })
    expect(error.message).toContain(`dataDir ${dataDir} is used by node "first", process ${process.pid} on `)
    expect(error.message).toContain('give each member its own directory')
    expect(first.members()).toHaveLength(1)
    await first.close()
    expect((await readdir(dataDir)).sort()).toEqual(['hearsay-cluster.json', 'incarnation.json'])
    await start(options(dataDir))
  })

  it('is released when startup fails', async () => {
    const dataDir = await directory()
    const nowhere = { requireJoin: true, join: ['10.9.9.9:1'], joinTimeoutMs: 50 }
    expect((await failure({ ...options(dataDir), ...nowhere })).code).toBe('JOIN_FAILED')
    expect(await readdir(dataDir)).not.toContain('in-use.json')
  })
})
