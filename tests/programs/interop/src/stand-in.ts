/** A fake member that consists of one UDP socket, and sends and acknowledges messages as the test directs. */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { decodePacket, encodePacket, type PacketMessage, Part, type Ping, parseAddress } from '@hearsay/wire'

/** Protocol versions of a member too old to support nacks, so that no peer expects one. */
const versions = {
  protocolMin: 1,
  protocolMax: 3,
  protocolCurrent: 2,
  delegateMin: 0,
  delegateMax: 0,
  delegateCurrent: 0,
} as const

/** A fake member on a free port of 127.0.0.1. It supports neither labels nor encryption. */
export class StandIn {
  readonly name: string
  /** `ip:port`. */
  readonly address: string
  /** All received messages, in order. */
  readonly heard: PacketMessage[] = []
  /**
   * Returns the delay before a ping is acknowledged, in milliseconds, or `undefined` for no ack. By default no ping is
   * acknowledged.
   */
  answersAfterMs: (ping: Ping) => number | undefined = () => undefined
  readonly #socket: Socket
  readonly #timers = new Set<NodeJS.Timeout>()

  private constructor(name: string, socket: Socket) {
    this.name = name
    this.#socket = socket
    this.address = `127.0.0.1:${socket.address().port}`
    socket.on('message', (datagram, from) => this.#hear(datagram, from))
    socket.on('error', () => {})
  }

  static async open(name: string): Promise<StandIn> {
    const socket = createSocket({ type: 'udp4', recvBufferSize: 4 * 1024 * 1024 })
    socket.bind(0, '127.0.0.1')
    await once(socket, 'listening')
    return new StandIn(name, socket)
  }

  /** Sends messages in one packet. */
  say(to: string, ...messages: readonly PacketMessage[]): void {
    const packet = encodePacket(
      messages.map((message) => new Part(message)),
      { compression: 'none', checksum: false },
    )
    const { host, port } = hostAndPort(to)
    this.#socket.send(packet, port, host)
  }

  /** Sends an alive message with this socket's address, by default under its own name. */
  announce(to: string, incarnation: number, node = this.name): void {
    const { ip: address, port } = parseAddress(this.address)!
    this.say(to, { type: 'alive', incarnation, node, address, port, meta: null, versions })
  }

  /** Sends `count` indirect pings for `target`, eight per packet. Responses return to this socket. */
  askForPings(to: string, target: StandIn, count: number): void {
    const { ip: sourceAddress, port: sourcePort } = parseAddress(this.address)!
    const { ip, port } = parseAddress(target.address)!
    const asked = Array.from(
      { length: count },
      (_, seqNo): PacketMessage => ({
        type: 'indirect-ping',
        seqNo,
        target: ip,
        port,
        node: target.name,
        nack: true,
        sourceAddress,
        sourcePort,
        sourceNode: this.name,
      }),
    )
    // A member answers at most eight pings of one packet.
    for (let at = 0; at < count; at += 8) this.say(to, ...asked.slice(at, at + 8))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const timer of this.#timers) clearTimeout(timer)
    this.#socket.close()
    await once(this.#socket, 'close')
  }

  #hear(datagram: Uint8Array, { address, port }: RemoteInfo): void {
    const { messages } = decodePacket(datagram.slice())
    this.heard.push(...messages)
    for (const message of messages) if (message.type === 'ping') this.#pinged(message, `${address}:${port}`)
  }

  #pinged(ping: Ping, from: string): void {
    const afterMs = this.answersAfterMs(ping)
    if (afterMs === undefined) return
    const timer = setTimeout(() => {
      this.#timers.delete(timer)
      this.say(from, { type: 'ack', seqNo: ping.seqNo, payload: null })
    }, afterMs)
    this.#timers.add(timer)
  }
}

function hostAndPort(address: string): { host: string; port: number } {
  const { hostname, port } = new URL(`udp://${address}`)
  return { host: hostname, port: Number(port) }
}
