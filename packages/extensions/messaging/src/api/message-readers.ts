/**
 * The iterators of `node.messages()`. While one of them is full, messages wait in the inbox and their senders are
 * paused.
 */
import { EventStream } from '@hearsay/runtime'
import { Fifo } from '@hearsay/runtime/internal'
import type { NodeMessage } from '../calls/call-types.ts'
import { PAUSE_BYTES } from '../calls/inbox.ts'
import { ReceivedMessage } from './node-message.ts'

/**
 * Messages buffered per reader before backpressure applies. The same number is allowed again for gossip and Go members,
 * which cannot be paused.
 */
export const MAX_WAITING_MESSAGES = 4096

export interface ReadersHost {
  /** Called when a reader has consumed a message or has ended. */
  resume(): void
  /** Called when a message that has no backpressure was dropped because a reader's buffer was full. */
  dropped(): void
}

/** The message source that a reader subscribes to. */
export interface MessageFeed {
  /** Returns a function that ends the subscription. */
  subscribe(push: (message: NodeMessage) => void): () => void
}

class Backlog {
  readonly #waiting = new Fifo<NodeMessage>()
  #sizeBytes = 0
  #unpausableCount = 0

  isFull(moreCount: number, moreBytes: number): boolean {
    return this.#waiting.length + moreCount >= MAX_WAITING_MESSAGES || this.#sizeBytes + moreBytes >= PAUSE_BYTES
  }

  push(message: NodeMessage): boolean {
    const isPausable = message instanceof ReceivedMessage
    if (!isPausable && this.#unpausableCount >= MAX_WAITING_MESSAGES) return false
    if (!isPausable) this.#unpausableCount++
    this.#waiting.push(message)
    this.#sizeBytes += ReceivedMessage.sizeOf(message)
    return true
  }

  shift(): NodeMessage | undefined {
    const message = this.#waiting.shift()
    if (message === undefined) return undefined
    if (!(message instanceof ReceivedMessage)) this.#unpausableCount--
    this.#sizeBytes -= ReceivedMessage.sizeOf(message)
    return message
  }
}

export class MessageReaders {
  readonly #host: ReadersHost
  readonly #backlogs = new Set<Backlog>()
  /** The number of messages that were accepted but not yet delivered to the readers. */
  #reservedCount = 0
  #reservedBytes = 0

  constructor(host: ReadersHost) {
    this.#host = host
  }

  get isEmpty(): boolean {
    return this.#backlogs.size === 0
  }

  /** Whether every reader has free capacity. */
  accepts(): boolean {
    for (const backlog of this.#backlogs) if (backlog.isFull(this.#reservedCount, this.#reservedBytes)) return false
    return true
  }

  /** Reserves reader capacity for accepted messages. Returns a function to call once they have been delivered. */
  expect(count: number, sizeBytes: number): () => void {
    this.#reservedCount += count
    this.#reservedBytes += sizeBytes
    return () => {
      this.#reservedCount -= count
      this.#reservedBytes -= sizeBytes
      this.#host.resume()
    }
  }

  /** Returns an iterator over future messages, which ends when one of the signals aborts. */
  open(feed: MessageFeed, signals: readonly (AbortSignal | undefined)[]): AsyncIterableIterator<NodeMessage> {
    const backlog = new Backlog()
    let unsubscribe = (): void => {}
    const stream = new EventStream<NodeMessage>({
      signals,
      buffer: {
        push: (message) => backlog.push(message),
        shift: () => {
          const message = backlog.shift()
          if (message) this.#host.resume()
          return message
        },
      },
      onLost: () => this.#host.dropped(),
      onEnd: () => {
        unsubscribe()
        this.#backlogs.delete(backlog)
        this.#host.resume()
      },
    })
    if (signals.some((signal) => signal?.aborted)) return stream.reader()
    this.#backlogs.add(backlog)
    unsubscribe = feed.subscribe((message) => stream.push(message))
    return stream.reader()
  }
}
