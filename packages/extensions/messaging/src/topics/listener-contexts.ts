/**
 * The asynchronous context of topic listeners. It inherits nothing from the code that triggered the delivery, and holds
 * only the listener's subscription, so that `publish` can detect which listener it would block by waiting.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { type Detached, detachedWith } from '@hearsay/runtime/internal'

/** The subscription whose listener calls `publish`. */
export interface Origin {
  readonly topic: string
  /** The listener's context, once it has had a delivery. Creating one costs more than delivering a message. */
  context: Detached | undefined
  /** Called when such a call begins to wait for a paused topic. */
  waitBegan(): void
}

const storage = new AsyncLocalStorage<{ readonly owner: ListenerContexts; readonly origin: Origin }>()

export class ListenerContexts {
  /** The subscription of the local listener in whose async context the current call runs, if any. */
  get current(): Origin | undefined {
    const store = storage.getStore()
    return store?.owner === this ? store.origin : undefined
  }

  of(origin: Origin): Detached {
    origin.context ??= detachedWith(storage, { owner: this, origin })
    return origin.context
  }
}
