import { Fifo } from '@hearsay/runtime/internal'
import { alreadyReceiving, closedEarly, TransportError } from './errors.ts'
import type { Schedule } from './system.ts'
import {
  type Address,
  assertBytes,
  type Counters,
  MAX_STREAM_QUEUE_BYTES,
  type StreamHandler,
  type TransportStream,
} from './transport.ts'

/** The links of a memory network, as a stream uses them. */
interface Links {
  readonly schedule: Schedule
  later(from: Address, to: Address, run: () => void): void
  passes(from: Address, to: Address, sizeBytes: number): boolean
  onceHealed(from: Address, to: Address, run: () => void): void
}

/** An item sent on a stream. A reset is delivered after all earlier items. */
type Item = { readonly kind: 'data'; readonly bytes: Uint8Array } | { readonly kind: 'end' | 'reset' }

/**
 * One end of a stream on a memory network. It behaves like a TCP connection: it can be half-closed, and data is
 * buffered until `receive` is called. After `destroy`, the peer sees a normal end if no data was lost, and a reset
 * otherwise.
 */
export class MemoryStream implements TransportStream {
  readonly remote: Address
  readonly #network: Links
  readonly #counters: Counters
  readonly #onClosed: () => void
  #peer: MemoryStream | undefined
  // Invariant: the peer's handler receives a prefix of the written bytes, at most one `onEnd`, which follows all of
  // them, and finally one `onClose`.
  // Invariant: each item in `#sent` has a scheduled delivery or is counted in `#heldBack`.
  /** Items in flight to the peer. */
  readonly #sent = new Fifo<Item>()
  /** Number of items that became due while the link did not deliver them. */
  #heldBack = 0
  /** Number of written bytes that have not been delivered to the peer's handler yet. */
  #unreadBytes = 0
  #handler: StreamHandler | undefined
  /** Items that arrived before `receive` was called. */
  readonly #waiting: Item[] = []
  #ended = false
  #remoteEnded = false
  #closed = false
  #error: Error | undefined

  constructor(remote: Address, network: Links, counters: Counters, onClosed: () => void) {
    this.remote = remote
    this.#network = network
    this.#counters = counters
    this.#onClosed = onClosed
  }

  connect(peer: MemoryStream): void {
    this.#peer = peer
    peer.#peer = this
  }

  /** Whether `receive` was called. */
  get isReceiving(): boolean {
    return this.#handler !== undefined
  }

  receive(handler: StreamHandler): void {
    if (this.#handler !== undefined) throw alreadyReceiving(this.remote)
    this.#handler = handler
    const wasClosed = this.#closed
    this.#network.schedule(0, () => {
      if (wasClosed) handler.onClose(this.#error)
      for (const item of this.#waiting.splice(0)) this.#deliver(item)
    })
  }

  write(bytes: Uint8Array): void {
    if (this.#closed || this.#ended || bytes.length === 0) return
    assertBytes(bytes, 'The data')
    if (this.#unreadBytes + bytes.length > MAX_STREAM_QUEUE_BYTES) {
      this.#counters.dropped(
        'queue-full',
        this.remote,
        `more than ${MAX_STREAM_QUEUE_BYTES} bytes are queued on one stream`,
      )
      this.#send({ kind: 'reset' })
      return this.#close(closedEarly(this.remote))
    }
    this.#unreadBytes += bytes.length
    // Copy the data, since the receiver may modify it.
    this.#send({ kind: 'data', bytes: new Uint8Array(bytes) })
  }

  end(): void {
    if (this.#closed || this.#ended) return
    this.#ended = true
    this.#send({ kind: 'end' })
    if (this.#remoteEnded) this.#close(undefined)
  }

  destroy(): void {
    if (this.#closed) return
    if (!this.#remoteEnded || this.#waiting.length > 0) this.#send({ kind: 'reset' })
    else if (!this.#ended) this.#send({ kind: 'end' })
    this.#close(closedEarly(this.remote))
  }

  /** The addresses of the link to the peer. */
  get #link(): [from: Address, to: Address] {
    return [this.#peer?.remote ?? '', this.remote]
  }

  #send(item: Item): void {
    this.#sent.push(item)
    // Each delivery takes the oldest item, which preserves the order even if delays vary.
    this.#network.later(...this.#link, () => this.#itemDue())
  }

  /**
   * Delivers the oldest item. If the link drops it, items are held until it heals, which models TCP retransmission.
   */
  #itemDue(): void {
    const next = this.#sent.first
    if (this.#network.passes(...this.#link, next?.kind === 'data' ? next.bytes.length : 0)) {
      const item = this.#sent.shift()
      if (item !== undefined && this.#peer !== undefined) this.#peer.#arrived(item)
    } else if (this.#heldBack++ === 0)
      this.#network.onceHealed(...this.#link, () => {
        const count = this.#heldBack
        this.#heldBack = 0
        for (let index = 0; index < count; index++) this.#itemDue()
      })
  }

  #arrived(item: Item): void {
    if (this.#closed) return
    this.#counters.activity++
    // Keep buffering until `receive` has delivered the earlier items, to preserve the order.
    if (this.#handler === undefined || this.#waiting.length > 0) this.#waiting.push(item)
    else this.#deliver(item)
  }

  #deliver(item: Item): void {
    if (this.#closed) return
    if (item.kind === 'data') {
      if (this.#peer !== undefined) this.#peer.#unreadBytes -= item.bytes.length
      this.#handler?.onData(item.bytes)
    } else if (item.kind === 'end') {
      this.#remoteEnded = true
      this.#handler?.onEnd()
      if (this.#ended) this.#close(undefined)
    } else this.#close(new TransportError('CLOSED', `${this.remote} reset the stream.`, this.remote))
  }

  #close(error: Error | undefined): void {
    if (this.#closed) return
    this.#closed = true
    this.#error = error
    this.#waiting.length = 0
    this.#onClosed()
    const handler = this.#handler
    if (handler !== undefined) this.#network.schedule(0, () => handler.onClose(error))
  }
}
