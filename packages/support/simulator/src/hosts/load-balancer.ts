/** A simulated TCP load balancer, such as the virtual IP address of a Kubernetes or Swarm service. */
import { droppable } from '@hearsay/runtime/internal'
import type { Address, MemoryNetwork, Transport, TransportStream } from '@hearsay/transport'

const DIAL_TIMEOUT_MS = 10_000

/**
 * Forwards each connection to a backend, which sees the balancer as its peer. Packets are dropped. A connection is
 * accepted and then reset if there is no backend, or if the backend cannot be reached.
 */
export class LoadBalancer {
  readonly address: Address
  readonly #transport: Transport

  /** `pick` returns the backend for a new connection from `client`. It may return the client itself. */
  constructor(network: MemoryNetwork, address: Address, pick: (client: Address) => Address | undefined) {
    this.address = address
    this.#transport = network.transport(address)
    void this.#transport.listen({
      onPacket() {},
      onDrop() {},
      onStream: (client) => this.#forward(client, pick(client.remote)),
    })
  }

  /** Resets the open connections, and refuses new ones. */
  close(): Promise<void> {
    return this.#transport.close()
  }

  #forward(client: TransportStream, to: Address | undefined): void {
    if (to === undefined) return client.destroy()
    const backend = this.#transport.dial(to, { timeoutMs: DIAL_TIMEOUT_MS })
    pipe(client, backend)
    backend.then(
      (stream) => pipe(stream, Promise.resolve(client)),
      () => client.destroy(),
    )
  }
}

/** Copies one direction of a connection. Data that arrives before `to` is connected waits, in order. */
function pipe(from: TransportStream, to: Promise<TransportStream>): void {
  const pass = (act: (stream: TransportStream) => void): void => void droppable(to.then(act))
  from.receive({
    onData: (chunk) => pass((stream) => stream.write(chunk)),
    onEnd: () => pass((stream) => stream.end()),
    onClose: (error) => error && pass((stream) => stream.destroy()),
  })
}
