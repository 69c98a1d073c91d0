/** A TCP proxy on loopback that limits bandwidth, can drop its open flows as a NAT gateway does, and can stop. */
import { createSocket, type Socket as PacketSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

export class Link implements Disposable {
  targetPort = 0
  /** Bandwidth limit for each direction of each flow. */
  bytesPerMs = Number.POSITIVE_INFINITY
  readonly #server = createServer({ allowHalfOpen: true }, (near) => this.#forward(near))
  #packets: PacketSocket | undefined
  readonly #sockets = new Set<Socket>()
  readonly #dropped = new Set<Socket>()

  /** Resolves with the port. */
  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return (this.#server.address() as AddressInfo).port
  }

  /** Like {@link listen}, and also forwards the UDP packets that arrive on the same port. */
  async listenWithPackets(port: number): Promise<void> {
    await once(this.#server.listen(port, '127.0.0.1'), 'listening')
    this.#packets = createSocket('udp4', (packet) => this.#packets?.send(packet, this.targetPort, '127.0.0.1'))
    await once(this.#packets.bind(port, '127.0.0.1'), 'listening')
  }

  /** Closes the open flows and refuses new ones, as a sidecar that has exited. Packets still pass. */
  stop(): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  /** Silently drops all traffic of the open flows, without a reset. New flows are not affected. */
  dropFlows(): void {
    for (const socket of this.#sockets) this.#dropped.add(socket)
  }

  [Symbol.dispose](): void {
    this.stop()
    this.#packets?.close()
  }

  #forward(near: Socket): void {
    const far = connect({ port: this.targetPort, host: '127.0.0.1', allowHalfOpen: true })
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      const works = (): boolean => !this.#dropped.has(from)
      this.#sockets.add(from.setNoDelay())
      from.on('end', () => works() && to.end())
      from.on('error', () => works() && to.destroy())
      from.on('data', (chunk) => {
        if (works()) to.write(chunk)
        if (chunk.length < this.bytesPerMs) return
        from.pause()
        setTimeout(() => from.resume(), chunk.length / this.bytesPerMs)
      })
    }
  }
}
