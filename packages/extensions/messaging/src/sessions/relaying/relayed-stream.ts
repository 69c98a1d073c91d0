/** One endpoint of a relayed connection, which the session uses as an ordinary stream. */
import { Fifo } from '@hearsay/runtime/internal'
import type { StreamHandler, TransportStream } from '@hearsay/transport'
import { MAX_RELAY_DATA_BYTES, MAX_RELAY_WINDOW_BYTES, windowBytesOf } from '../../wire/relay-frames.ts'
import type { Hop } from './hops.ts'

/**
 * Maximum bytes queued for the flow-control window of a relayed connection. A session exceeds it only if the peer
 * withholds credit.
 */
export const MAX_RELAY_QUEUE_BYTES = 16 * 1024 * 1024
/** Flow-control credit is returned in increments of this size. */
const CREDIT_BYTES = MAX_RELAY_WINDOW_BYTES / 4

export class RelayedStream implements TransportStream {
  readonly remote: string
  readonly #hop: Hop
  readonly #closed: () => void
  readonly #queue = new Fifo<Uint8Array>()
  #queuedBytes = 0
  #inFlightBytes = 0
  #uncreditedBytes = 0
  #isEnding = false

  /**
   * `remote` is the advertised address of the other end. `receive` must be called before the hop delivers its next
   * frame.
   */
  constructor(hop: Hop, remote: string, closed: () => void) {
    this.#hop = hop
    this.remote = remote
    this.#closed = closed
  }

  receive(handler: StreamHandler): void {
    const hop = this.#hop
    hop.handler = {
      onFrame: (frame) => {
        if (frame.kind === 'data') {
          this.#credit(windowBytesOf(frame.bytes))
          handler.onData(frame.bytes)
        } else if (frame.kind === 'credit' && frame.sizeBytes <= this.#inFlightBytes) {
          this.#inFlightBytes -= frame.sizeBytes
          this.#flush()
        } else hop.reject('relay-malformed')
      },
      onEnd: () => handler.onEnd(),
      onClose: (error) => {
        this.#closed()
        handler.onClose(error)
      },
    }
  }

  write(bytes: Uint8Array): void {
    if (this.#isEnding) return
    for (let at = 0; at < bytes.length; at += MAX_RELAY_DATA_BYTES) {
      const piece = bytes.subarray(at, at + MAX_RELAY_DATA_BYTES)
      this.#queue.push(piece)
      this.#queuedBytes += windowBytesOf(piece)
    }
    this.#flush()
    if (this.#queuedBytes > MAX_RELAY_QUEUE_BYTES) this.#hop.reject('relay-queue-full')
  }

  end(): void {
    this.#isEnding = true
    this.#flush()
  }

  destroy(): void {
    this.#hop.destroy()
  }

  #flush(): void {
    for (let bytes = this.#queue.first; bytes; bytes = this.#queue.first) {
      const sizeBytes = windowBytesOf(bytes)
      if (this.#inFlightBytes + sizeBytes > MAX_RELAY_WINDOW_BYTES) return // mutant: relay-window
      this.#queue.shift()
      this.#queuedBytes -= sizeBytes
      this.#inFlightBytes += sizeBytes
      this.#hop.send({ kind: 'data', bytes })
    }
    if (this.#isEnding) this.#hop.end()
  }

  #credit(sizeBytes: number): void {
    this.#uncreditedBytes += sizeBytes
    if (this.#uncreditedBytes < CREDIT_BYTES) return
    this.#hop.send({ kind: 'credit', sizeBytes: this.#uncreditedBytes })
    this.#uncreditedBytes = 0
  }
}
