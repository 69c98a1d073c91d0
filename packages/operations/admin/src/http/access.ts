/** Access control: who may use a route, and how a browser signs in. */
import type { MiddlewareHandler } from 'hono'
import type { AdminOptions } from '../options.ts'
import { destinationOf, signInPage } from '../page/sign-in-page.ts'
import type { Credentials } from './credentials.ts'
import { readForm } from './parameters.ts'
import { ProblemError } from './requests.ts'

/** Maximum size of the sign-in form, which is read before the client is known. */
const MAX_SIGN_IN_BYTES = 16 * 1024

/** The paths of probes and scrapers, which need no credentials. */
const openPaths: ReadonlySet<string> = new Set(['/live', '/ready', '/metrics'])

/**
 * Creates the middleware that precedes every route. It compares the path that the router matches, so that no other
 * spelling of a path reaches a route unchecked. `currentCredentials` returns `undefined` if there is no token.
 */
export function accessControl(
  currentCredentials: () => Credentials | undefined,
  { authorize, allowedHosts = [] }: Pick<AdminOptions, 'authorize' | 'allowedHosts'>,
): MiddlewareHandler {
  return async ({ req: { raw: request, path } }, next) => {
    if (openPaths.has(path)) return next()
    assertAllowedHost(request, allowedHosts)
    const credentials = currentCredentials()
    // A page of another site cannot set this header, so its origin needs no check.
    if (credentials?.isToken(bearerToken(request))) return next()
    const session = credentials?.sessionOf(request)
    if (credentials && path === '/') {
      const response = await signIn(request, credentials, session !== undefined)
      if (response) return response
    }
    if (session || (await authorize?.(request)) === true) {
      if (!isRead(request)) assertSameOrigin(request, session?.origin)
      return next()
    }
    if (!credentials) throw new ProblemError('access-denied', 'the application did not authorize this request')
    if (request.headers.get('accept')?.includes('text/html')) return signInPage(request.url, destinationOf(request))
    throw new ProblemError(
      'token-required',
      'send the token as "Authorization: Bearer TOKEN"',
      {},
      { 'www-authenticate': 'Bearer' },
    )
  }
}

const isRead = ({ method }: Request): boolean => method === 'GET' || method === 'HEAD'

const bearerToken = ({ headers }: Request): string =>
  /^bearer +(\S+)$/i.exec(headers.get('authorization') ?? '')?.[1] ?? ''

/** Handles the sign-in form or a sign-in link. Resolves with `undefined` if the request is neither. */
async function signIn(request: Request, credentials: Credentials, isSignedIn: boolean): Promise<Response | undefined> {
  const isForm = request.method === 'POST'
  if (!isForm && request.method !== 'GET') return undefined
  const given = isForm ? await readSignInForm(request) : new URL(request.url).searchParams
  const [token, code] = [given.get('token'), given.get('code')]
  if (token === null && code === null) return undefined
  const next = given.get('next') ?? ''
  // The redirect takes the secret out of the address bar.
  const headers = new Headers({ location: belowMount(next) })
  if (token === null ? credentials.redeem(code ?? '') : spellingsOf(token).some((each) => credentials.isToken(each)))
    headers.set('set-cookie', credentials.sessionCookie(request))
  else if (!isSignedIn) {
    const problem = token === null ? 'This link was used already, or has expired.' : 'Invalid token.'
    return signInPage(request.url, next, problem)
  }
  return new Response(null, { status: 303, headers })
}

/** A space is pasted white space, or the `+` of a base64 token that was put into a link without escaping. */
const spellingsOf = (token: string): readonly string[] => [token.trim(), token.replaceAll(' ', '+').trim()]

/** Turns any text into a relative URL that leaves neither the origin nor the path at which the handler is mounted. */
function belowMount(path: string): string {
  const { pathname, search } = new URL(`./${path}`, 'http://localhost/')
  // At a mount point without its final slash, `./` would be the application's page. A bare query keeps the path.
  return pathname === '/' ? search || '?' : `.${pathname}${search}`
}

/** A stranger who aborts the request must not cause an internal error, which would be logged. */
const readSignInForm = (request: Request): Promise<URLSearchParams> =>
  readForm(request, MAX_SIGN_IN_BYTES).catch(() => new URLSearchParams())

/**
 * Throws a {@link ProblemError} if a page of another origin sent the request. A browser adds cookies to such a request
 * too. `signInOrigin` is the origin of the sign-in form, which identifies this server behind a proxy that replaces
 * `Host`.
 */
function assertSameOrigin(request: Request, signInOrigin: string | undefined): void {
  const origin = request.headers.get('origin')
  // Browsers send this header only to HTTPS and loopback addresses.
  const site = request.headers.get('sec-fetch-site')
  const isOwn =
    site === null
      ? origin === null || origin === signInOrigin || isOriginOf(origin, hostOf(request))
      : site === 'same-origin'
  if (!isOwn)
    throw new ProblemError('origin-refused', `cross-origin writes from ${JSON.stringify(origin)} are not allowed`)
}

/** The scheme is not compared, since a proxy in front may use TLS. */
const isOriginOf = (origin: string, host: string): boolean =>
  URL.canParse(origin) && canonicalHost(new URL(origin).host) === canonicalHost(host)

const hostOf = (request: Request): string => request.headers.get('host') ?? new URL(request.url).host

const canonicalHost = (host: string): string =>
  host
    .toLowerCase()
    .replace(/\.(?=:|$)/, '')
    .replace(/:(80|443)$/, '')

/** Throws a {@link ProblemError} if host names are restricted, and the request has another one. */
function assertAllowedHost(request: Request, allowedHosts: readonly string[]): void {
  if (allowedHosts.length === 0) return
  const host = hostOf(request)
  const name = hostName(host)
  if (name !== undefined && (isIpLiteral(name) || ['localhost', ...allowedHosts].map(canonicalHost).includes(name)))
    return
  throw new ProblemError(
    'host-refused',
    `the host name ${JSON.stringify(name ?? host)} is not allowed; use an IP address, or allow the name with -server.allowed-hosts`,
  )
}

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
