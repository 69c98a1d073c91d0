/** A request that the entry's server has parsed, and the ways to answer it without the application. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'

export interface Visitor {
  readonly request: IncomingMessage
  /** `undefined` for an upgrade or a CONNECT. */
  readonly response: ServerResponse | undefined
  readonly socket: Duplex
  /** What has arrived after an upgrade request. */
  readonly head: Buffer | undefined
  /** Whether the entry's server has answered `Expect` by itself. */
  readonly hasSentContinue: boolean
}

const REASONS = {
  400: 'Bad Request',
  431: 'Request Header Fields Too Large',
  500: 'Internal Server Error',
  502: 'Bad Gateway',
  503: 'Service Unavailable',
} as const

/** Closes a connection after what has been written to it. */
export const closeSoon = (socket: Duplex): void => void socket.end(() => socket.destroy())

/** Responds with an error, and closes the connection. */
export function reject({ response, socket }: Visitor, status: keyof typeof REASONS): void {
  if (response) return void response.writeHead(status, { Connection: 'close', 'Content-Length': 0 }).end()
  socket.write(`HTTP/1.1 ${status} ${REASONS[status]}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`)
  closeSoon(socket)
}

/** Returns fields as they were received, and the empty line that follows them. */
export function fieldLines(raw: readonly string[]): string {
  let lines = ''
  for (let at = 0; at < raw.length; at += 2) lines += `${raw[at]}: ${raw[at + 1]}\r\n`
  return `${lines}\r\n`
}
