/**
 * The store's side of a session with one process. Its messages bypass the session's queue, in which a call waits until
 * the process has the caller's earlier writes. It involves no third member, and so does not depend on the route by
 * which those writes are replicated.
 */
import { Fifo } from '@hearsay/runtime/internal'
import { type Check, FRAGMENT, Fragments, fragmentsOf, type SyncMessage } from './messages.ts'

/** Maximum number of unsent replies. Further ones are dropped, and their requests are repeated. */
export const MAX_UNSENT_REPLIES = 1024

/** What the store provides to messaging, so that a call is handled after its sender's earlier writes. */
export interface WriteOrder {
  /** The number of local writes so far. */
  count(): number
  /** Opens the channel to one process of a member. `wake` is called when it may have another message. */
  open(member: string, wake: () => void): Pick<Channel, keyof Channel>
}

/** The parts of a store that a {@link Channel} depends on. */
export interface ChannelStore {
  /** The number of local writes so far. */
  count(): number
  /** Returns the encoded writes after the first `count`, if they are few enough to be merged on arrival. */
  smallWritesAfter(count: number): Uint8Array | undefined
  /** Resolves when the process has merged or rejected the writes after the first `count`. */
  syncAfter(count: number): Promise<unknown>
  /** Merges pairs, which the callee may keep: before it returns if `isImmediate`, and otherwise in slices. */
  merge(pairs: Uint8Array, isImmediate: boolean): void
  /** Resolves with the reply to a check, once everything that was received before it is merged. */
  answer(check: Check & { readonly id: number }): Promise<Uint8Array>
  onTaken(sizeBytes: number): void
  onInvalid(): void
}

interface Outgoing {
  readonly fragments: Iterator<Uint8Array, void>
  readonly resolve?: () => void
  readonly reject?: (cause: unknown) => void
}

export class Channel {
  // Invariants: `sentCount` never decreases, and is at most the store's count. `#received` is set only while
  // `#isAnswering`.
  /** The number of local writes that the process has merged or rejected by the time it reads the next frame. */
  sentCount = 0
  /** Settles with the latest check. A process answers only its latest check, so the next one has to wait. */
  lastCheck: Promise<unknown> = Promise.resolve()
  /** The number of large values that have been queued, so that concurrent syncs need not both send one. */
  largeCount = 0
  readonly #store: ChannelStore
  readonly #wake: () => void
  readonly #fragments = new Fragments()
  readonly #replies = new Fifo<Uint8Array>()
  readonly #outgoing = new Fifo<Outgoing>()
  #isSyncing = false
  #isClosed = false
  /** The latest check of the other side, which supersedes any earlier one. */
  #received: (Check & { readonly id: number }) | undefined
  #isAnswering = false

  /** `wake` is called when {@link take} may have another message. */
  constructor(store: ChannelStore, wake: () => void) {
    this.#store = store
    this.#wake = wake
  }

  get hasMessages(): boolean {
    return this.#replies.length + this.#outgoing.length > 0
  }

  /** Queues a message, or the bytes of one that needs no fragments. Resolves when the session has taken it. */
  send(message: SyncMessage | Uint8Array): Promise<void> {
    if (this.#isClosed) return Promise.reject(new Error('the process has ended'))
    const fragments = message instanceof Uint8Array ? [message].values() : fragmentsOf(message)
    return new Promise((resolve, reject) => {
      this.#outgoing.push({ fragments, resolve, reject })
      this.#wake()
    })
  }

  /** Queues a reply ahead of this side's own messages, which may take long. */
  reply(bytes: Uint8Array): void {
    if (this.#replies.length < MAX_UNSENT_REPLIES) this.#replies.push(bytes)
    this.#wake()
  }

  /** Returns the next message, if one is ready. `isAwaited` says that a call waits for {@link sentCount} to grow. */
  take(isAwaited: boolean): Uint8Array | undefined {
    if (isAwaited && !this.#isSyncing) this.#sendWrites()
    if (this.#replies.length > 0) return this.#replies.shift()
    for (let first = this.#outgoing.first; first; first = this.#outgoing.first) {
      const { value } = first.fragments.next()
      if (value) this.#store.onTaken(value.length)
      if (value) return value
      this.#outgoing.shift()!.resolve?.()
    }
    return undefined
  }

  /** Handles a borrowed store message. Returns false if it is of another kind. */
  receive(bytes: Uint8Array): boolean {
    if (bytes[0] !== FRAGMENT) return false
    let message: SyncMessage | undefined
    try {
      message = this.#fragments.add(bytes)
    } catch {
      this.#store.onInvalid()
    }
    if (message === undefined) return true
    if ('pairs' in message) this.#store.merge(message.pairs, message.type === 'immediate')
    else {
      this.#received = message
      if (!this.#isAnswering) void this.#answer()
    }
    return true
  }

  /** Fails the syncs whose messages are queued. The next call starts another. */
  abandonSending(): void {
    for (let count = this.#outgoing.length; count > 0; count--) {
      const outgoing = this.#outgoing.shift()!
      if (outgoing.reject) outgoing.reject(new Error('the connection was lost'))
      // `sentCount` already includes these writes.
      else this.#outgoing.push(outgoing)
    }
  }

  /** Frees a message that has arrived in part. */
  discardUnfinished(): void {
    this.#fragments.discard()
  }

  close(): void {
    this.#isClosed = true
    this.abandonSending()
  }

  #sendWrites(): void {
    const count = this.#store.count()
    const pairs = this.#store.smallWritesAfter(this.sentCount)
    if (pairs) {
      if (pairs.length > 0) this.#outgoing.push({ fragments: fragmentsOf({ type: 'immediate', pairs }) })
      this.sentCount = count
      return
    }
    this.#isSyncing = true
    const end = (sentCount: number): void => {
      this.sentCount = sentCount
      this.#isSyncing = false
      if (!this.#isClosed) this.#wake()
    }
    this.#store.syncAfter(this.sentCount).then(
      () => end(count),
      () => end(this.sentCount),
    )
  }

  async #answer(): Promise<void> {
    this.#isAnswering = true
    for (let check = this.#received; check; check = this.#received) {
      this.#received = undefined
      this.reply(await this.#store.answer(check))
    }
    this.#isAnswering = false
  }
}
