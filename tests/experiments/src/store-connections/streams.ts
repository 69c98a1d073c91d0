/**
 * Byte streams between the processes of a simulated cluster. They take their latency from its network, and behave as
 * TCP does.
 */
import type { Cluster, SimNode, SimProcess } from '@hearsay/simulator'
import type { StreamHandler, TransportStream } from '@hearsay/transport'

/** Delay of the first retransmission. It doubles with each further one. */
const RETRANSMIT_MS = 200

/** `refused`: segments are answered with a reset. `stalled`: they are dropped silently. */
export type StreamFault = 'refused' | 'stalled'

export interface StreamOptions {
  readonly cluster: Cluster
  /** The current fault of one direction of a link. */
  readonly faultOf: (from: SimNode, to: SimNode) => StreamFault | undefined
  /** Called whenever a process has read from a stream. */
  readonly onRead: () => void
}

export class SimStream implements TransportStream {
  readonly remote: string
  readonly #options: StreamOptions
  readonly #process: SimProcess
  #peer!: SimStream
  /** Segments in flight to the peer, as the callbacks that read them. */
  readonly #segments: (() => void)[] = []
  /** Number of in-flight segments whose latency has elapsed. */
  #dueCount = 0
  #isRetransmitting = false
  #handler: StreamHandler | undefined
  /** Events buffered before {@link receive} was called. */
  readonly #unread: ((handler: StreamHandler) => void)[] = []
  #hasEnded = false
  #hasPeerEnded = false
  #isClosed = false

  private constructor(options: StreamOptions, process: SimProcess, remote: SimProcess) {
    this.#options = options
    this.#process = process
    this.remote = remote.node.endpoint
  }

  /** Returns the ends of a new stream, in the order of the arguments. */
  static between(options: StreamOptions, from: SimProcess, to: SimProcess): readonly [SimStream, SimStream] {
    const [near, far] = [new SimStream(options, from, to), new SimStream(options, to, from)]
    near.#peer = far
    far.#peer = near
    return [near, far]
  }

  /** Sends a segment. `read` runs in the peer's process, after earlier segments, unless the peer has closed its end. */
  send(read: () => void): void {
    const { world, network } = this.#options.cluster
    this.#segments.push(read)
    world.post(network.streamDelayMs(this.#process.node, this.#peer.#process.node), this.#onDue)
  }

  /** Called if the stream closes before {@link receive}. */
  onEarlyClose: (() => void) | undefined

  receive(handler: StreamHandler): void {
    this.#handler = handler
    if (this.#unread.length === 0) return
    this.#process.system.afterIo(() => {
      for (const event of this.#unread.splice(0)) event(handler)
      this.#options.onRead()
    })
  }

  write(bytes: Uint8Array): void {
    if (this.#isClosed || this.#hasEnded) return
    const chunk = new Uint8Array(bytes)
    this.send(() => this.#peer.#emit((handler) => handler.onData(chunk)))
  }

  end(): void {
    if (this.#isClosed || this.#hasEnded) return
    this.#hasEnded = true
    this.send(() => this.#peer.#peerEnded())
    if (this.#hasPeerEnded) this.#close()
  }

  destroy(): void {
    if (this.#isClosed) return
    this.send(() => this.#peer.#close(new Error('reset')))
    this.#close(new Error('destroyed'))
  }

  readonly #onDue = (): void => {
    this.#dueCount++
    if (!this.#isRetransmitting) this.#transmit(RETRANSMIT_MS)
  }

  #transmit(retryMs: number): void {
    const { cluster, faultOf } = this.#options
    const peer = this.#peer
    const { node, life } = peer.#process
    const fault = faultOf(this.#process.node, node)
    this.#isRetransmitting = fault === 'stalled'
    if (this.#isRetransmitting) return cluster.world.post(retryMs, () => this.#transmit(2 * retryMs))
    const due = this.#segments.splice(0, this.#dueCount)
    this.#dueCount = 0
    // A crashed machine is silent. A restarted one resets the streams of its former process.
    if (fault === 'refused' || node.life !== life) peer.destroy()
    else for (const read of due) node.running?.deliver(() => peer.#read(read))
    if (fault === 'refused') this.#close(new Error('reset'))
  }

  #read(read: () => void): void {
    if (this.#isClosed) return
    read()
    this.#options.onRead()
  }

  #peerEnded(): void {
    this.#hasPeerEnded = true
    this.#emit((handler) => handler.onEnd())
    if (this.#hasEnded) this.#close()
  }

  #emit(event: (handler: StreamHandler) => void): void {
    if (this.#handler && this.#unread.length === 0) event(this.#handler)
    else this.#unread.push(event)
  }

  #close(error?: Error): void {
    if (this.#isClosed) return
    this.#isClosed = true
    // A handler is never called from inside a method of its stream.
    this.#process.system.afterIo(() => {
      if (!this.#handler) this.onEarlyClose?.()
      this.#emit((handler) => handler.onClose(error))
      this.#options.onRead()
    })
  }
}
