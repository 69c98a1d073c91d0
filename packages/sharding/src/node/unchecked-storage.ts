/** Refuses a wrapper that hides the ready-made storage, since the hosts could not compare their tables. */
import { type Frame, runningFrame } from '../calls/call-chain.ts'
import type { Settings } from '../options.ts'
import { onStoredRow } from '../row-versions.ts'

/** The callbacks that have called `load` of the ready-made storage. */
const loadingFrames = new WeakSet<Frame>()

onStoredRow(({ isCheckable }) => {
  const frame = runningFrame()
  if (frame && isCheckable) loadingFrames.add(frame)
})

/** For options that have no part of the storage. Other databases also have an `_etag`, so only a load can tell. */
export function refusingUncheckedStorage(settings: Settings): Settings {
  const { load, save, version } = settings
  if (!save || (version !== '_etag' && version !== '_version')) return settings
  return {
    ...settings,
    async load(key) {
      const state = await load(key)
      if (!loadingFrames.has(runningFrame()!)) return state
      throw new TypeError(
        'load and save wrap the ready-made storage, whose table cannot be checked through them. Remove version, and spread the storage first, as in { ...storage, load, save }',
      )
    },
  }
}
