/** Shares one publish/subscribe connection between all leases that this process watches in a store. */
import { nodeClock, unlessAborted } from '@hearsay/runtime/internal'

/** Idle time after the last watcher leaves before the connection is closed. */
const IDLE_MS = 1000

interface Channel<Message> {
  readonly subscribed: Promise<unknown>
  readonly watchers: Set<(message: Message) => void>
}

/**
 * Base class for a notification connection. A listener is not reused: when its connection fails, the store creates a
 * new one.
 */
export abstract class ChangeListener<Message> {
  readonly #closing = new AbortController()
  readonly #channels = new Map<string, Channel<Message>>()
  #cancelIdle = (): void => {}

  protected abstract subscribe(channel: string): Promise<unknown>
  protected abstract unsubscribe(channel: string): Promise<unknown>

  /** Aborts when the listener closes. Subclasses end their connection then. */
  get closing(): AbortSignal {
    return this.#closing.signal
  }

  /** Reports a lease now and after each change. Rejects when `signal` aborts or the connection breaks. */
  async hear(
    name: string,
    read: () => Promise<Message>,
    onChange: (message: Message) => void,
    signal: AbortSignal,
  ): Promise<never> {
    let wasNotified = false
    const watcher = (message: Message): void => {
      wasNotified = true
      onChange(message)
    }
    this.#cancelIdle()
    const channel = this.#channels.getOrInsertComputed(name, () => ({
      subscribed: this.subscribe(name),
      watchers: new Set(),
    }))
    channel.watchers.add(watcher)
    try {
      await unlessAborted(channel.subscribed, signal, this.closing)
      const message = await read()
      // A notification received during the read is either newer, or will be followed by a newer one.
      if (!wasNotified) onChange(message)
      return await unlessAborted<never>(undefined, signal, this.closing)
    } finally {
      channel.watchers.delete(watcher)
      if (channel.watchers.size === 0) this.#leave(name)
    }
  }

  close(reason: unknown): void {
    this.#cancelIdle()
    this.#closing.abort(reason)
  }

  /** Closes the connection after {@link IDLE_MS}, unless a new watcher arrives first. */
  closeWhenIdle(): void {
    if (this.#channels.size === 0)
      this.#cancelIdle = nodeClock.arm(IDLE_MS, () => this.close(new Error('nobody watches')), false)
  }

  /** The callbacks that get the next message of a channel. */
  protected watchersOf(name: string): readonly ((message: Message) => void)[] {
    return [...(this.#channels.get(name)?.watchers ?? [])]
  }

  #leave(name: string): void {
    this.#channels.delete(name)
    if (this.closing.aborted) return
    this.unsubscribe(name).catch((error) => this.close(error))
    this.closeWhenIdle()
  }
}
