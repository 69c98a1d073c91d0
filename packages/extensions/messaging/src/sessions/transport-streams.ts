/**
 * Manages the transport streams beneath a member's connections: dials and accepts them, and frames, encrypts and
 * decrypts their batches.
 */
import { Fifo, isDisposable } from '@hearsay/runtime/internal'
import type { TransportStream } from '@hearsay/transport'
import { BatchReader, BatchSealer } from '../wire/batches.ts'
import { carriesPackets, featuresOf, Handshake, runOf } from '../wire/handshake.ts'
import { type MemberConnection, sealingOf } from './host.ts'
import type { CloseReason, ConnectionsEffect, ConnectionsInput, NotOpened } from './inputs-effects.ts'
import { type Route, Router, type RouterOptions } from './relaying/router.ts'

/**
 * Memory for partially received batches, across all connections. Above it, the connection with the largest batch is
 * closed.
 */
export const MAX_UNFINISHED_BYTES = 256 * 1024 * 1024
/** Concurrent dials for a broadcast. The remaining members are dialled as slots free up. */
export const MAX_BROADCAST_DIALS = 64

/** Time after which a half-closed stream is destroyed if the peer has not ended it too. */
const FINISH_MS = 10_000
/** Interval between progress reports for a batch that arrives slowly. */
const PROGRESS_MS = 300

interface Open {
  readonly stream: TransportStream
  readonly sealer: BatchSealer
  readonly reader: BatchReader
  /** The reader's buffered bytes, as last counted in the total for all streams. */
  heldBytes: number
  /** When progress on the partially received batch is reported next. */
  reportAtMs?: number | undefined
}

type Dial = Extract<ConnectionsEffect<never>, { readonly kind: 'connect' }>

export interface TransportStreamsOptions extends Omit<RouterOptions, 'newHello' | 'opened'> {
  readonly carriesPackets: boolean
  readonly lacksStore: boolean
  input(input: ConnectionsInput<never>): void
  /** Called with each received batch. `remote` is the peer's address. */
  onBatch(connection: number, bytes: Uint8Array, remote: string): void
  /** Called when a dialled member supports only the memberlist protocol. */
  onUnsupported(member: string): void
}

export class TransportStreams {
  readonly handshake: Handshake
  readonly router: Router
  readonly #options: TransportStreamsOptions
  readonly #open = new Map<number, Open>()
  /** Half-closed streams, with the functions that cancel their timeouts. */
  readonly #finishing = new Map<TransportStream, () => void>()
  readonly #waitingDials = new Fifo<Dial>()
  #broadcastDials = 0
  #lastId = 0
  #heldBytes = 0
  #isClosed = false

  constructor(options: TransportStreamsOptions) {
    this.#options = options
    this.handshake = new Handshake(options)
    this.router = new Router({
      ...options,
      newHello: () => this.handshake.newHello(),
      opened: (connection, route) => this.#opened(connection, route),
    })
  }

  connect(dial: Dial): void {
    if (!dial.isForBroadcast) return void this.#dial(dial)
    this.#waitingDials.push(dial)
    if (this.#broadcastDials < MAX_BROADCAST_DIALS) void this.#dialWaiting()
  }

  write(id: number, batches: readonly Uint8Array[]): void {
    const open = this.#open.get(id)
    if (!open) return
    const { stream, sealer } = open
    const sealed = batches.map((frames) => sealer.seal(frames))
    for (const { length } of sealed) this.#options.counters.bytesSent += length
    if (stream.writeAll && sealed.some(isDisposable)) stream.writeAll(sealed)
    else for (const batch of sealed) stream.write(batch)
  }

  /** Closes a stream: after pending writes if the reason is `idle`, otherwise immediately. */
  end(id: number, reason: CloseReason): void {
    const stream = this.#forget(id)?.stream
    if (!stream) return
    if (reason === 'idle') return this.#finish(stream)
    if (!this.#isClosed) this.#options.counters.drop(`connection-${reason}`)
    stream.destroy()
  }

  /** Stops opening streams. Open streams are closed individually by `end()`. */
  close(): void {
    this.#isClosed = true
    this.router.close()
    for (const stream of this.#finishing.keys()) stream.destroy()
  }

  async #dialWaiting(): Promise<void> {
    this.#broadcastDials++
    for (let dial = this.#waitingDials.shift(); dial && !this.#isClosed; dial = this.#waitingDials.shift())
      await this.#dial(dial)
    this.#broadcastDials--
  }

  async #dial({ member, attempt }: Dial): Promise<void> {
    const { host, input, onUnsupported } = this.#options
    const incarnation = host.member?.(member)?.incarnation
    const notOpened = (problem: NotOpened, detail: string): void =>
      input({ kind: 'not-opened', member, attempt, problem, detail, incarnation })
    try {
      if (await this.router.connect(member, attempt)) return
      onUnsupported(member)
      notOpened('memberlist-only', '')
    } catch (error) {
      const { code, message } = Object(error) as NodeJS.ErrnoException
      notOpened(code === 'UNKNOWN_MEMBER' ? 'unknown-member' : 'unreachable', message)
    }
  }

  #opened(connection: MemberConnection, { isDialler, isRelayed, attempt }: Route): void {
    const { host, counters, input, onBatch } = this.#options
    const { member, address, hello, ownHello, stream } = connection
    if (this.#isClosed) return stream.destroy()
    const id = ++this.#lastId
    const sealing = sealingOf(host, connection, isDialler)
    const open: Open = { stream, sealer: new BatchSealer(sealing), reader: new BatchReader(sealing), heldBytes: 0 }
    this.#open.set(id, open)
    input({
      kind: 'opened',
      connection: id,
      member,
      run: runOf(hello),
      attempt,
      isRelayed,
      // Membership packets are never relayed, because probes must test the direct link.
      packetAddress: !isRelayed && this.#options.carriesPackets && carriesPackets(hello) ? address : undefined,
      ...featuresOf(hello, ownHello),
    })
    const { remote } = stream
    const take = (bytes: Uint8Array): void => {
      open.reportAtMs = undefined
      onBatch(id, bytes, remote)
    }
    stream.receive({
      onData: (chunk) => {
        if (!this.#open.has(id)) return
        counters.bytesReceived += chunk.length
        const problem = open.reader.read(chunk, take)
        // Processing the batches may have closed the connection.
        if (!this.#open.has(id)) return
        this.#heldBytes += open.reader.heldBytes - open.heldBytes
        open.heldBytes = open.reader.heldBytes
        if (problem) this.#abort(id, problem)
        else if (this.#heldBytes > MAX_UNFINISHED_BYTES) this.#abortLargest()
        else if (open.heldBytes > 0) this.#reportProgress(id, open)
      },
      onEnd: () => {
        this.#lost(id)
        this.#finish(stream)
      },
      onClose: () => {
        this.#lost(id)
        this.#finishing.get(stream)?.()
        this.#finishing.delete(stream)
      },
    })
  }

  #reportProgress(id: number, open: Open): void {
    const now = this.#options.system.now()
    open.reportAtMs ??= now + PROGRESS_MS
    if (now < open.reportAtMs) return
    open.reportAtMs = now + PROGRESS_MS
    this.#options.input({ kind: 'progress', connection: id })
  }

  #lost(id: number): void {
    const open = this.#forget(id)
    if (!open) return
    if (open.heldBytes > 0) this.#options.counters.drop('batch-unfinished')
    this.#options.input({ kind: 'closed', connection: id })
  }

  #forget(id: number): Open | undefined {
    const open = this.#open.get(id)
    this.#heldBytes -= open?.heldBytes ?? 0
    this.#open.delete(id)
    return open
  }

  #abort(id: number, reason: string): void {
    this.#options.counters.drop(reason)
    const { stream } = this.#open.get(id)!
    this.#lost(id)
    stream.destroy()
  }

  #abortLargest(): void {
    const [first, ...others] = this.#open
    const [id] = others.reduce((most, next) => (next[1].heldBytes > most[1].heldBytes ? next : most), first!)
    this.#abort(id, 'too-many-unfinished-bytes')
  }

  #finish(stream: TransportStream): void {
    if (this.#finishing.has(stream)) return
    const disarm = this.#options.system.arm(FINISH_MS, () => stream.destroy())
    this.#finishing.set(stream, disarm)
    stream.end()
  }
}
