// Goal: only one node at a time uses a directory, and the lock of a dead process does not block the next one.
// Method: real directories, with lock files as other processes leave them. The daemon's tests kill real processes.
import { readdir, readFile, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { KvStore, register } from '@hearsay/kv'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { DataDir, type DataDirOptions } from '../src/index.ts'
import { SILENCE_MS } from '../src/lock.ts'
import { isSurelyDead, ownProcess } from '../src/system.ts'
import { newDirectory } from './directories.ts'

const fileOf = (dataDir: string): string => join(dataDir, 'in-use.json')

async function open(path: string, options: Partial<DataDirOptions> = {}) {
  const store = new KvStore()
  const dataDir = new DataDir({ path, name: 'a', store, logger: false, ...options })
  const close = async (): Promise<void> => {
    await store.close()
    await dataDir.close()
  }
  onTestFinished(close)
  return { store, close, opened: await dataDir.open() }
}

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
  it('is acquired by exactly one of many nodes that start after its holder died', async () => {
    const dataDir = await newDirectory()
    await writeFile(fileOf(dataDir), left({ pid: 2 ** 30 }))
    const starts = await Promise.all(Array.from({ length: 6 }, (_, index) => open(dataDir, { name: `n${index}` })))
    expect(starts.filter(({ opened }) => opened.ok)).toHaveLength(1)
    expect((await readdir(dataDir)).sort()).toEqual(['hearsay-cluster.json', 'in-use.json'])
  })

  it('is taken over after three seconds from an unresponsive process in another container, or if the file is damaged', async () => {
    const takeOver = async (text: string): Promise<void> => {
      const dataDir = await newDirectory()
      await writeFile(fileOf(dataDir), text)
      const began = performance.now()
      await open(dataDir)
      expect(performance.now() - began).toBeGreaterThan(SILENCE_MS - 1)
      expect(JSON.parse(await readFile(fileOf(dataDir), 'utf8'))).toMatchObject({ node: 'a', pid: process.pid })
    }
    await Promise.all([left(elsewhere), '', '{"pid":1'].map(takeOver))
  })

  it('cannot be taken over while a process in another container keeps refreshing it', async () => {
    const dataDir = await newDirectory()
    await writeFile(fileOf(dataDir), left({ ...elsewhere, pid: 1, host: 'far' }))
    const beating = setInterval(() => void utimes(fileOf(dataDir), new Date(), new Date()), 500)
    const { opened } = await open(dataDir)
    clearInterval(beating)
    expect(opened).toEqual({ ok: false, holder: expect.stringContaining('node "gone", process 1 on far, since 2026') })
  })

  it('stops a node from writing once another process has taken it over', async () => {
    const dataDir = await newDirectory()
    const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() }
    const { store, close } = await open(dataDir, { logger, snapshotIntervalMs: 10 })
    await writeFile(fileOf(dataDir), left(elsewhere))
    await vi.waitFor(
      () => expect(logger.error).toHaveBeenCalledWith(expect.stringContaining('dataDir'), expect.anything()),
      10_000,
    )
    await store.update('k', register, (value) => value.set(1))
    await expect(close()).rejects.toMatchObject({ code: 'WRITES_UNCONFIRMED' })
    expect((await readdir(dataDir)).sort()).toEqual(['hearsay-cluster.json', 'in-use.json'])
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
