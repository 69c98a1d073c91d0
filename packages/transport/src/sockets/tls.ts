/** TLS for dskit's transport: certificates, both sides of the handshake, and descriptive error messages. */
import { isIP, type Socket } from 'node:net'
import { performance } from 'node:perf_hooks'
import { Duplex } from 'node:stream'
import type { PeerCertificate, TLSSocket } from 'node:tls'
import { systemCode, TransportError } from '../errors.ts'
import { nodeTls } from '../system.ts'
import { type Address, type AddressParts, canonicalIp, formatAddress } from '../transport.ts'
import { CLIENT_START_BYTES, isPlaintextMember, namesApplicationProtocol } from './tls-clients.ts'
import { NO_CLIENT_CERTIFICATE, startHandshake } from './tls-handshake.ts'
import {
  fileStamp,
  hasPart,
  type LoadedTls,
  loadTls,
  nameOf,
  type TlsOptions,
  type TlsProblem,
  verifiesClients,
  withAbsolutePaths,
} from './tls-options.ts'

/** Minimum pause before a failed reload is repeated. Valid files fail too, such as without a free file descriptor. */
const RELOAD_RETRY_MS = 1000

/** The certificates and settings of one transport, as client and as server. */
export class TlsIdentity {
  /** Number of successful reloads of changed TLS files. */
  reloads = 0
  /** Number of reloads that failed because the changed files were invalid. */
  reloadErrors = 0
  readonly #options: TlsOptions
  readonly #onBrokenReload: (detail: string) => void
  // Invariant: `#loaded` is from the last files that were valid. Each change of `#stamp` adds 1 to either `reloads` or
  // `reloadErrors`.
  #stamp: string
  #loaded: LoadedTls
  #retryAtMs = Number.POSITIVE_INFINITY

  /** Reads the files. Throws {@link TransportError} `TLS_INVALID` with all problems. */
  constructor(options: TlsOptions, onBrokenReload: (detail: string) => void) {
    this.#options = withAbsolutePaths(options)
    this.#onBrokenReload = onBrokenReload
    // Take the fingerprint before reading, so that a file that changes in between is reloaded.
    this.#stamp = fileStamp(this.#options)
    const { loaded, problems } = loadTls(options)
    if (loaded === undefined) throw new TransportError('TLS_INVALID', `TLS cannot be used: ${list(problems, options)}.`)
    this.#loaded = loaded
  }

  /** A getter, so that printing a transport does not show the private key or its passphrase. */
  get options(): TlsOptions {
    return this.#options
  }

  /** Returns the secure context for the next handshake, after reloading any changed files. */
  current(): LoadedTls {
    const stamp = fileStamp(this.options)
    const hasChanged = stamp !== this.#stamp
    this.#stamp = stamp
    if (hasChanged || performance.now() >= this.#retryAtMs) this.#reload(hasChanged)
    return this.#loaded
  }

  get hasCertificate(): boolean {
    return hasPart(this.options, 'cert')
  }

  get minVersion(): string {
    return this.options.minVersion ?? 'TLSv1.2'
  }

  /** Returns the name to use for an option in error messages. */
  name(option: keyof TlsOptions): string {
    return nameOf(this.options, option)
  }

  /** The names of the certificate and key options, for error messages. */
  get certificateOptions(): string {
    return `${this.name('certPath')} and ${this.name('keyPath')}`
  }

  /** A description of the trusted CAs, for error messages. */
  get trusted(): string {
    const { ca, caPath } = this.options
    if (ca !== undefined && ca !== '') return 'the given ca'
    return caPath
      ? `${this.name('caPath')} (${caPath})`
      : `the root certificates of Node.js; set ${this.name('caPath')}`
  }

  /** Returns the name for which the certificate of the member at `ip` must be valid. */
  expectedName(ip: string): string {
    const { serverName = '' } = this.options
    return serverName === '' ? ip : (canonicalIp(serverName) ?? serverName)
  }

  /** The name to send as SNI, which must not be an IP address. */
  sni(ip: string): string | undefined {
    const name = this.expectedName(ip)
    return isIP(name) === 0 ? name : undefined
  }

  #reload(hasChanged: boolean): void {
    const { loaded, problems } = loadTls(this.options)
    this.#retryAtMs = loaded ? Number.POSITIVE_INFINITY : performance.now() + RELOAD_RETRY_MS
    if (loaded) {
      this.reloads++
      this.#loaded = loaded
    } else if (hasChanged) {
      this.reloadErrors++
      this.#onBrokenReload(`ignoring the changed TLS files: ${list(problems, this.options)}`)
    }
  }
}

const list = (problems: readonly TlsProblem[], options: TlsOptions) =>
  problems.map(({ path, message }) => `${nameOf(options, path as keyof TlsOptions)}: ${message}`).join('; ')

/**
 * Callbacks of {@link acceptTls}. Exactly one of `secured`, `failed` and `silent` is called, unless the transport
 * destroys the socket first.
 */
export interface TlsAcceptEvents {
  /** Called when the TLS socket has been created. On some runtimes, that happens only after the handshake. */
  created(socket: TLSSocket): void
  /** Called when the handshake succeeds. */
  secured(socket: TLSSocket): void
  /** `isUnrecognized` is true unless the failure shows a member with other TLS settings. */
  failed(detail: string, isUnrecognized: boolean): void
  /** Called when the peer closes the connection without sending data, as load balancer health checks do. */
  silent(): void
}

/** Starts a handshake on an accepted socket. When it fails, or takes longer than `timeoutMs`, the socket is closed. */
export function acceptTls(raw: Socket, identity: TlsIdentity, timeoutMs: number, events: TlsAcceptEvents): void {
  const gate = new TicketGate(raw)
  let isFinished = false
  let start = Buffer.alloc(0)
  const keepStart = (chunk: Buffer) => {
    if (start.length < CLIENT_START_BYTES)
      start = Buffer.concat([start, chunk.subarray(0, CLIENT_START_BYTES - start.length)])
  }
  raw.prependListener('data', keepStart)
  const finish = (notify: () => void) => {
    if (isFinished) return
    isFinished = true
    clearTimeout(timer)
    raw.off('data', keepStart)
    notify()
    start = Buffer.alloc(0)
  }
  const report = (detail: string, code: string) => events.failed(detail, !showsMember(start, code, identity))
  const fail = (detail: string, code = '') => {
    finish(() => report(detail, code))
    // Reset the connection: in TLS 1.3, the peer may already have sent all its data, and would interpret a FIN as
    // success.
    if (!raw.destroyed) raw.resetAndDestroy()
  }
  const timer = setTimeout(() => fail(`no TLS handshake within ${timeoutMs} ms`), timeoutMs)
  const onError = (code: string) =>
    finish(() => {
      if (raw.bytesRead === 0 && isHangUp(code)) events.silent()
      else report(acceptTlsDetail(code, identity), code)
      // A half-open socket must be closed explicitly. Defer that, since the runtime may still have to write its alert.
      setImmediate(() => gate.destroy())
    })
  const onGone = () => onError('ECONNRESET')
  gate.once('close', onGone)
  startHandshake(gate, identity.current(), verifiesClients(identity.options), {
    created: (socket) => events.created(socket.once('end', onGone).once('close', onGone)),
    error: (error) => onError(systemCode(error)),
    secure(socket, fault) {
      if (isFinished) return
      if (fault !== undefined) return fail(acceptTlsDetail(fault, identity), fault)
      if (socket.getProtocol() !== 'TLSv1.3') return finish(() => events.secured(socket))
      finish(() => gate.hold())
      // Session tickets are written during the current event loop turn, so the gate holds writes until it ends.
      setImmediate(() => {
        gate.release()
        if (socket.readableEnded) {
          events.silent()
          socket.destroy()
        } else if (!socket.destroyed) events.secured(socket)
      })
    },
  })
}

/**
 * Returns whether a failed handshake shows a member: it spoke dskit's protocol without TLS, or one side rejected the
 * other's certificate. A hang-up or a missing certificate is what health checks cause, and all members support TLS 1.3.
 */
function showsMember(start: Buffer, code: string, identity: TlsIdentity): boolean {
  if (isPlaintextMember(start)) return true
  return isAboutCertificate(code, identity) && !namesApplicationProtocol(start)
}

/** Maximum number of characters of a certificate's names that are quoted in an error message. */
const MAX_QUOTED_CHARS = 200

/** Starts TLS on a socket that is being dialled. The result emits `secureConnect` once the peer is verified. */
export function connectTls(raw: Socket, { ip, port }: AddressParts, identity: TlsIdentity): TLSSocket {
  const servername = identity.sni(ip)
  return nodeTls().connect({
    socket: raw,
    host: ip,
    secureContext: identity.current().context,
    ...(servername === undefined ? {} : { servername }),
    rejectUnauthorized: identity.options.insecureSkipVerify !== true,
    checkServerIdentity: (_host, certificate) => nameFault(identity, ip, certificate, formatAddress(ip, port)),
  })
}

function nameFault(
  identity: TlsIdentity,
  ip: string,
  certificate: PeerCertificate,
  address: string,
): Error | undefined {
  const name = identity.expectedName(ip)
  const { subjectaltname } = certificate
  // Require subject alternative names, as Go does. Node.js would fall back to the common name.
  if (subjectaltname && nodeTls().checkServerIdentity(name, certificate) === undefined) return undefined
  const names = subjectaltname?.slice(0, MAX_QUOTED_CHARS) || 'nothing: it has no subject alternative names'
  const sentence = `the certificate of ${address} is not valid for the name ${name}, but for ${names}; set ${identity.name('serverName')}, or use a certificate for that name`
  return Object.assign(new Error(sentence), { code: NAME_MISMATCH })
}

/**
 * An accepted socket that holds back session tickets until the server sends something else.
 *
 * In TLS 1.3, OpenSSL sends tickets right after the handshake, and Node.js cannot disable them. dskit writes a packet
 * and closes the connection without reading. The unread tickets would then make its kernel reset the connection, and
 * the rest of a large packet would be lost. The tickets cannot be discarded either, since TLS records have sequence
 * numbers.
 */
export class TicketGate extends Duplex {
  readonly #raw: Socket
  // Invariant: the bytes written to `#raw`, followed by `#held`, are all bytes written to the gate, in order.
  readonly #held: Uint8Array[] = []
  #holding = false

  constructor(raw: Socket) {
    super({ allowHalfOpen: true })
    this.#raw = raw
    raw.on('data', (chunk: Uint8Array) => {
      if (!this.push(chunk)) raw.pause()
    })
    raw.once('end', () => this.push(null))
    raw.once('error', (error) => this.destroy(error))
    raw.once('close', () => this.destroy())
  }

  /** Buffers all writes until `release` is called. */
  hold(): void {
    this.#holding = true
  }

  /** Stops buffering. The buffered data is sent ahead of the next write. */
  release(): void {
    this.#holding = false
  }

  override _read(): void {
    this.#raw.resume()
  }

  override _write(chunk: Uint8Array, _encoding: unknown, done: (error?: Error | null) => void): void {
    if (this.#holding) {
      this.#held.push(chunk)
      return done()
    }
    for (const held of this.#held.splice(0)) this.#raw.write(held)
    this.#raw.write(chunk, done)
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#raw.end(() => done())
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#raw.destroy()
    done(error)
  }
}

/** Creates the error for a dial whose TLS handshake failed. */
export function dialTlsError(to: Address, cause: unknown, identity: TlsIdentity): TransportError {
  const code = systemCode(cause)
  const sentence =
    (code === NAME_MISMATCH ? (cause as Error).message : undefined) ??
    certificateFault(code, `the certificate of ${to}`, identity) ??
    describeAlert(code, to, identity) ??
    handshakeFault(code, to, identity) ??
    (isHangUp(code)
      ? `${to} closed the connection during the TLS handshake: it may not use TLS`
      : `the TLS handshake with ${to} failed: ${code}`)
  return tlsFailed(sentence, to, cause, identity)
}

function tlsFailed(sentence: string, to: Address, cause: unknown, identity: TlsIdentity): TransportError {
  const error = new TransportError('TLS_FAILED', `${sentence}.`, to, { cause })
  if (isAboutCertificate(systemCode(cause), identity)) error.isCertificateRejected = true
  return error
}

const isAboutCertificate = (code: string, identity: TlsIdentity): boolean =>
  code === NAME_MISMATCH || certificateFault(code, '', identity) !== undefined || /_ALERT_.*(CERT|_CA$)/.test(code)

/**
 * Explains an error on a dialled connection after the handshake. In TLS 1.3, the client finishes first, and learns only
 * afterwards that the server rejected its certificate. If `hasReceivedData` is true, the server has sent data, and has
 * therefore accepted the certificate.
 */
export function afterDialError(to: Address, cause: Error, hasReceivedData: boolean, identity: TlsIdentity): Error {
  const code = systemCode(cause)
  const sentence =
    describeAlert(code, to, identity) ??
    (!hasReceivedData && isHangUp(code)
      ? `${to} closed the connection right after the TLS handshake: it may require a client certificate from a CA that it trusts` +
        (identity.hasCertificate ? '' : `, and none is configured (set ${identity.certificateOptions})`)
      : undefined)
  return sentence === undefined ? cause : tlsFailed(sentence, to, cause, identity)
}

/** Describes why the TLS handshake of an inbound connection failed. */
function acceptTlsDetail(code: string, identity: TlsIdentity): string {
  if (code === NO_CLIENT_CERTIFICATE)
    return `it offered no client certificate, and ${identity.name('clientAuth')} is require`
  return (
    certificateFault(code, 'its client certificate', identity) ??
    describeAlert(code, 'it', identity) ??
    handshakeFault(code, 'it', identity) ??
    (isHangUp(code) ? 'it closed the connection during the TLS handshake' : `the TLS handshake failed: ${code}`)
  )
}

/** The error code for a certificate name mismatch. */
const NAME_MISMATCH = 'ERR_TLS_CERT_ALTNAME_INVALID'

const isHangUp = (code: string) => code === 'ECONNRESET' || code === 'EPIPE' || code === 'ECONNABORTED'

function certificateFault(code: string, whose: string, identity: TlsIdentity): string | undefined {
  switch (code) {
    case 'UNABLE_TO_VERIFY_LEAF_SIGNATURE':
    case 'UNABLE_TO_GET_ISSUER_CERT':
    case 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY':
    case 'SELF_SIGNED_CERT_IN_CHAIN':
    case 'DEPTH_ZERO_SELF_SIGNED_CERT':
    case 'CERT_SIGNATURE_FAILURE':
    case 'CERT_UNTRUSTED':
      return `${whose} is signed by a CA that is not in ${identity.trusted}`
    case 'CERT_HAS_EXPIRED':
      return `${whose}, or its CA certificate, has expired`
    case 'CERT_NOT_YET_VALID':
      return `${whose}, or its CA certificate, is not valid yet; check the clocks`
    case 'INVALID_PURPOSE':
      return `${whose} has the wrong purpose: its extended key usage must include server and client authentication`
    case 'INVALID_CA':
    case 'PATH_LENGTH_EXCEEDED':
      return `${whose} is signed by a certificate that is not a valid CA`
    default:
      return undefined
  }
}

/** Describes a TLS alert received from the peer. Returns `undefined` if `code` is not an alert. */
function describeAlert(code: string, who: string, identity: TlsIdentity): string | undefined {
  // OpenSSL names an alert after the protocol that introduced it, and 3.2 renamed SSLV3 to SSL/TLS.
  const alert = /^ERR_SSL_[A-Z0-9/]+_ALERT_(\w+)$/.exec(code)?.[1]
  switch (alert) {
    case undefined:
      return undefined
    case 'CERTIFICATE_REQUIRED':
    case 'BAD_CERTIFICATE':
      // Before TLS 1.3, Go also sends BAD_CERTIFICATE when the client presents no certificate.
      return alert === 'BAD_CERTIFICATE' && identity.hasCertificate
        ? `${who} rejected our certificate`
        : `${who} requires a client certificate: set ${identity.certificateOptions}`
    case 'UNKNOWN_CA':
      return `${who} rejected our certificate: it does not trust the CA`
    case 'CERTIFICATE_EXPIRED':
      return `${who} rejected our certificate: it has expired`
    case 'CERTIFICATE_UNKNOWN':
    case 'CERTIFICATE_REVOKED':
    case 'UNSUPPORTED_CERTIFICATE':
    case 'ACCESS_DENIED':
      return `${who} rejected our certificate: ${words(alert)}`
    case 'PROTOCOL_VERSION':
      return `${who} accepts none of our TLS versions (${identity.minVersion} and later)`
    case 'HANDSHAKE_FAILURE':
      return (
        `${who} rejected the TLS handshake: there is no shared cipher suite` +
        (identity.hasCertificate ? '' : `, or it requires a client certificate (${identity.certificateOptions})`)
      )
    default:
      return `${who} rejected the TLS handshake: ${words(alert)}`
  }
}

function handshakeFault(code: string, who: string, identity: TlsIdentity): string | undefined {
  switch (code) {
    case 'ERR_SSL_WRONG_VERSION_NUMBER':
    case 'ERR_SSL_PACKET_LENGTH_TOO_LONG':
    case 'ERR_SSL_HTTP_REQUEST':
    case 'ERR_SSL_UNEXPECTED_MESSAGE':
    case 'ERR_SSL_BAD_RECORD_TYPE':
      return `${who} does not use TLS`
    case 'ERR_SSL_UNSUPPORTED_PROTOCOL':
    case 'ERR_SSL_VERSION_TOO_LOW':
    case 'ERR_SSL_NO_PROTOCOLS_AVAILABLE':
      return `${who} offers no TLS version that ${identity.name('minVersion')} allows (${identity.minVersion} and later)`
    case 'ERR_SSL_NO_SHARED_CIPHER':
      return `${who} offers no cipher suite that is allowed here`
    default:
      return undefined
  }
}

const words = (alert: string) => alert.toLowerCase().replaceAll('_', ' ')
