// Goal: only one node at a time uses a directory, and the lock of a dead process does not block the next one.
// Method: real directories, with lock files as other processes leave them. The daemon's tests kill real processes.
import { mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { register } from '@hearsay/kv'
import { isSurelyDead, ownProcess, SILENCE_MS } from '@hearsay/persistence/internal'
import { memoryNetwork } from '@hearsay/transport'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { NodeOptions } from '../src/options.ts'
import { failure, soon, start } from './nodes.ts'

const made: string[] = []
afterEach(async () => {
  for (const directory of made.splice(0)) await rm(directory, { recursive: true, force: true })
})
async function directory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'hearsay-'))
  made.push(path)
  return path
}

const fileOf = (dataDir: string): string => join(dataDir, 'in-use.json')
const options = (dataDir: string, more: NodeOptions = {}): NodeOptions => ({
  name: 'a',
  transport: memoryNetwork(),
  dataDir,
  ...more,
})
/** Returns the content of a lock file left by a dead process. */
const left = (more: object = {}): string => {
  const { began, ...own } = ownProcess()
  return JSON.stringify({
    node: 'gone',
    ...own,
    began: `${began}0`,
    since: '2026-01-01T00:00:00.000Z',
    id: 'x',
    ...more,
  })
}
const elsewhere = { place: 'another container' }
const linux = process.platform === 'linux'

describe('the dataDir lock', () => {
  it('rejects a second node, naming the first, until the first is closed', async () => {
    const dataDir = await directory()
    const first = await start(options(dataDir, { name: 'first' }))
    const error = await failure(options(dataDir))
    expect(error).toMatchObject({ name: 'NodeError', code: 'DATA_DIR_IN_USE' })
    expect(error.message).toContain(`dataDir ${dataDir} is used by node "first", process ${process.pid} on `)
    expect(error.message).toContain('give each node its own directory')
    expect(first.members()).toHaveLength(1)
    await first.close()
    expect((await readdir(dataDir)).sort()).toEqual(['hearsay-cluster.json', 'incarnation.json'])
    await start(options(dataDir))
  })

  it('is released when startup fails', async () => {
    const dataDir = await directory()
    const nowhere = { requireJoin: true, join: ['10.9.9.9:1'], joinTimeoutMs: 50 }
    expect((await failure(options(dataDir, nowhere))).code).toBe('JOIN_FAILED')
    expect(await readdir(dataDir)).not.toContain('in-use.json')
  })

  it('is acquired by exactly one of many nodes that start after its holder died', async () => {
    const dataDir = await directory()
    await writeFile(fileOf(dataDir), left({ pid: 2 ** 30 }))
    const starts = await Promise.allSettled(
      Array.from({ length: 6 }, (_, index) => start(options(dataDir, { name: `n${index}` }))),
    )
    expect(starts.filter(({ status }) => status === 'fulfilled')).toHaveLength(1)
    for (const each of starts) if (each.status === 'rejected') expect(each.reason.code).toBe('DATA_DIR_IN_USE')
    expect((await readdir(dataDir)).sort()).toEqual(['hearsay-cluster.json', 'in-use.json', 'incarnation.json'])
  })

  it('is taken over after three seconds from an unresponsive process in another container, or if the file is damaged', async () => {
    const takeOver = async (text: string): Promise<void> => {
      const dataDir = await directory()
      await writeFile(fileOf(dataDir), text)
      const began = performance.now()
      await start(options(dataDir))
      expect(performance.now() - began).toBeGreaterThan(SILENCE_MS - 1)
      expect(JSON.parse(await readFile(fileOf(dataDir), 'utf8'))).toMatchObject({ node: 'a', pid: process.pid })
    }
    await Promise.all([left(elsewhere), '', '{"pid":1'].map(takeOver))
  })

  it('cannot be taken over while a process in another container keeps refreshing it', async () => {
    const dataDir = await directory()
    await writeFile(fileOf(dataDir), left({ ...elsewhere, pid: 1, host: 'far' }))
    const beating = setInterval(() => void utimes(fileOf(dataDir), new Date(), new Date()), 500)
    const error = await failure(options(dataDir))
    clearInterval(beating)
    expect([error.code, error.message]).toEqual([
      'DATA_DIR_IN_USE',
      expect.stringContaining('node "gone", process 1 on far, since 2026'),
    ])
  })

  it('stops a node from writing once another process has taken it over', async () => {
    const dataDir = await directory()
    const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() }
    const node = await start(options(dataDir, { logger, snapshotIntervalMs: 10 }))
    await writeFile(fileOf(dataDir), left(elsewhere))
    await soon(() => expect(logger.error).toHaveBeenCalledWith(expect.stringContaining('dataDir'), expect.anything()))
    await node.kv.update('k', register, (value) => value.set(1))
    await node.close()
    expect((await readdir(dataDir)).sort()).toEqual(['hearsay-cluster.json', 'in-use.json', 'incarnation.json'])
    expect(await readFile(fileOf(dataDir), 'utf8')).toBe(left(elsewhere))
  })
})

describe('the holder of a dataDir lock', () => {
  it('is considered dead if its PID does not exist, unless it ran in another container', () => {
    const own = ownProcess()
    expect(isSurelyDead(own)).toBe(false)
    expect(isSurelyDead({ ...own, pid: 2 ** 30 })).toBe(true)
    expect(isSurelyDead({ ...own, pid: 2 ** 30, ...elsewhere })).toBe(false)
  })
  it.runIf(linux)('is considered dead if its PID has been reused', () => {
    const own = ownProcess()
    expect(isSurelyDead({ ...own, began: '1' })).toBe(true)
    expect(isSurelyDead({ ...own, began: undefined })).toBe(false)
  })
})
