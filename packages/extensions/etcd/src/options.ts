/** The options of a client, and their validation. */
import {
  asSentences,
  type Check,
  type Checks,
  checkOptions,
  type ErrorFactory,
  group,
  messageOf,
  mustWithoutValue,
  nonEmptyString,
  number,
  OptionProblems,
  required,
  throwIfAny,
} from '@hearsay/runtime/internal'
import { EtcdError } from './errors.ts'
import { type Endpoint, secureContextOf } from './system.ts'

/** TLS settings. Certificates and the key are PEM content, not file names. */
export interface EtcdTlsOptions {
  /** The certificate authorities to trust. Default: those of Node.js. */
  readonly ca?: string | Uint8Array | undefined
  /** The client certificate. Without `username`, etcd takes its common name as the user. */
  readonly cert?: string | Uint8Array | undefined
  /** The private key of `cert`. */
  readonly key?: string | Uint8Array | undefined
  /** The name to verify in the servers' certificates. Default: the host of each endpoint. */
  readonly serverName?: string | undefined
}

/** Options of {@link createEtcdClient}. */
export interface EtcdClientOptions {
  /** The client URLs of all members, in order of preference: `https://etcd-0:2379` or `etcd-0:2379`. */
  readonly endpoints: readonly string[]
  /** The etcd user to log in as. */
  readonly username?: string | undefined
  /** The password of `username`. */
  readonly password?: string | undefined
  /** Enables TLS for endpoints without a scheme, and configures it for all endpoints. */
  readonly tls?: EtcdTlsOptions | undefined
  /** Timeout for a call, including failover and authentication. Default 5,000. */
  readonly timeoutMs?: number | undefined
}

export interface Credentials {
  readonly username: string
  readonly password: string
}

/** Validated options, with defaults. */
export interface Settings {
  readonly endpoints: readonly Endpoint[]
  readonly credentials: Credentials | undefined
  readonly timeoutMs: number
}

/** Maximum number of endpoints per client. @limit */
const MAX_ENDPOINTS = 64
const DEFAULT_PORT = 2379
const DEFAULT_TIMEOUT_MS = 5000

export const invalidArguments: ErrorFactory = (_message, problems) =>
  new EtcdError('CONFIG_INVALID', asSentences(problems))

export const timeout: Check = number(1, 3_600_000)

// Node.js accepts any text as `ca`, so a file name would only show up later as an untrusted certificate.
const pem = mustWithoutValue(
  'PEM content as a string or a Buffer, not a file name',
  (value) => (typeof value === 'string' || value instanceof Uint8Array) && Buffer.from(value).includes('-----BEGIN '),
)

// Error messages never include an endpoint, because a URL may contain a password.
const checks: Checks<EtcdClientOptions> = {
  endpoints: required(
    mustWithoutValue(
      `an array of 1 to ${MAX_ENDPOINTS} URLs, such as ['http://etcd-0:2379']`,
      (value) => Array.isArray(value) && value.length > 0 && value.length <= MAX_ENDPOINTS,
    ),
  ),
  username: nonEmptyString,
  password: mustWithoutValue('a non-empty string', (value) => typeof value === 'string' && value !== ''),
  tls: (problems, value, path) =>
    mustWithoutValue('an object with `ca`, `cert`, `key` or `serverName`', isPlainObject)(problems, value, path) &&
    group<EtcdTlsOptions>({ ca: pem, cert: pem, key: pem, serverName: nonEmptyString })(problems, value, path),
  timeoutMs: timeout,
}

/** Throws `CONFIG_INVALID` with a list of problems. */
export function settingsOf(options: EtcdClientOptions): Settings {
  const problems = new OptionProblems()
  if (problems.require(isPlainObject(options), 'options', 'must be an object with `endpoints`'))
    checkOptions(problems, options, checks)
  throwIfAny(problems, invalidArguments)

  const { username, password, tls, timeoutMs = DEFAULT_TIMEOUT_MS } = options
  problems.require(!username === !password, 'username', 'and password must be given together')
  problems.require(!tls?.cert === !tls?.key, 'tls.cert', 'and tls.key must be given together')
  const urls = options.endpoints.flatMap((text, index) => urlOf(problems, text, `endpoints[${index}]`, tls) ?? [])
  let endpoints: readonly Endpoint[] = []
  try {
    endpoints = endpointsOf(urls, tls)
  } catch (error) {
    problems.require(false, 'tls', `has an invalid certificate or key (${messageOf(error)})`)
  }
  throwIfAny(problems, invalidArguments)
  return { endpoints, credentials: username && password ? { username, password } : undefined, timeoutMs }
}

function isPlainObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array)
}

/** Returns a URL whose port is the one to connect to, or the default of its scheme. */
function urlOf(problems: OptionProblems, given: unknown, path: string, tls: object | undefined): URL | undefined {
  const text = typeof given === 'string' ? given.trim() : ''
  const withScheme = text.includes('://') ? text : `${tls ? 'https' : 'http'}://${text}`
  const url = URL.canParse(withScheme) ? new URL(withScheme) : undefined
  const isValid = url && /^https?:$/.test(url.protocol) && url.pathname === '/' && !url.search && !url.hash
  if (!isValid || url.host.includes(',')) {
    problems.require(false, path, 'must be one address, such as http://etcd-0:2379 or etcd-0:2379')
    return undefined
  }
  problems.require(!url.username && !url.password, path, 'must not contain credentials: pass `username` and `password`')
  problems.require(!tls || url.protocol === 'https:', path, 'must start with https://, since `tls` is given')
  // `url.port` is also empty for an explicit 80 or 443.
  if (!/:\d+\/?$/.test(text)) url.port = String(DEFAULT_PORT)
  return url
}

function endpointsOf(urls: readonly URL[], tls: EtcdTlsOptions = {}): readonly Endpoint[] {
  const context = urls.some(({ protocol }) => protocol === 'https:') ? secureContextOf(tls) : undefined
  return urls.map(({ origin, protocol, hostname, port }) => {
    const isSecure = protocol === 'https:'
    const host = hostname.replace(/^\[|\]$/g, '')
    return {
      url: origin,
      host,
      port: Number(port || (isSecure ? 443 : 80)),
      tls: context && isSecure ? { context, serverName: tls.serverName ?? host } : undefined,
    }
  })
}
