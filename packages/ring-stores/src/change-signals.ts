import { EventStream } from '@hearsay/runtime'

/** Tells watchers that a key has changed. Changes that a watcher has not read yet count as one. */
export class ChangeSignals {
  readonly #watchers = new Set<{ readonly key: string; readonly stream: EventStream<string> }>()

  /** Ends when one of the signals aborts. */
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
