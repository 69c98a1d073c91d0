/**
 * Coalesces the packets that are flushed to a client together into one write system call. Engine.IO makes one call per
 * packet, which dominates the cost of a broadcast.
 */
import type { Writable } from 'node:stream'

/** The subset of Engine.IO's server that is used: one documented event. */
export interface Engine {
  on(event: 'flush', listener: (client: EngineClient, packets: readonly unknown[]) => void): unknown
}

interface EngineClient {
  /**
   * For a WebSocket client, `socket` is the `ws` socket and `_socket` its TCP connection, which Engine.IO also writes
   * to.
   */
  readonly transport: { readonly socket?: { readonly _socket?: Partial<Writable> | null } | null }
}

const corked = new WeakSet<Engine>()

/** Enables write coalescing for an engine. Repeated calls have no effect. */
export function corkPackets(engine: Engine): void {
  if (corked.has(engine)) return
  corked.add(engine)
  engine.on('flush', ({ transport }, packets) => {
    const connection = transport.socket?._socket
    if (packets.length < 2 || !connection?.cork || !connection.uncork) return
    connection.cork()
    process.nextTick(() => connection.uncork!())
  })
}
