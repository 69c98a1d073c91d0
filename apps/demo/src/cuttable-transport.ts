import { type Address, type Transport, TransportError, type TransportStream } from '@hearsay/transport'

/** A transport that simulates a network partition by blocking traffic to and from chosen addresses. */
export interface CuttableTransport extends Transport {
  /** Blocks these addresses and unblocks all others. With `packets`, streams still pass. */
  cut(addresses: Iterable<Address>, traffic?: 'all' | 'packets'): void
}

export function cuttable(inner: Transport): CuttableTransport {
  let unreachable: ReadonlySet<Address> = new Set()
  let blocksStreams = true
  /** The outgoing streams. A closed one drops out when it is garbage-collected. */
  let dialled: readonly (readonly [Address, WeakRef<TransportStream>])[] = []
  const isBlocked = (to: Address): boolean => blocksStreams && unreachable.has(to)
  return {
    packetBudgetBytes: inner.packetBudgetBytes,
    cut(addresses, traffic = 'all') {
      blocksStreams = traffic === 'all'
      unreachable = new Set(addresses)
      for (const [to, stream] of dialled) if (isBlocked(to)) stream.deref()?.destroy()
    },
    listen: (handler) =>
      inner.listen({
        onPacket: (from, bytes) => {
          if (!unreachable.has(from)) handler.onPacket(from, bytes)
        },
        // Incoming streams are not filtered, because their source port identifies no member. The peer's transport
        // blocks the dial.
        onStream: (stream) => handler.onStream(stream),
        onDrop: (...drop) => handler.onDrop(...drop),
      }),
    send(to, packet, lane) {
      if (!unreachable.has(to)) inner.send(to, packet, lane)
    },
    async dial(to, options) {
      if (!isBlocked(to)) {
        const stream = await inner.dial(to, options)
        dialled = [...dialled.filter(([, each]) => each.deref()), [to, new WeakRef(stream)]]
        // A cut may have come while the dial was in flight.
        if (!isBlocked(to)) return stream
        stream.destroy()
      }
      throw new TransportError('DIAL_FAILED', `${to} is on the other side`, to)
    },
    stats: () => inner.stats(),
    activity: () => inner.activity?.() ?? 0,
    close: () => inner.close(),
  }
}
