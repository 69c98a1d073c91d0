/**
 * Saves the store as soon as a durable entry appears, disappears or changes its tokens. Writes follow the new ring at
 * once, so a crash of all members before the next periodic save would bring back a ring that does not find them.
 */
import { movesDurableEntry } from '../instances/durable-entries.ts'
import { ringDesc } from '../instances/merge-and-tombstones.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import type { RingStore } from '../options/ring-options.ts'

type Listener = (change: { readonly key: string; readonly value: unknown }) => void

interface SavedStore extends Pick<RingStore, 'files'> {
  on(type: 'change', listener: Listener, filter: (change: { readonly type: { codecId: string } }) => boolean): unknown
  off(type: 'change', listener: Listener): unknown
}

/** Returns a function that stops the saves. */
export function saveDurableEntries(store: SavedStore): () => void {
  const seen = new Map<string, RingDesc>()
  const onChange: Listener = ({ key, value }) => {
    if (!store.files || !(value instanceof RingDesc)) return void seen.delete(key)
    // The data directory reports a failed save, and retries it.
    if (movesDurableEntry(seen.get(key) ?? RingDesc.empty, value)) store.files.save().catch(() => {})
    seen.set(key, value)
  }
  store.on('change', onChange, ({ type }) => type.codecId === ringDesc.codecId)
  return () => void store.off('change', onChange)
}
