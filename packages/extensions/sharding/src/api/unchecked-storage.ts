/** Refuses a wrapper that hides the ready-made storage, since the hosts could not compare their tables. */
import { type Frame, runningFrame } from '../calls/call-chain.ts'
import type { Settings } from '../options.ts'
import { onStoredRow } from '../row-versions.ts'

/** The callbacks that have read a row of the ready-made storage, and those that have written one. */
const readers = new WeakSet<Frame>()
const writers = new WeakSet<Frame>()

onStoredRow(({ isCheckable }) => {
  const frame = runningFrame()
  if (frame) (isCheckable ? readers : writers).add(frame)
})

const hiddenStorageError = (): Error =>
  new TypeError(
    'load and save wrap the ready-made storage, whose table cannot be checked through them. Spread the storage first, as in { ...storage, load, save }',
  )

/**
 * For options that have no part of the storage. A `save` that writes through it is a wrapper. A `load` that reads it
 * may instead be migrating its rows, so that counts only if the state also has the storage's version.
 */
export function refusingUncheckedStorage(settings: Settings): Settings {
  const { load, save, version } = settings
  if (!save) return settings
  const hasStorageVersion = version === '_etag' || version === '_version'
  let isWrapper = false
  return {
    ...settings,
    async load(key) {
      const state = await load(key)
      isWrapper ||= hasStorageVersion && readers.has(runningFrame()!)
      if (isWrapper) throw hiddenStorageError()
      return state
    },
    async save(key, state) {
      const isSaved = await save(key, state)
      isWrapper ||= writers.has(runningFrame()!)
      if (isWrapper) throw hiddenStorageError()
      return isSaved
    },
  }
}
