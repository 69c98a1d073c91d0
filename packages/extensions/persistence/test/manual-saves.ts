/** A store file on an in-memory disk, whose periodic saves happen on request. */
import type { KvStore } from '@hearsay/kv'
import { StoreFile } from '../src/data-files.ts'
import { nodeSystem } from '../src/system.ts'
import { type Files, MemoryDisk } from './memory-disk.ts'

export async function openStoreFile(store: KvStore, files?: Files, failsAfter = Number.POSITIVE_INFINITY) {
  const disk = new MemoryDisk(files)
  disk.failsAfter = failsAfter
  const warnings: { readonly code: unknown; readonly file?: unknown }[] = []
  const warn = (_message: string, fields: (typeof warnings)[number]): void => void warnings.push(fields)
  let endPause = (): void => {}
  let onPause = (): void => {}
  let isClosing = false
  const arm = (_delayMs: number, run: () => void) => {
    if (isClosing) queueMicrotask(run)
    endPause = run
    onPause()
    return () => {}
  }
  const file = new StoreFile('/data', store, {
    snapshotIntervalMs: 5000,
    logger: { debug() {}, info() {}, warn, error: warn },
    system: { ...nodeSystem, arm, disk: disk.disk },
  })
  await file.open()
  return {
    disk,
    warnings,
    /** Saves the store, and returns the number of bytes written. */
    async save(): Promise<number> {
      const before = disk.writtenBytes
      await new Promise<void>((resolve) => {
        onPause = resolve
        endPause()
      })
      return disk.writtenBytes - before
    },
    close(): Promise<void> {
      isClosing = true
      return file.close()
    },
  }
}
