/** What two members tell each other besides the bytes of HTTP. */
import type { Socket } from 'node:net'
import type { CipherNameAndProtocol, TLSSocket } from 'node:tls'

/** Who has accepted a link. */
export interface Greeting {
  readonly member: string
  readonly instance: string
}

export interface Opening {
  readonly key: string
  readonly client: Client
  readonly hasBody: boolean
  /** Whether the response has to close the client's connection. */
  readonly isLast: boolean
}

/** The client's connection to the entry. */
export interface Client {
  readonly remoteAddress: string | undefined
  readonly remotePort: number | undefined
  readonly remoteFamily: string | undefined
  readonly localAddress: string | undefined
  readonly localPort: number | undefined
  readonly localFamily: string | undefined
  readonly tls: ClientTls | undefined
}

export interface ClientTls {
  readonly authorized: boolean
  readonly authorizationError: unknown
  readonly servername: unknown
  readonly alpnProtocol: unknown
  readonly protocol: string | null
  readonly cipher: CipherNameAndProtocol
  /** The client's certificate, as DER in base64. */
  readonly certificate: string | undefined
}

/** Returns `undefined` if the frame is malformed. */
export function readOpening(body: Buffer): Opening | undefined {
  const opening = parse(body)
  return typeof opening.key === 'string' && opening.client ? (opening as unknown as Opening) : undefined
}

/** Returns `undefined` if the frame is malformed. */
export function readGreeting(body: Buffer): Greeting | undefined {
  const { member, instance } = parse(body)
  return typeof member === 'string' && typeof instance === 'string' ? { member, instance } : undefined
}

function parse(body: Buffer): Record<string, unknown> {
  try {
    return Object(JSON.parse(body.toString()))
  } catch {
    return {}
  }
}

const clients = new WeakMap<Socket, Client>()

export const clientOf = (socket: Socket): Client => clients.getOrInsertComputed(socket, describe)

function describe(socket: Socket): Client {
  const { remoteAddress, remotePort, remoteFamily, localAddress, localPort, localFamily } = socket
  const tls = (socket as TLSSocket).encrypted ? describeTls(socket as TLSSocket) : undefined
  return { remoteAddress, remotePort, remoteFamily, localAddress, localPort, localFamily, tls }
}

function describeTls(socket: TLSSocket): ClientTls {
  const { authorized, authorizationError, servername, alpnProtocol } = socket
  const certificate = socket.getPeerCertificate()?.raw?.toString('base64')
  const [protocol, cipher] = [socket.getProtocol(), socket.getCipher()]
  return { authorized, authorizationError, servername, alpnProtocol, protocol, cipher, certificate }
}
