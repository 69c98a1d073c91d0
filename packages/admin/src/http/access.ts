/** Access control. It protects against remote clients, and against web pages that are open in an operator's browser. */
import { createHash, timingSafeEqual } from 'node:crypto'
import { ProblemError } from './requests.ts'

export interface AccessOptions {
  /** Bearer token required for write requests. Without one, writes are accepted from loopback only. */
  readonly apiToken?: string | undefined
  /** Host names accepted in the `Host` header, in addition to `localhost` and IP addresses. */
  readonly allowedHosts: readonly string[]
}

export interface ConnectionInfo {
  /** IP address of the connection's peer. If omitted, the peer is treated as remote. */
  readonly remoteAddress?: string
}

/** Headers that proxies add. If one is present, the connection's peer is not the real client. */
const forwardingHeaders = [
  'forwarded',
  'via',
  'x-forwarded-for',
  'x-forwarded-host',
  'x-forwarded-proto',
  'x-real-ip',
  'x-client-ip',
  'true-client-ip',
  'cf-connecting-ip',
]

/**
 * Throws a {@link ProblemError} if the request's host name is not allowed. IP addresses are always accepted. Without
 * this check, any web page could read the API by pointing its own name at this address (DNS rebinding).
 */
export function checkHost(request: Request, options: AccessOptions): void {
  const host = request.headers.get('host') ?? new URL(request.url).host
  const name = hostName(host)
  if (name !== undefined && (isIpLiteral(name) || name === 'localhost' || isAllowed(name, options))) return
  throw new ProblemError(
    'host-refused',
    `the host name ${JSON.stringify(name ?? host)} is not allowed; use an IP address, or allow the name with -server.allowed-hosts`,
  )
}

/** Throws a {@link ProblemError} unless the client is allowed to write. */
export function checkWrite(request: Request, info: ConnectionInfo, options: AccessOptions): void {
  checkOrigin(request)
  if (options.apiToken !== undefined) {
    if (!holdsToken(request, options.apiToken))
      throw new ProblemError(
        'token-required',
        'send the token as "Authorization: Bearer TOKEN"',
        {},
        { 'www-authenticate': 'Bearer' },
      )
    return
  }
  const forwarded = forwardingHeaders.some((header) => request.headers.has(header))
  if (forwarded || !isLoopback(info.remoteAddress))
    throw new ProblemError(
      'loopback-only',
      forwarded
        ? 'this request came through a proxy; to accept such writes, set a token with -server.api-token-file'
        : 'to accept writes from other machines, set a token with -server.api-token-file',
    )
}

/** Whether an address is in 127.0.0.0/8 or is ::1. The IPv4-mapped form that dual-stack sockets report also counts. */
export function isLoopback(address: string | undefined): boolean {
  if (address === undefined) return false
  const plain = address.toLowerCase().replace(/^::ffff:(?=\d+\.)/, '')
  return plain === '::1' || /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(plain)
}

/** Rejects cross-origin writes. Browsers send the page's origin, and only this server's own pages may write. */
function checkOrigin(request: Request): void {
  const origin = request.headers.get('origin')
  if (origin === null) return
  const host = request.headers.get('host') ?? new URL(request.url).host
  // The scheme is not compared, since a proxy in front may use TLS.
  const own = URL.canParse(origin) && canonicalHost(new URL(origin).host) === canonicalHost(host)
  if (!own)
    throw new ProblemError('origin-refused', `cross-origin writes from ${JSON.stringify(origin)} are not allowed`)
}

const canonicalHost = (host: string): string =>
  host
    .toLowerCase()
    .replace(/\.(?=:|$)/, '')
    .replace(/:(80|443)$/, '')

function holdsToken(request: Request, token: string): boolean {
  const given = /^bearer +([\x21-\x7e]+)$/i.exec(request.headers.get('authorization') ?? '')?.[1]
  // Digests have equal lengths, so they can be compared in constant time.
  return given !== undefined && timingSafeEqual(digest(given), digest(token))
}

const digest = (text: string): Buffer => createHash('sha256').update(text).digest()

/**
 * Returns the host name from a Host header, in lower case and with IPv6 brackets, or `undefined` if the header is
 * invalid.
 */
function hostName(host: string): string | undefined {
  if (!/^[A-Za-z0-9._\-:[\]]+$/.test(host) || !URL.canParse(`http://${host}`)) return undefined
  return new URL(`http://${host}`).hostname.replace(/\.$/, '')
}

// The URL parser has normalized every notation of an IPv4 address.
const isIpLiteral = (name: string): boolean => /^\d+\.\d+\.\d+\.\d+$/.test(name) || /^\[[0-9a-f:.]+\]$/.test(name)

const isAllowed = (name: string, { allowedHosts }: AccessOptions): boolean =>
  allowedHosts.some((allowed) => allowed.toLowerCase().replace(/\.$/, '') === name)
