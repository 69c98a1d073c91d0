/**
 * The entry's end of one exchange. The owner's server gets the request as the client has sent it, and so its response
 * suits the client's connection, to which it is copied byte for byte.
 */
import { nodeClock } from '@hearsay/runtime/internal'
import { Frame, type LinkListener } from './link.ts'
import { clientOf, type Opening, readGreeting } from './opening.ts'
import type { Pool, PooledLink } from './pool.ts'
import { isLastAllowed, markHeadersSent, reset } from './system.ts'
import { closeSoon, fieldLines, reject, type Visitor } from './visitor.ts'

/** How long a request waits for its key to have an owner that accepts it. */
const OWNER_TIMEOUT_MS = 30_000
/** The delay before each attempt after the second. */
const RETRY_MS = 50
/** How much of a body is sent before the owner has accepted the request. It is kept for the next owner until then. */
const MAX_UNACCEPTED_BYTES = 64 * 1024
const CONTINUE = Buffer.from('HTTP/1.1 100 Continue\r\n\r\n')
const CRLF = Buffer.from('\r\n')

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1')

export interface EntryHost {
  readonly pool: Pool
  /** The tunnels that pass through this member. */
  readonly tunnels: Set<Visitor['socket']>
  unreachable(error: unknown): void
}

export class EntryEnd implements LinkListener {
  readonly #visitor: Visitor
  readonly #key: string
  readonly #host: EntryHost
  readonly #isChunked: boolean
  readonly #hasBody: boolean
  #link: PooledLink | undefined
  // Invariant: until the owner accepts the request, this has every frame of it so far. Afterwards none is sent again.
  #unaccepted: [type: number, ...pieces: Buffer[]][] | undefined = []
  #bodyBytes = 0
  #refusals = 0
  #deadline: number | undefined
  #idleTimeoutMs: number | undefined
  #skipsContinue: boolean
  #hasRequestEnded = false
  #response: 'awaited' | 'started' | 'ended' = 'awaited'
  #isTunnel = false
  /** Whether the client has closed its connection after a complete request, which the owner still has to get. */
  #isAbandoned = false
  #isOver = false

  constructor(visitor: Visitor, key: string, host: EntryHost) {
    const { 'transfer-encoding': coding, 'content-length': length = '0' } = visitor.request.headers
    this.#visitor = visitor
    this.#key = key
    this.#host = host
    this.#isChunked = coding !== undefined && /(?:^|,)\s*chunked$/i.test(coding)
    this.#hasBody = coding !== undefined || length !== '0'
    this.#skipsContinue = visitor.hasSentContinue
  }

  /** Call it when the earlier responses of the connection are complete. */
  start(): void {
    const { request, socket } = this.#visitor
    if (!socket.writable) return
    // The owner applies the timeout, which its application may change.
    this.#idleTimeoutMs = request.socket.timeout
    if (this.#idleTimeoutMs) request.socket.setTimeout(0)
    socket.on('close', this.#clientClosed).on('drain', this.#clientDrained)
    const line = `${request.method} ${request.url} HTTP/${request.httpVersion}\r\n`
    this.#send(Frame.data, latin1(line + fieldLines(request.rawHeaders)))
    if (this.#hasBody) request.on('data', this.#sendBody).on('end', this.#endRequest)
    else this.#endRequest()
    try {
      const link = this.#host.pool.take(this.#key)
      if (link) this.#use(link)
      else this.#open()
    } catch (error) {
      this.#giveUp(error)
    }
  }

  frame(type: number, body: Buffer): void {
    if (type === Frame.greeting) {
      this.#link!.owner = readGreeting(body)
      return
    }
    if (type === Frame.refused && this.#unaccepted) return this.#retry()
    if (this.#unaccepted) {
      this.#unaccepted = undefined
      this.drained()
    }
    if (this.#isAbandoned && type !== Frame.accepted) this.#finish()!.destroy()
    else if (type === Frame.data) this.#write(body)
    else if (type === Frame.responseEnd) this.#endResponse()
    else if (type === Frame.released) this.#host.pool.release(this.#finish()!)
    else if (type === Frame.tunnel) this.#beginTunnel()
    else if (type === Frame.end && this.#isTunnel) this.#visitor.socket.end()
    else if (type === Frame.end || type === Frame.closed) this.#close(type === Frame.end)
    else if (type !== Frame.accepted) this.#link!.fail()
  }

  drained(): void {
    if (this.#hasRequestEnded) return void (this.#isTunnel && this.#visitor.socket.resume())
    if (!this.#awaitsAcceptance) this.#visitor.request.resume()
  }

  lost(): void {
    this.#finish()
    if (this.#response === 'awaited') reject(this.#visitor, 502)
    else if (this.#response === 'started') reset(this.#visitor.socket)
    else if (!this.#hasRequestEnded) closeSoon(this.#visitor.socket)
  }

  get #awaitsAcceptance(): boolean {
    return this.#unaccepted !== undefined && this.#bodyBytes >= MAX_UNACCEPTED_BYTES
  }

  #open(): void {
    if (this.#isOver) return
    this.#deadline ??= nodeClock.now() + OWNER_TIMEOUT_MS
    const leftMs = this.#deadline - nodeClock.now()
    if (leftMs <= 0)
      return this.#giveUp(
        new Error('no member has accepted the request as the owner of its key, with a server that has listened'),
      )
    this.#host.pool.open(this.#key, leftMs).then(
      (link) => (this.#isOver ? link.destroy() : this.#use(link)),
      (error) => this.#giveUp(error),
    )
  }

  #use(link: PooledLink): void {
    const { request, response } = this.#visitor
    const isLast = response !== undefined && (!response.shouldKeepAlive || isLastAllowed(response))
    const opening: Opening = { key: this.#key, client: clientOf(request.socket), hasBody: this.#hasBody, isLast }
    this.#link = link
    link.listener = this
    link.sendJson(Frame.open, opening)
    for (const frame of this.#unaccepted!) link.send(...frame)
  }

  #retry(): void {
    this.#link!.destroy()
    this.#link = undefined
    if (this.#refusals++ === 0) this.#open()
    else nodeClock.arm(RETRY_MS, () => this.#open())
  }

  #giveUp(error: unknown): void {
    if (this.#isOver) return
    this.#finish()?.destroy()
    this.#host.unreachable(error)
    reject(this.#visitor, 503)
  }

  /** Returns false if further data has to wait for {@link drained}. */
  #send(type: number, ...pieces: Buffer[]): boolean {
    this.#unaccepted?.push([type, ...pieces])
    return this.#link?.send(type, ...pieces) ?? true
  }

  readonly #sendBody = (data: Buffer): void => {
    const pieces = this.#isChunked ? [latin1(`${data.length.toString(16)}\r\n`), data, CRLF] : [data]
    this.#bodyBytes += data.length
    if (!this.#send(Frame.data, ...pieces) || this.#awaitsAcceptance) this.#visitor.request.pause()
  }

  readonly #endRequest = (): void => {
    if (this.#isChunked) this.#send(Frame.data, latin1(`0\r\n${fieldLines(this.#visitor.request.rawTrailers)}`))
    this.#send(Frame.requestEnd)
    this.#hasRequestEnded = true
    if (this.#isTunnel) this.#pipeTunnel()
  }

  #write(bytes: Buffer): void {
    const { response, socket } = this.#visitor
    const isRepeated = this.#skipsContinue && CONTINUE.equals(bytes.subarray(0, CONTINUE.length))
    const data = isRepeated ? bytes.subarray(CONTINUE.length) : bytes
    this.#skipsContinue = false
    if (data.length === 0 || !socket.writable) return
    if (response && this.#response === 'awaited') markHeadersSent(response)
    this.#response = 'started'
    if (!socket.write(data)) this.#link!.pause()
  }

  #endResponse(): void {
    const { request, response, socket } = this.#visitor
    // The entry's server no longer parses a connection that has offered an upgrade.
    if (!response) return this.#close(true)
    this.#response = 'ended'
    this.#link!.resume()
    if (this.#idleTimeoutMs) request.socket.setTimeout(this.#idleTimeoutMs)
    if (socket.writable) response.end()
  }

  /** Closes the client's connection. If the link can be kept, the owner's release follows. */
  #close(keepsLink: boolean): void {
    this.#response = 'ended'
    if (keepsLink && this.#hasRequestEnded) this.#link!.resume()
    else this.#finish()!.destroy()
    closeSoon(this.#visitor.socket)
  }

  #beginTunnel(): void {
    // The owner has an upgrade listener that the entry's server lacks.
    if (this.#visitor.response) return this.#link!.fail()
    this.#isTunnel = true
    this.#host.tunnels.add(this.#visitor.socket)
    if (this.#hasRequestEnded) this.#pipeTunnel()
  }

  #pipeTunnel(): void {
    const { socket, head } = this.#visitor
    const send = (data: Buffer): void => void (this.#send(Frame.data, data) || socket.pause())
    if (head?.length) send(head)
    if (socket.readableEnded) this.#send(Frame.end)
    else socket.on('data', send).on('end', () => this.#send(Frame.end))
  }

  readonly #clientDrained = (): void => this.#link?.resume()

  readonly #clientClosed = (): void => {
    if (this.#response === 'ended' && this.#hasRequestEnded) return
    const { readableEnded } = this.#visitor.socket
    if (readableEnded && this.#hasRequestEnded && this.#response === 'awaited' && !this.#isTunnel) {
      this.#isAbandoned = true
      return void this.#send(Frame.end)
    }
    const link = this.#finish()
    // The owner has yet to get the client's last bytes, such as a WebSocket's close frame.
    if (this.#isTunnel && readableEnded) link?.end()
    else link?.destroy()
  }

  /** Returns the link, which the caller has to release or to close. */
  #finish(): PooledLink | undefined {
    const { request, socket } = this.#visitor
    const link = this.#link
    this.#isOver = true
    this.#link = this.#unaccepted = undefined
    this.#host.tunnels.delete(socket)
    socket.off('close', this.#clientClosed).off('drain', this.#clientDrained)
    if (!this.#hasRequestEnded) request.off('data', this.#sendBody).off('end', this.#endRequest).resume()
    return link
  }
}
