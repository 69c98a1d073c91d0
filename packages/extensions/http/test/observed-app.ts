/** An application that records what it sees of each request, and responds as the query's `reply` says. */
import { createHash } from 'node:crypto'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'

export interface Sight {
  readonly id: string
  readonly event: string
  readonly line: string
  readonly rawHeaders: readonly string[]
  readonly address: string | undefined
  /** The digest of the body and its trailers, or the code of its error. */
  body?: string
  outcome?: 'finished' | 'aborted'
}

export interface Listeners {
  readonly upgrade: boolean
  readonly checkContinue: boolean
}

const pattern = (bytes: number): Buffer => Buffer.alloc(bytes, 'a pattern of 23 bytes. ')

export const replies: Record<string, (response: ServerResponse) => unknown> = {
  text: (response) => response.end('text'),
  large: (response) => response.end(pattern(700_000)),
  empty: (response) => response.writeHead(204).end(),
  unmodified: (response) => response.writeHead(304, { 'Content-Length': 10 }).end(),
  status: (response) => response.writeHead(799, 'An \xe9odd reason').end(),
  chunks(response) {
    response.write(pattern(70_000))
    setImmediate(() => response.end('last'))
  },
  repeated: (response) =>
    response
      .writeHead(401, ['WWW-Authenticate', 'A', 'set-cookie', 'a=1', 'www-authenticate', 'B', 'Set-Cookie', 'b=2'])
      .end(),
  long: (response) => response.setHeader('X-Long', 'x'.repeat(18_000)).end('long'),
  latin1: (response) =>
    response.setHeader('Content-Disposition', 'attachment; filename="r\xe9sum\xe9"').end(pattern(2)),
  hints(response) {
    response.writeEarlyHints({ link: '</a.css>; rel=preload' })
    response.writeProcessing()
    response.end('hints')
  },
  trailers(response) {
    response.write('body')
    response.addTrailers({ 'X-Sum': '1' })
    response.end()
  },
}

/** Replies after which the connection is closed. */
export const lastReplies: typeof replies = {
  close: (response) => response.setHeader('Connection', 'close').end('close'),
  unframed(response) {
    response.removeHeader('Transfer-Encoding')
    response.write('until the ')
    response.end('close')
  },
  raw: (response) => response.req.socket.end('HTTP/1.1 099 Low\r\nContent-Length: two\r\n\r\nhi'),
  cut: (response) => response.write('half', () => response.destroy()),
  timeout: (response) => response.setTimeout(20, () => response.setHeader('Connection', 'close').end('late')),
  idle: (response) => response.req.setTimeout(20),
}

const otherReplies: typeof replies = { endless: (response) => response.write('first') }

export class ObservedApp {
  sights: Sight[] = []
  readonly server: Server = createServer()

  constructor(listeners: Listeners) {
    const { server } = this
    server.on('request', (request, response) => this.#respond('request', request, response))
    server.on('connect', (request, socket, head) => this.#upgrade('connect', request, socket, head))
    if (listeners.upgrade)
      server.on('upgrade', (request, socket, head) => this.#upgrade('upgrade', request, socket, head))
    if (listeners.checkContinue)
      server.on('checkContinue', (request, response) => {
        if (!request.url!.includes('refuse')) response.writeContinue()
        this.#respond('checkContinue', request, response)
      })
  }

  #see(event: string, request: IncomingMessage): Sight {
    const { method, url, httpVersion, rawHeaders, socket } = request
    const id = /id=(\d+)/.exec(url!)?.[1] ?? ''
    this.sights.push({ id, event, line: `${method} ${url} ${httpVersion}`, rawHeaders, address: socket.remoteAddress })
    return this.sights.at(-1)!
  }

  async #respond(event: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const sight = this.#see(event, request)
    const reply = /reply=(\w+)/.exec(request.url!)?.[1] ?? 'text'
    response.sendDate = false
    response.setHeader('X-Id', `<${sight.id}>`)
    response.on('close', () => (sight.outcome = response.writableEnded ? 'finished' : 'aborted'))
    if (reply === 'refuse') return void response.writeHead(413).end()
    if (reply === 'early') response.end('early')
    await read(request, sight)
    if (request.complete) (replies[reply] ?? lastReplies[reply] ?? otherReplies[reply])?.(response)
  }

  async #upgrade(event: string, request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const sight = this.#see(event, request)
    socket.on('error', () => {}).on('close', () => (sight.outcome = 'finished'))
    await read(request, sight)
    if (request.url!.includes('refuse')) return void socket.end('HTTP/1.1 400 No\r\n\r\n').resume()
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n')
    socket.write(head)
    socket.pipe(socket)
  }
}

async function read(request: IncomingMessage, sight: Sight): Promise<void> {
  const hash = createHash('sha256')
  try {
    for await (const chunk of request) hash.update(chunk)
    sight.body = `${hash.digest('hex')} ${request.rawTrailers}`
  } catch (error) {
    sight.body = String(Object(error).code)
  }
}
