/** The transport of a simulated process: a memory transport whose callbacks go through the process's event loop. */
import type {
  Address,
  DialOptions,
  Lane,
  Listening,
  StreamHandler,
  Transport,
  TransportHandler,
  TransportStats,
  TransportStream,
} from '@hearsay/transport'
import { TransportError } from '@hearsay/transport'
import type { EventLoop } from './event-loop.ts'

/** Latency of a rejected dial. Without it, a caller that retries immediately would keep virtual time from advancing. */
const REJECTION_MS = 0.1

export class ProcessTransport implements Transport {
  readonly packetBudgetBytes: number
  readonly #inner: Transport
  readonly #loop: EventLoop
  readonly #rejected: ReadonlySet<Address>
  readonly #streams = new Set<ProcessStream>()

  /** `rejected`: the destinations that the host's firewall currently rejects. */
  constructor(inner: Transport, loop: EventLoop, rejected: ReadonlySet<Address>) {
    this.packetBudgetBytes = inner.packetBudgetBytes
    this.#inner = inner
    this.#loop = loop
    this.#rejected = rejected
  }

  get connectionCount(): number {
    return this.#streams.size
  }

  listen(handler: TransportHandler): Promise<Listening> {
    const loop = this.#loop
    return loop.relay(
      this.#inner.listen({
        onPacket: (from, bytes) => {
          const run = (): void => handler.onPacket(from, bytes)
          // With `carriedPackets`, this stands in for the `tcp` transport, whose packets are not datagrams.
          if ('carriedPackets' in this) loop.deliver(run)
          else loop.deliverDatagram(run)
        },
        onDrop: (reason, peer, detail) => loop.deliver(() => handler.onDrop(reason, peer, detail)),
        onStream: (inner) => {
          // The operating system accepts connections for a paused process, too.
          const stream = this.#wrap(inner)
          loop.deliver(() => {
            handler.onStream(stream)
            if (!stream.isTaken) stream.destroy()
          })
        },
      }),
    )
  }

  send(to: Address, packet: Uint8Array, lane: Lane): void {
    if (!this.#loop.isStopped) this.#inner.send(to, packet, lane)
  }

  dial(to: Address, options: DialOptions): Promise<TransportStream> {
    if (this.#rejected.has(to)) {
      const error = new TransportError('DIAL_REFUSED', `A firewall rejected the connection to ${to}.`, to)
      return new Promise((_, reject) => this.#loop.deliverAfter(REJECTION_MS, () => reject(error)))
    }
    return this.#loop.relay(this.#inner.dial(to, options).then((inner) => this.#wrap(inner)))
  }

  stats(): TransportStats {
    return this.#inner.stats()
  }

  activity(): number {
    return this.#inner.activity?.() ?? 0
  }

  close(): Promise<void> {
    for (const stream of this.#streams) stream.destroy()
    return this.#loop.relay(this.#inner.close())
  }

  dropConnections(): void {
    for (const stream of this.#streams) stream.drop()
  }

  #wrap(inner: TransportStream): ProcessStream {
    const stream = new ProcessStream(inner, this.#loop, this.#rejected, () => this.#streams.delete(stream))
    this.#streams.add(stream)
    return stream
  }
}

type StreamEvent = (handler: StreamHandler) => void

class ProcessStream implements TransportStream {
  readonly remote: Address
  readonly #inner: TransportStream
  readonly #loop: EventLoop
  readonly #rejected: ReadonlySet<Address>
  readonly #onClosed: () => void
  #handler: StreamHandler | undefined
  /** Events buffered until the handler is attached, and `undefined` afterwards. */
  #unread: StreamEvent[] | undefined = []
  #isDropped = false
  #isDestroyed = false
  #isClosed = false

  constructor(inner: TransportStream, loop: EventLoop, rejected: ReadonlySet<Address>, onClosed: () => void) {
    this.remote = inner.remote
    this.#inner = inner
    this.#loop = loop
    this.#rejected = rejected
    this.#onClosed = onClosed
    const arrive = (event: StreamEvent): void => {
      if (this.#isDropped) return
      loop.deliver(() => this.#emit(event))
      // The firewall also rejects the TCP acknowledgement.
      if (rejected.has(this.remote)) inner.destroy()
    }
    inner.receive({
      onData: (chunk) => arrive((handler) => this.#isDestroyed || handler.onData(chunk)),
      onEnd: () => arrive((handler) => this.#isDestroyed || handler.onEnd()),
      onClose: (error) => {
        if (!this.#isDropped) this.#close(error)
      },
    })
  }

  get isTaken(): boolean {
    return this.#handler !== undefined
  }

  receive(handler: StreamHandler): void {
    if (this.#handler) throw new TransportError('ALREADY_STARTED', 'receive was already called.', this.remote)
    this.#handler = handler
    this.#loop.deliverAfter(0, () => {
      const unread = this.#unread ?? []
      this.#unread = undefined
      for (const event of unread) event(handler)
    })
  }

  write(bytes: Uint8Array): void {
    if (this.#isDropped) return
    if (this.#rejected.has(this.remote)) this.#inner.destroy()
    else this.#inner.write(bytes)
  }

  end(): void {
    if (!this.#isDropped) this.#inner.end()
  }

  destroy(): void {
    this.#isDestroyed = true
    if (this.#isDropped) this.#close(new TransportError('CLOSED', 'The stream was destroyed.', this.remote))
    else this.#inner.destroy()
  }

  /** Silently drops all further traffic in both directions, including resets. */
  drop(): void {
    this.#isDropped = true
    if (this.#isDestroyed) this.destroy()
  }

  #emit(event: StreamEvent): void {
    if (this.#unread) this.#unread.push(event)
    else if (this.#handler) event(this.#handler)
  }

  #close(error: Error | undefined): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#onClosed()
    this.#loop.deliverAfter(0, () => this.#emit((handler) => handler.onClose(error)))
  }
}
