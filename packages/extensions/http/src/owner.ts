/** The owner's end of a link. It hands each exchange to the server as a connection of its own. */
import { backgroundClock, nodeClock } from '@hearsay/runtime/internal'
import { ForwardedSocket, type SocketPeer } from './forwarded-socket.ts'
import { Frame, type Link, type LinkListener } from './link.ts'
import { type Opening, readOpening } from './opening.ts'

/** How long a client has to read what was written before the application destroyed its connection. */
const LINGER_MS = 1000

export interface OwnerHost {
  accepts(key: string): boolean
  connect(socket: ForwardedSocket): void
}

interface Exchange {
  readonly socket: ForwardedSocket
  hasRequestEnded: boolean
  hasResponseEnded: boolean
  isTunnel: boolean
}

export class OwnerEnd implements LinkListener, SocketPeer {
  readonly #link: Link
  readonly #host: OwnerHost
  #exchange: Exchange | undefined
  #hasServed = false
  #isRetired = false
  #stopLinger: (() => void) | undefined

  constructor(link: Link, host: OwnerHost) {
    this.#link = link
    this.#host = host
    link.listener = this
  }

  /** The connection of the running exchange. */
  get socket(): ForwardedSocket | undefined {
    return this.#exchange?.socket
  }

  /** Ends the exchange as if this member had failed. */
  cut(): void {
    this.#link.fail()
  }

  /** Closes the link when it is next idle. It still serves the request for which it was opened. */
  retire(): void {
    this.#isRetired = true
    if (this.#hasServed && !this.#exchange) this.#refuse()
  }

  frame(type: number, body: Buffer): void {
    if (type === Frame.open && !this.#exchange) return this.#open(readOpening(body))
    const exchange = this.#exchange
    if (!exchange) return this.#link.fail()
    if (type === Frame.data) {
      if (!exchange.socket.receive(body)) this.#link.pause()
    } else if (type === Frame.end) this.#endInput(exchange)
    else if (type === Frame.requestEnd) {
      exchange.hasRequestEnded = true
      this.#releaseIfOver()
    } else this.#link.fail()
  }

  drained(): void {
    this.#exchange?.socket.drained()
  }

  lost(): void {
    this.#stopLinger?.()
    this.#exchange?.socket.abort()
  }

  data(pieces: readonly Uint8Array[]): boolean {
    // Later bytes could land inside the next response of the client's connection.
    return this.#exchange!.hasResponseEnded || this.#link.send(Frame.data, ...pieces)
  }

  wantsData(): void {
    this.#link.resume()
  }

  upgraded(): void {
    this.#exchange!.isTunnel = true
    this.#link.send(Frame.tunnel)
  }

  responded(): void {
    this.#endResponse(Frame.responseEnd)
  }

  ended(): void {
    this.#endResponse(Frame.end)
  }

  destroyed(isReset: boolean): void {
    if (isReset) return this.#link.destroy()
    // A client that does not read would keep the frame from arriving.
    if (!this.#exchange!.hasResponseEnded) this.#stopLinger = backgroundClock.arm(LINGER_MS, () => this.#link.destroy())
    this.#link.resume()
    this.#endResponse(Frame.closed)
  }

  #open(opening: Opening | undefined): void {
    if (!opening) return this.#link.fail()
    if (!this.#host.accepts(opening.key)) return this.#refuse()
    const socket = new ForwardedSocket(opening, this)
    this.#hasServed = true
    this.#exchange = { socket, hasRequestEnded: false, hasResponseEnded: false, isTunnel: false }
    if (opening.hasBody) this.#link.send(Frame.accepted)
    this.#host.connect(socket)
  }

  /** A server drops a request whose connection ends, so the application first gets a turn in which to read it. */
  #endInput({ socket, isTunnel }: Exchange): void {
    if (isTunnel) socket.push(null)
    else nodeClock.afterIo(() => socket.destroyed || socket.push(null))
  }

  #endResponse(type: number): void {
    this.#exchange!.hasResponseEnded = true
    this.#link.send(type)
    this.#releaseIfOver()
  }

  #releaseIfOver(): void {
    const { socket, hasRequestEnded, hasResponseEnded, isTunnel } = this.#exchange!
    if (!hasRequestEnded || !hasResponseEnded || isTunnel) return
    // The linger of a destroyed connection has to end the link, so that link is not used again.
    if (this.#stopLinger) return
    this.#exchange = undefined
    socket.detach()
    this.#link.send(Frame.released)
    this.#link.resume()
    if (this.#isRetired) this.#refuse()
  }

  #refuse(): void {
    this.#link.send(Frame.refused)
    this.#link.end()
  }
}
