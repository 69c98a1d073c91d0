/** A proxy in front of each simulated process, which fails TCP and UDP separately and limits the bandwidth. */
import type { HostProcess, World } from '@hearsay/simulator'
import {
  type Address,
  type StreamHandler,
  type Transport,
  TransportError,
  type TransportStream,
} from '@hearsay/transport'
import { decodePacket } from '@hearsay/wire'
import type { Outage, OutageCase } from './case.ts'

/** Size of the pieces in which a slow link delivers a write. */
const SEGMENT_BYTES = 4096
/** Interval at which a dropped dial is retransmitted. */
const DIAL_RETRY_MS = 1000
const REFUSAL_MS = 0.1

interface Fault extends Outage {
  /** The members whose network fails. */
  readonly addresses: readonly Address[]
  /** The other end of the link, if only one fails. */
  readonly peer: Address
}

export class Proxies {
  /** The bandwidth of each direction of a connection. */
  bytesPerMs = Number.POSITIVE_INFINITY
  /** How long the first bytes of each new connection are held back. */
  firstByteLagMs = 0
  passingPackets: OutageCase['passingPackets']
  readonly #world: World
  readonly #streams = new Set<ProxiedStream>()
  #fault: Fault | undefined

  constructor(world: World) {
    this.#world = world
  }

  /** Starts an outage, or ends it if there is none. */
  set(fault: Fault | undefined): void {
    this.#fault = fault
    for (const stream of [...this.#streams]) stream.flush()
  }

  /** Returns the transport of a process, behind its proxy. `inspect` sees each packet that arrives. */
  transport(address: Address, process: HostProcess, inspect: (packet: Uint8Array, from: Address) => void): Transport {
    const { transport: inner, system } = process.options
    const sleep = (durationMs: number): Promise<void> => new Promise((resolve) => system.arm(durationMs, resolve))
    return {
      packetBudgetBytes: inner.packetBudgetBytes,
      stats: () => inner.stats(),
      activity: () => inner.activity?.() ?? 0,
      close: () => inner.close(),
      listen: (handler) =>
        inner.listen({
          onPacket: (from, bytes) => {
            inspect(bytes, from)
            handler.onPacket(from, bytes)
          },
          onDrop: (...drop) => handler.onDrop(...drop),
          onStream: (stream) => handler.onStream(this.#wrap(stream, stream.remote, address, system.arm)),
        }),
      send: (to, packet, lane) => {
        if (this.#passes(packet) && this.#modeOf('udp', address, to) === undefined) inner.send(to, packet, lane)
      },
      dial: async (to, options) => {
        for (let leftMs = options.timeoutMs; this.#modeOf('tcp', address, to) === 'drop'; leftMs -= DIAL_RETRY_MS) {
          await sleep(Math.min(leftMs, DIAL_RETRY_MS))
          if (leftMs <= DIAL_RETRY_MS) throw new TransportError('DIAL_TIMEOUT', `${to} did not answer.`, to)
        }
        if (this.#modeOf('tcp', address, to) === undefined)
          return this.#wrap(await inner.dial(to, options), address, to, system.arm)
        await sleep(REFUSAL_MS)
        throw new TransportError('DIAL_REFUSED', `The proxy refused the connection to ${to}.`, to)
      },
    }
  }

  #passes(packet: Uint8Array): boolean {
    if (this.passingPackets === 'deaths') return decodePacket(packet).messages.some(({ type }) => type === 'dead')
    return this.passingPackets !== 'none'
  }

  #modeOf(protocol: 'tcp' | 'udp', from: Address, to: Address): Outage['mode'] | undefined {
    const fault = this.#fault
    if (fault === undefined || (fault.protocol !== protocol && fault.protocol !== 'both')) return undefined
    if (fault.isOneLink && from !== fault.peer && to !== fault.peer) return undefined
    const isOutbound = fault.addresses.includes(from)
    if (isOutbound === fault.addresses.includes(to)) return undefined
    return fault.direction === (isOutbound ? 'inbound' : 'outbound') ? undefined : fault.mode
  }

  #wrap(inner: TransportStream, dialer: Address, acceptor: Address, arm: Path['arm']): TransportStream {
    const stream: ProxiedStream = new ProxiedStream(inner, {
      world: this.#world,
      arm,
      bytesPerMs: this.bytesPerMs,
      firstByteLagMs: this.firstByteLagMs,
      mode: () => (this.#fault?.sparesConnections ? undefined : this.#modeOf('tcp', dialer, acceptor)),
      resetsOnWrite: () => this.#fault?.resetsOnWrite === true,
      hidesCloses: () => this.#fault?.hidesCloses === true,
      onClosed: () => this.#streams.delete(stream),
    })
    this.#streams.add(stream)
    return stream
  }
}

interface Path {
  readonly world: World
  readonly bytesPerMs: number
  readonly firstByteLagMs: number
  /** Sets a timer that ends with the process. */
  arm(delayMs: number, callback: () => void): void
  mode(): Outage['mode'] | undefined
  resetsOnWrite(): boolean
  hidesCloses(): boolean
  onClosed(): void
}

/** Delays the writes of one end of a connection. Those that are still queued when it is destroyed are lost. */
class ProxiedStream implements TransportStream {
  readonly remote: Address
  readonly #inner: TransportStream
  readonly #path: Path
  readonly #queue: (Uint8Array | 'end')[] = []
  #isTransmitting = false
  #handler: StreamHandler | undefined
  /** Whether this end was reset, which the other end learns only after the outage. */
  #isReset = false

  constructor(inner: TransportStream, path: Path) {
    this.remote = inner.remote
    this.#inner = inner
    this.#path = path
    if (path.firstByteLagMs > 0) this.#holdFor(path.firstByteLagMs)
  }

  #holdFor(durationMs: number): void {
    this.#isTransmitting = true
    this.#path.world.schedule(durationMs, () => {
      this.#isTransmitting = false
      this.flush()
    })
  }

  receive(handler: StreamHandler): void {
    this.#handler = handler
    this.#inner.receive({
      onData: (chunk) => this.#handler?.onData(chunk),
      onEnd: () => this.#handler?.onEnd(),
      onClose: (error) => {
        this.#queue.length = 0
        this.#path.onClosed()
        this.#handler?.onClose(error)
      },
    })
  }

  write(bytes: Uint8Array): void {
    const step = Number.isFinite(this.#path.bytesPerMs) ? SEGMENT_BYTES : bytes.length
    for (let at = 0; at < bytes.length; at += step) this.#queue.push(Uint8Array.from(bytes.subarray(at, at + step)))
    this.flush()
  }

  end(): void {
    this.#queue.push('end')
    this.flush()
  }

  destroy(): void {
    this.#queue.length = 0
    if (this.#isReset) return
    if (this.#path.mode() === 'drop' && this.#path.hidesCloses()) this.#resetOwnEnd()
    else this.#inner.destroy()
  }

  #resetOwnEnd(): void {
    const handler = this.#handler
    this.#handler = undefined
    this.#isReset = true
    this.#path.arm(REFUSAL_MS, () =>
      handler?.onClose(new TransportError('CLOSED', 'The firewall reset the connection.')),
    )
  }

  /** Passes on as much as the state of the path allows. */
  flush(): void {
    const { bytesPerMs, mode } = this.#path
    if (mode() === 'refuse' && this.#path.resetsOnWrite())
      return this.#queue.length > 0 ? this.#resetOwnEnd() : undefined
    if (this.#isReset) return this.#inner.destroy()
    if (mode() === 'refuse') return this.destroy()
    while (this.#queue.length > 0 && !this.#isTransmitting && mode() === undefined) {
      const item = this.#queue.shift()!
      if (item === 'end') return this.#inner.end()
      this.#inner.write(item)
      if (Number.isFinite(bytesPerMs)) this.#holdFor(item.length / bytesPerMs)
    }
  }
}
