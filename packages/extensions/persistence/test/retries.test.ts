// A failed save of the store is logged once and retried. The tests use a real directory, failing renames and manual
// timers.
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { counter, KvStore } from '@hearsay/kv'
import { expect, it, onTestFinished } from 'vitest'
import { StoreFile } from '../src/data-files.ts'
import type { PersistenceSystem } from '../src/host.ts'
import { nodeSystem } from '../src/system.ts'

const INTERVAL_MS = 3_600_000

/**
 * Creates a changed store whose first `failures` saves fail. Backoffs end immediately, and `passInterval` ends the
 * snapshot interval.
 */
async function changedStore(failures: number) {
  const directory = await mkdtemp(join(tmpdir(), 'hearsay-'))
  const pausesMs: number[] = []
  const codes: unknown[] = []
  let failuresLeft = failures
  let endInterval = (): void => {}
  const system: PersistenceSystem = {
    ...nodeSystem,
    arm: (delayMs, run) => {
      if (delayMs === INTERVAL_MS) endInterval = run
      else {
        pausesMs.push(delayMs)
        queueMicrotask(run)
      }
      return () => {}
    },
    disk: {
      ...nodeSystem.disk,
      rename: (from, to) => (failuresLeft-- > 0 ? Promise.reject(new Error('EIO')) : nodeSystem.disk.rename(from, to)),
    },
  }
  const warn = (_message: string, fields: { readonly code: unknown }): void => void codes.push(fields.code)
  const logger = { debug() {}, info() {}, warn, error: warn }
  const store = new KvStore({ writer: 'a', logger: false })
  const file = new StoreFile(directory, store, { snapshotIntervalMs: INTERVAL_MS, logger, system })
  onTestFinished(async () => {
    await file.close()
    await store.close()
    await rm(directory, { recursive: true })
  })
  await file.open()
  await store.update('hits', counter, (hits) => hits.add(1))
  const isSaved = (): boolean => existsSync(join(directory, 'store.snapshot'))
  return { file, pausesMs, codes, isSaved, passInterval: () => endInterval() }
}

it('retries a failed save with backoff instead of waiting for the next interval', async () => {
  const { pausesMs, codes, isSaved, passInterval } = await changedStore(4)
  passInterval()
  await expect.poll(isSaved).toBe(true)
  expect(pausesMs).toHaveLength(4)
  expect(pausesMs).toEqual(pausesMs.toSorted((a, b) => a - b))
  expect(codes).toEqual(['HEARSAY_STORE_UNSAVED'])
})

it('retries a failed final save on close', async () => {
  const { file, codes, isSaved } = await changedStore(2)
  await file.close()
  expect(isSaved()).toBe(true)
  expect(codes).toEqual(['HEARSAY_STORE_UNSAVED'])
})

it('closes even if the disk keeps failing, and warns that the last changes are unsaved', async () => {
  const { file, codes, isSaved } = await changedStore(Number.POSITIVE_INFINITY)
  await file.close()
  expect(isSaved()).toBe(false)
  expect(codes).toEqual(['HEARSAY_STORE_UNSAVED', 'HEARSAY_STORE_UNSAVED'])
})
