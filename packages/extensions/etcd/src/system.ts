/** The sockets of this package. */
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2'
import { connect as connectTcp, isIP, type Socket } from 'node:net'
import { checkServerIdentity, connect as connectTls, createSecureContext, type SecureContext } from 'node:tls'
import { nodeClock, trustOptions, untraced } from '@hearsay/runtime/internal'

/**
 * Defers the reset of a stream or the end of a session. Promise continuations can run while `node:http2` is parsing
 * input. In Node.js 20, a reset at that point frees a stream that the parser still uses, which corrupts the heap and
 * crashes the process.
 */
export const outsideHttp2Callbacks: (run: () => void) => void = nodeClock.afterIo

/** The address of one member, and how to secure connections to it. */
export interface Endpoint {
  /** The origin, which never contains credentials. */
  readonly url: string
  readonly host: string
  readonly port: number
  readonly tls: { readonly context: SecureContext; readonly serverName: string } | undefined
}

/**
 * Flow control window of a stream and of a connection. With the default of 64 KiB, a large value takes many round
 * trips.
 */
const WINDOW_BYTES = 1024 * 1024

/** Parses certificates and a key in PEM format. Throws if they are invalid or do not match. */
export function secureContextOf(
  pem: Partial<Record<'ca' | 'cert' | 'key', string | Uint8Array | undefined>>,
): SecureContext {
  const [ca, cert, key] = [pem.ca, pem.cert, pem.key].map((each) => (each ? Buffer.from(each) : undefined))
  return createSecureContext({ ca, cert, key, ...trustOptions(ca) })
}

/**
 * Starts to connect. The socket does not keep the process alive. Destroying it ends the session without waiting for the
 * peer.
 */
export const openSession = (endpoint: Endpoint): { socket: Socket; session: ClientHttp2Session } =>
  untraced(() => connect(endpoint))

function connect({ url, host, port, tls }: Endpoint): { socket: Socket; session: ClientHttp2Session } {
  const socket = tls
    ? connectTls({
        host,
        port,
        secureContext: tls.context,
        ALPNProtocols: ['h2'],
        // SNI does not allow IP addresses.
        ...(isIP(tls.serverName) ? {} : { servername: tls.serverName }),
        checkServerIdentity: (_, certificate) => checkServerIdentity(tls.serverName, certificate),
      })
    : connectTcp({ host, port })
  socket.unref()
  const session = connectHttp2(url, {
    createConnection: () => socket,
    settings: { enablePush: false, initialWindowSize: WINDOW_BYTES },
    // The session's memory limit in megabytes, including queued requests. Node.js resets streams once it is exceeded.
    maxSessionMemory: 256,
  })
  session.once('connect', () => session.destroyed || session.setLocalWindowSize(WINDOW_BYTES))
  return { socket, session }
}
