/** A proxy in front of one simulated process, which can stop, and can limit the bandwidth of its streams. */
import type { HostProcess } from '@hearsay/simulator'
import { type Transport, TransportError, type TransportStream } from '@hearsay/transport'

const CHUNK_BYTES = 16_384

export class Sidecar {
  /** The bandwidth that all streams of the process share for sending. */
  bytesPerMs = Number.POSITIVE_INFINITY
  /** The bytes that the process has written to streams. */
  sentBytes = 0
  #streams: 'pass' | 'refused' | 'dropped' = 'pass'
  #passesPackets = true
  #freeAtMs = 0
  #heldPackets: (() => void)[] | undefined
  readonly #open = new Set<TransportStream>()

  /** Resets all streams and refuses new ones, or silently drops their data. */
  stop(streams: 'pass' | 'refused' | 'dropped', passesPackets: boolean): void {
    this.#streams = streams
    this.#passesPackets = passesPackets
    if (streams === 'refused') for (const stream of this.#open) stream.destroy()
  }

  /** Delays incoming packets until `start`, and drops outgoing ones. */
  holdPackets(): void {
    this.#passesPackets = false
    this.#heldPackets = []
  }

  start(): void {
    this.#streams = 'pass'
    this.#passesPackets = true
    for (const deliver of this.#heldPackets ?? []) deliver()
    this.#heldPackets = undefined
  }

  wrap({ system, transport }: HostProcess['options']): Transport {
    const proxied = (stream: TransportStream): TransportStream => {
      const passes = (): boolean => this.#streams !== 'dropped'
      const queue = (sizeBytes: number, send: () => void): void => {
        const sendIfOpen = (): void => void (passes() && this.#open.has(stream) && send())
        if (this.bytesPerMs === Number.POSITIVE_INFINITY) return sendIfOpen()
        this.#freeAtMs = Math.max(this.#freeAtMs, system.now()) + sizeBytes / this.bytesPerMs + 0.01
        system.arm(this.#freeAtMs - system.now(), sendIfOpen)
      }
      // Each stream queues one chunk at a time, so that the streams take turns.
      const waiting: (Uint8Array | 'end')[] = []
      const sendFirst = (): void => {
        const [first] = waiting
        if (first === undefined) return
        queue(first === 'end' ? 0 : first.length, () => {
          if (first === 'end') stream.end()
          else stream.write(first)
          waiting.shift()
          sendFirst()
        })
      }
      const add = (chunk: Uint8Array | 'end'): void => void (waiting.push(chunk) === 1 && sendFirst())
      this.#open.add(stream)
      return {
        remote: stream.remote,
        receive: (handler) =>
          stream.receive({
            onData: (chunk) => passes() && handler.onData(chunk),
            onEnd: () => passes() && handler.onEnd(),
            onClose: (error) => {
              this.#open.delete(stream)
              handler.onClose(error)
            },
          }),
        write: (bytes) => {
          this.sentBytes += bytes.length
          for (let at = 0; at < bytes.length; at += CHUNK_BYTES) add(bytes.slice(at, at + CHUNK_BYTES))
        },
        end: () => add('end'),
        destroy: () => {
          this.#open.delete(stream)
          stream.destroy()
        },
      }
    }
    return {
      packetBudgetBytes: transport.packetBudgetBytes,
      listen: (handler) =>
        transport.listen({
          onPacket: (from, bytes) => {
            if (this.#passesPackets) return handler.onPacket(from, bytes)
            const copy = Uint8Array.from(bytes)
            this.#heldPackets?.push(() => handler.onPacket(from, copy))
          },
          onDrop: (reason, peer, detail) => handler.onDrop(reason, peer, detail),
          onStream: (stream) => (this.#streams === 'refused' ? stream.destroy() : handler.onStream(proxied(stream))),
        }),
      dial: async (to, options) => {
        if (this.#streams !== 'refused') return proxied(await transport.dial(to, options))
        await new Promise<void>((resolve) => system.arm(0.1, resolve))
        throw new TransportError('DIAL_REFUSED', `The proxy refused the connection to ${to}.`, to)
      },
      send: (to, packet, lane) => this.#passesPackets && transport.send(to, packet, lane),
      stats: () => transport.stats(),
      close: () => transport.close(),
    }
  }
}
