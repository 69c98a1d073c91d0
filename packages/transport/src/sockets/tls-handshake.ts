/**
 * Performs the server side of a TLS handshake, and obtains the runtime's verification result for the client
 * certificate.
 *
 * Only `tls.Server` reports that result through a public API. It does not report which connection a handshake belongs
 * to, so each connection needs its own server, which parses the certificates again (about 1.5 ms). On Node.js, a plain
 * `TLSSocket` and its private `ssl.verifyError()` are therefore used as long as that method exists.
 */
import { type Duplex, PassThrough } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { nodeTls } from '../system.ts'
import type { LoadedTls } from './tls-options.ts'

export interface HandshakeEvents {
  /** Called when the TLS socket has been created: at most once, and before `secure`. */
  created(socket: TLSSocket): void
  /**
   * Called when the handshake completes. If the client must be rejected, `fault` is the error code or a description.
   */
  secure(socket: TLSSocket, fault: string | undefined): void
  error(error: Error): void
}

/**
 * Starts a handshake on `stream`. With `mustVerify`, a client without a valid certificate gets an `error` or a `fault`.
 */
export function startHandshake(stream: Duplex, tls: LoadedTls, mustVerify: boolean, events: HandshakeEvents): void {
  if (mustVerify && !hasVerifyError()) return handshakeInServer(stream, tls, events)
  const socket = new (nodeTls().TLSSocket)(stream, {
    isServer: true,
    secureContext: tls.context,
    requestCert: mustVerify,
    rejectUnauthorized: mustVerify,
  })
  socket.on('error', events.error)
  socket.once('secure', () => events.secure(socket, mustVerify ? privateVerdict(socket) : undefined))
  events.created(socket)
}

function handshakeInServer(stream: Duplex, { contextOptions }: LoadedTls, events: HandshakeEvents): void {
  // With `rejectUnauthorized`, the server would close the connection without reporting why.
  const server = nodeTls().createServer({
    ...contextOptions,
    requestCert: true,
    rejectUnauthorized: false,
    allowHalfOpen: true,
  })
  server.on('tlsClientError', events.error)
  server.once('secureConnection', (socket) => {
    socket.on('error', events.error)
    events.created(socket)
    events.secure(socket, publicVerdict(socket))
  })
  server.emit('connection', stream)
}

export const NO_CLIENT_CERTIFICATE = 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE'
const UNVERIFIED = 'the client certificate could not be verified'

function publicVerdict(socket: TLSSocket): string | undefined {
  if (!socket.getPeerX509Certificate()) return NO_CLIENT_CERTIFICATE
  // Deno reports every resumed session as authorized, even one whose certificate it rejected. Members never resume
  // sessions.
  if (socket.isSessionReused()) return 'a resumed session cannot be verified on this runtime'
  return socket.authorized === true ? undefined : String(socket.authorizationError ?? UNVERIFIED)
}

interface NodeInternals {
  readonly ssl?: { verifyError?: () => { code?: string } | null } | null
}

function privateVerdict(socket: TLSSocket): string | undefined {
  if (!socket.getPeerX509Certificate()) return NO_CLIENT_CERTIFICATE
  const error = (socket as NodeInternals).ssl?.verifyError?.()
  return error === null ? undefined : (error?.code ?? UNVERIFIED)
}

let isVerifyErrorPresent: boolean | undefined

function hasVerifyError(): boolean {
  // Deno and Bun have a `verifyError` method with different semantics.
  if (process.versions.deno || process.versions.bun) return false
  if (isVerifyErrorPresent !== undefined) return isVerifyErrorPresent
  const socket = new (nodeTls().TLSSocket)(new PassThrough(), { isServer: true })
  // Only check that `verifyError` exists: calling it before a handshake can crash the process.
  isVerifyErrorPresent = typeof (socket as NodeInternals).ssl?.verifyError === 'function'
  socket.destroy()
  return isVerifyErrorPresent
}
