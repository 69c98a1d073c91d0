/** The entries of all members, by name and key, and their watchers. */
import { EventStream } from '@hearsay/runtime'
import { PendingDiff } from './pending-diff.ts'
import { type Entry, Room } from './room.ts'
import type { PresenceDiff } from './types.ts'

interface Watcher {
  readonly pending: PendingDiff
  readonly stream: EventStream<PresenceDiff, void>
}

export class View {
  /** The rooms by name. Empty rooms are removed. */
  readonly #rooms = new Map<string, Room>()
  /** The watchers by name. Empty sets are removed. */
  readonly #watchers = new Map<string, Set<Watcher>>()
  readonly #changed = new Set<Watcher>()
  readonly #closed = new AbortController()

  get rooms(): ReadonlyMap<string, Room> {
    return this.#rooms
  }

  room(name: string): Room | undefined {
    return this.#rooms.get(name)
  }

  /** Adds an entry. Watchers are notified at the next {@link flush}. */
  add(entry: Entry): void {
    const room = this.#rooms.getOrInsertComputed(entry.name, () => new Room())
    room.add(entry)
    for (const watcher of this.#watchers.get(entry.name) ?? []) {
      watcher.pending.joined(entry)
      this.#changed.add(watcher)
    }
  }

  /** Removes an entry. Watchers are notified at the next {@link flush}. */
  remove(entry: Entry): void {
    const room = this.#rooms.get(entry.name)
    if (room === undefined) return
    room.remove(entry)
    if (room.size === 0) this.#rooms.delete(entry.name)
    for (const watcher of this.#watchers.get(entry.name) ?? []) {
      watcher.pending.left(entry)
      this.#changed.add(watcher)
    }
  }

  /** Notifies the watchers. All changes since the previous flush are delivered as one diff. */
  flush(): void {
    if (this.#changed.size === 0) return
    for (const { stream } of this.#changed) stream.push()
    this.#changed.clear()
  }

  watch(name: string, signal: AbortSignal | undefined): AsyncIterableIterator<PresenceDiff> {
    const pending = new PendingDiff()
    const watchers = this.#watchers.get(name) ?? new Set()
    const stream = new EventStream<PresenceDiff, void>({
      signals: [signal, this.#closed.signal],
      keepsWaiting: false,
      buffer: { push: () => true, shift: () => pending.take(this.#rooms.get(name)) },
      onEnd: () => {
        watchers.delete(watcher)
        if (watchers.size === 0) this.#watchers.delete(name)
      },
    })
    const watcher: Watcher = { pending, stream }
    if (!signal?.aborted && !this.#closed.signal.aborted) this.#watchers.set(name, watchers.add(watcher))
    return stream.reader()
  }

  /** Ends the watchers and forgets all entries. */
  close(): void {
    this.#closed.abort()
    this.#rooms.clear()
  }
}
