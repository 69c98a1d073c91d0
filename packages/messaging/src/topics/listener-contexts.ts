/**
 * The asynchronous context of topic listeners. It inherits nothing from the code that triggered the delivery, and holds
 * only the listener's topic, so that `publish` can detect which topic it would block by waiting.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { type Detached, detached, detachedWith } from '@hearsay/runtime/internal'

/**
 * Maximum number of cached async contexts. They are reused because creating one costs more than delivering a message.
 */
const CACHED_CONTEXTS = 4096

/**
 * The storage is shared by all nodes in the process, because each `AsyncLocalStorage` slows every promise before
 * Node.js 24.
 */
const storage = new AsyncLocalStorage<{ readonly owner: ListenerContexts; readonly topic: string }>()

export class ListenerContexts {
  readonly #byTopic = new Map<string, Detached>()
  /**
   * Whether the node has published. Until then, listeners run in an empty context, which avoids the cost of
   * `AsyncLocalStorage`.
   */
  isPublishing = false

  /** The topic of the local listener in whose async context the current call runs, if any. */
  get currentTopic(): string | undefined {
    const store = storage.getStore()
    return store?.owner === this ? store.topic : undefined
  }

  of(topic: string): Detached {
    if (!this.isPublishing) return detached
    let context = this.#byTopic.get(topic)
    if (context === undefined) {
      if (this.#byTopic.size >= CACHED_CONTEXTS) this.#byTopic.clear()
      context = detachedWith(storage, { owner: this, topic })
      this.#byTopic.set(topic, context)
    }
    return context
  }
}
