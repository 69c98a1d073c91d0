/** The connection on which the owner's server receives one forwarded request. It stands for the client's socket. */
import { X509Certificate } from 'node:crypto'
import type { ServerResponse } from 'node:http'
import { SocketDuplex } from '@hearsay/messaging/internal'
import { backgroundClock } from '@hearsay/runtime/internal'
import type { ClientTls, Opening } from './opening.ts'

/** The most that is copied into one frame, so that a large write is not held twice. */
const MAX_DATA_BYTES = 128 * 1024

/** Receives what the server and the application do with the socket. */
export interface SocketPeer {
  /** Returns false if further data has to wait for {@link ForwardedSocket.drained}. */
  data(pieces: readonly Uint8Array[]): boolean
  wantsData(): void
  responded(): void
  upgraded(): void
  ended(): void
  destroyed(isReset: boolean): void
}

const nobody: SocketPeer = {
  data: () => true,
  wantsData() {},
  responded() {},
  upgraded() {},
  ended() {},
  destroyed() {},
}
const ignore = (): void => {}

export class ForwardedSocket extends SocketDuplex {
  readonly remoteAddress: string | undefined
  readonly remotePort: number | undefined
  readonly remoteFamily: string | undefined
  readonly localAddress: string | undefined
  readonly localPort: number | undefined
  readonly localFamily: string | undefined
  bytesRead = 0
  bytesWritten = 0
  readonly #opening: Opening
  #peer: SocketPeer
  #state: 'new' | 'request' | 'tunnel' = 'new'
  #writing: { readonly pieces: Uint8Array[]; readonly done: (error?: Error) => void } | undefined
  #isReset = false

  constructor(opening: Opening, peer: SocketPeer) {
    super(backgroundClock)
    const { client } = opening
    this.#opening = opening
    this.#peer = peer
    this.remoteAddress = client.remoteAddress
    this.remotePort = client.remotePort
    this.remoteFamily = client.remoteFamily
    this.localAddress = client.localAddress
    this.localPort = client.localPort
    this.localFamily = client.localFamily
    if (client.tls) Object.assign(this, tlsMembers(client.tls))
    this.on('error', ignore)
  }

  /**
   * Takes note of a request that the server has parsed, with its response unless it is an upgrade. Returns its key, or
   * `undefined` if it is not the request that was routed here.
   */
  claim(response: ServerResponse | undefined): string | undefined {
    if (this.#state !== 'new') return undefined
    this.#state = response ? 'request' : 'tunnel'
    if (!response) this.#peer.upgraded()
    else if (this.#opening.isLast) response.shouldKeepAlive = false
    response?.on('finish', () => this.writableEnded || this.#peer.responded())
    return this.#opening.key
  }

  /** Returns false if further data has to wait for {@link SocketPeer.wantsData}. */
  receive(data: Buffer): boolean {
    this.bytesRead += data.length
    this.markActive()
    return this.destroyed || this.push(data)
  }

  /** Ends the connection without telling the peer, once the server has read what has arrived. */
  detach(): void {
    this.#peer = nobody
    this.drained()
    if (this.readableLength === 0) this.destroy()
    else this.push(null)
  }

  /** Closes the connection as a client does that disappears. */
  abort(): void {
    this.#peer = nobody
    this.destroy()
  }

  drained(): void {
    const writing = this.#writing
    if (!writing) return
    const { pieces } = writing
    this.markActive()
    while (pieces.length > 0) {
      const batch: Uint8Array[] = []
      let free = MAX_DATA_BYTES
      while (pieces.length > 0 && free > 0) {
        const piece = pieces.pop()!
        if (piece.length > free) pieces.push(piece.subarray(free))
        batch.push(piece.length > free ? piece.subarray(0, free) : piece)
        free -= batch.at(-1)!.length
      }
      this.bytesWritten += MAX_DATA_BYTES - free
      if (!this.#peer.data(batch)) return
    }
    this.#writing = undefined
    writing.done()
  }

  override _read(): void {
    this.#peer.wantsData()
  }

  override _writev(writes: { readonly chunk: Uint8Array }[], done: () => void): void {
    // Reversed, so that `drained` takes them from the end.
    const pieces = writes.flatMap(({ chunk }) => (chunk.length > 0 ? [chunk] : [])).reverse()
    this.#writing = { pieces, done }
    this.drained()
  }

  override _final(done: () => void): void {
    this.#peer.ended()
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const writing = this.#writing
    this.#writing = undefined
    this.stopIdleTimer()
    this.#peer.destroyed(this.#isReset)
    writing?.done(error ?? new Error('the connection was closed before the data was sent'))
    done(error)
  }

  get readyState(): string {
    if (this.readable) return this.writable ? 'open' : 'readOnly'
    return this.writable ? 'writeOnly' : 'closed'
  }

  address(): object {
    return { address: this.localAddress, family: this.localFamily, port: this.localPort }
  }

  resetAndDestroy(): this {
    this.#isReset = true
    return this.destroy()
  }
}

/** Returns the members of a `TLSSocket` that describe its session. */
function tlsMembers(tls: ClientTls): object {
  const { authorized, authorizationError, servername, alpnProtocol, protocol, cipher, certificate } = tls
  const parse = (): X509Certificate | undefined =>
    certificate === undefined ? undefined : new X509Certificate(Buffer.from(certificate, 'base64'))
  return {
    authorized,
    authorizationError,
    servername,
    alpnProtocol,
    encrypted: true,
    getProtocol: () => protocol,
    getCipher: () => cipher,
    getPeerX509Certificate: parse,
    getPeerCertificate: () => parse()?.toLegacyObject() ?? {},
  }
}
