import { EventStream } from '@hearsay/runtime'

/** Notifies watchers that a key has changed. Unread changes are coalesced. */
export class ChangeSignals {
  readonly #watchers = new Set<{ readonly key: string; readonly stream: EventStream<string> }>()

  /** Yields the key after each change, until one of the signals aborts. */
  watch(key: string, signals: readonly AbortSignal[]): AsyncIterableIterator<string> {
    const stream = new EventStream<string>({ signals, capacity: () => 1, onEnd: () => this.#watchers.delete(watcher) })
    const watcher = { key, stream }
    if (!signals.some(({ aborted }) => aborted)) this.#watchers.add(watcher)
    return stream
  }

  notify(key: string): void {
    for (const watcher of this.#watchers) if (watcher.key === key) watcher.stream.push(key)
  }
}
