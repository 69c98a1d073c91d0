/**
 * Parses the values of one `kvstore` block into settings. Error messages never quote a value, which may be a misplaced
 * secret.
 */
import type { KvstoreSettings, Secret, StoreName } from '@hearsay/ring-stores'
import { decodeText, NotTextError, readAtMost } from '@hearsay/runtime/internal/files'
import type { Environment } from './flags/flag.ts'
import { bool, duration, integer, type Kind, list, text } from './flags/kinds.ts'

/** Maximum size of a certificate or key file for etcd, or of a token file for Consul. */
const MAX_PEM_FILE_BYTES = 4 * 1024 * 1024
/** dskit's default address of Consul. */
export const DEFAULT_CONSUL = 'localhost:8500'
/** The longest timeout that the stores accept. */
const LONGEST_TIMEOUT_MS = 3_600_000

/**
 * Environment variables of Consul's own tools that are ignored. They have no effect in dskit either, which overrides
 * them.
 */
const unusedConsulVariables = [
  'CONSUL_HTTP_AUTH',
  'CONSUL_HTTP_SSL',
  'CONSUL_HTTP_SSL_VERIFY',
  'CONSUL_CACERT',
  'CONSUL_CAPATH',
  'CONSUL_CLIENT_CERT',
  'CONSUL_CLIENT_KEY',
  'CONSUL_TLS_SERVER_NAME',
]

/** The settings of a `kvstore` block, named by the suffixes of their flags. */
export const blockSettings = [
  'store',
  'prefix',
  'consul.hostname',
  'consul.acl-token',
  'consul.client-timeout',
  'consul.consistent-reads',
  'consul.watch-rate-limit',
  'consul.watch-burst-size',
  'etcd.endpoints',
  'etcd.dial-timeout',
  'etcd.username',
  'etcd.password',
  'etcd.tls-enabled',
  'etcd.tls-ca-path',
  'etcd.tls-cert-path',
  'etcd.tls-key-path',
  'etcd.tls-server-name',
  'etcd.tls-insecure-skip-verify',
  'multi.primary',
  'multi.secondary',
  'multi.mirror-enabled',
  'multi.mirror-timeout',
] as const

export type BlockSetting = (typeof blockSettings)[number]

export interface SettingText {
  readonly text: string
  /** Where the value was set: a flag, an environment variable or a YAML path. */
  readonly place: string
  /** Whether the file has a block of keys or a list where a plain value belongs. */
  readonly isMalformed?: boolean
}

/** The unparsed values of one `kvstore` block, by setting. */
export type BlockTexts = Partial<Record<BlockSetting, SettingText>>

export interface BlockReading {
  readonly settings: KvstoreSettings
  /** The locations of the settings that take effect. */
  readonly used: readonly string[]
  /** The settings and environment variables that have no effect, some with a reason. */
  readonly ignored: readonly string[]
}

const otherKeys: Partial<Record<BlockSetting, string>> = {
  'consul.hostname': 'consul.host',
  'consul.client-timeout': 'consul.http_client_timeout',
}

/** The path of a setting below `kvstore`. */
export const keyOf = (setting: BlockSetting): string => otherKeys[setting] ?? setting.replaceAll('-', '_')

const storeNames: readonly StoreName[] = ['memberlist', 'consul', 'etcd']

const decimal: Kind<number> = {
  ...integer(0, 0),
  placeholder: 'number',
  read: (given) => (given.trim() && Number.isFinite(Number(given)) ? { value: Number(given) } : { problem: '' }),
}

const signedInteger: Kind<number> = {
  ...integer(0, 0),
  read: (given) => (/^-\d+$/.test(given) ? { value: Number(given) } : integer(0, 1_000_000).read(given)),
}

/** A boolean that also accepts the YAML 1.1 forms, such as `yes` and `off`, as Go's decoders do. */
export const yamlBool: Kind<boolean> = {
  ...bool,
  read: (given) => bool.read(given.replace(/^(y|yes|on)$/i, 'true').replace(/^(n|no|off)$/i, 'false')),
}

const secret = (value: string | undefined): Secret | undefined => (value ? () => value : undefined)

/**
 * Parses a `kvstore` block. Returns `undefined` if it selects no store, or `inmemory`, which other processes cannot
 * read.
 */
export function readBlock(
  texts: BlockTexts,
  scope: Pick<KvstoreSettings, 'prefix' | 'keys' | 'coversPrefix'>,
  environment: Environment,
): BlockReading | undefined {
  if (!texts.store?.text || texts.store.text === 'inmemory') return undefined
  const problems: string[] = []
  const ignored: string[] = []
  const used = new Set<BlockSetting>(['prefix'])
  const ignoreVariables = (names: readonly string[], reason: string): void => {
    for (const name of names) if (environment[name]) ignored.push(`${name} (${reason})`)
  }
  /** Reports the proxy and certificate variables that Go's network library honours but Node.js ignores. */
  const ignoreVariablesOfGo = (proxy: string, usesSystemRoots: boolean): void => {
    ignoreVariables([proxy, proxy.toLowerCase()], 'stores are contacted without a proxy')
    if (usesSystemRoots) ignoreVariables(['SSL_CERT_FILE', 'SSL_CERT_DIR'], 'Node.js reads NODE_EXTRA_CA_CERTS')
  }
  const read = <T>(setting: BlockSetting, kind: Kind<T>): T | undefined => {
    const given = texts[setting]
    used.add(setting)
    if (given?.isMalformed) problems.push(`${given.place} is not a valid ${kind.placeholder}`)
    if (!given?.text || given.isMalformed) return undefined
    // A password or token may contain `${`, so treat it as an unexpanded variable only if the whole value has that
    // form.
    const hasVariable = /token|password/.test(setting) ? /^\$\{.*\}$/.test(given.text) : given.text.includes('${')
    const reading = kind.read(given.text)
    if (hasVariable) problems.push(`${given.place} contains a variable; set -config.expand-env=true to expand it`)
    else if (given.text === '********')
      problems.push(`${given.place} is masked, as on a /config page; use a file that has the real value`)
    else if ('value' in reading) return reading.value
    else problems.push(`${given.place} is not a valid ${kind.placeholder}`)
    return undefined
  }
  const readTimeout = (setting: BlockSetting): number | undefined => {
    const timeoutMs = read(setting, duration)
    if (timeoutMs === 0) ignored.push(`${texts[setting]?.place} (the timeout cannot be turned off)`)
    return timeoutMs ? Math.min(Math.ceil(timeoutMs), LONGEST_TIMEOUT_MS) : undefined
  }
  const readFile = (setting: BlockSetting): string | undefined => contentOf(read(setting, text), texts[setting]?.place)
  const contentOf = (file: string | undefined, place: string | undefined): string | undefined => {
    try {
      return file && decodeText(readAtMost(file, MAX_PEM_FILE_BYTES))
    } catch (error) {
      const unreadable = `cannot be read (${(error as NodeJS.ErrnoException).code ?? 'too large'})`
      problems.push(`${place} names a file that ${error instanceof NotTextError ? error.message : unreadable}`)
      return undefined
    }
  }

  const readMulti = (): KvstoreSettings['multi'] => {
    const [primary, secondary] = [read('multi.primary', text), read('multi.secondary', text)].map((given) =>
      storeNames.find((name) => name === given),
    )
    const mirroring = {
      mirror: read('multi.mirror-enabled', yamlBool),
      mirrorTimeoutMs: read('multi.mirror-timeout', duration),
    }
    if (primary && secondary && primary !== secondary) return { primary, secondary, ...mirroring }
    problems.push(`multi.primary and multi.secondary must be two of ${storeNames.join(', ')}`)
    return undefined
  }
  /**
   * Reads the ACL token with the precedence of Consul's client library: the setting, then the token file, then the
   * variable.
   */
  const readToken = (): string | undefined => {
    const { CONSUL_HTTP_TOKEN: variable, CONSUL_HTTP_TOKEN_FILE: file } = environment
    const given = read('consul.acl-token', text)
    if (given && given !== variable) return given
    return file ? contentOf(file, 'CONSUL_HTTP_TOKEN_FILE')?.trim() || given : variable
  }
  const readConsul = (): NonNullable<KvstoreSettings['consul']> => {
    // dskit has a default host, so CONSUL_HTTP_ADDR applies only if the host is explicitly empty.
    const isHostEmpty = texts['consul.hostname']?.text === ''
    const address = read('consul.hostname', text) ?? ((isHostEmpty && environment.CONSUL_HTTP_ADDR) || DEFAULT_CONSUL)
    if (!isHostEmpty) ignoreVariables(['CONSUL_HTTP_ADDR'], 'as in dskit, unless consul.host is ""')
    ignoreVariables(unusedConsulVariables, 'as in dskit')
    const hasTls = address.startsWith('https://')
    ignoreVariablesOfGo(hasTls ? 'HTTPS_PROXY' : 'HTTP_PROXY', hasTls)
    const hasCredentials = /[@?]/.test(address)
    if (hasCredentials) problems.push('consul.host must not contain credentials; use consul.acl_token')
    const burstSize = read('consul.watch-burst-size', signedInteger)
    const rateLimit = read('consul.watch-rate-limit', decimal)
    return {
      address: hasCredentials ? '' : address,
      token: secret(readToken()),
      namespace: environment.CONSUL_NAMESPACE || undefined,
      partition: environment.CONSUL_PARTITION || undefined,
      timeoutMs: readTimeout('consul.client-timeout'),
      consistentReads: read('consul.consistent-reads', yamlBool),
      watchRateLimit: rateLimit && Math.max(rateLimit, 0),
      watchBurstSize: burstSize === undefined ? undefined : Math.max(burstSize, 1),
    }
  }
  const readEtcd = (): NonNullable<KvstoreSettings['etcd']> => {
    const endpoints = read('etcd.endpoints', list) ?? []
    const hasCredentials = endpoints.some((endpoint) => /[@?]/.test(endpoint))
    if (hasCredentials)
      problems.push('etcd.endpoints must not contain credentials; use etcd.username and etcd.password')
    if (endpoints.length === 0) problems.push('etcd.endpoints must name at least one member')
    const hasTls = read('etcd.tls-enabled', yamlBool)
    const hasCa = hasTls && Boolean(texts['etcd.tls-ca-path']?.text)
    if (hasTls && read('etcd.tls-insecure-skip-verify', yamlBool)) {
      if (hasCa) ignored.push(`${texts['etcd.tls-insecure-skip-verify']?.place} (certificates are always verified)`)
      else
        problems.push('etcd.tls_insecure_skip_verify is not supported; set etcd.tls_ca_path and etcd.tls_server_name')
    }
    ignoreVariablesOfGo('HTTPS_PROXY', !hasCa && (hasTls || endpoints.some((each) => each.startsWith('https://'))))
    // etcd's client authenticates only if both a user name and a password are set.
    const hasLogin = Boolean(texts['etcd.username']?.text && texts['etcd.password']?.text)
    const readTls = () => ({
      ca: readFile('etcd.tls-ca-path'),
      cert: readFile('etcd.tls-cert-path'),
      key: secret(readFile('etcd.tls-key-path')),
      serverName: read('etcd.tls-server-name', text),
    })
    return {
      endpoints: hasCredentials ? [] : endpoints,
      timeoutMs: readTimeout('etcd.dial-timeout'),
      username: hasLogin ? read('etcd.username', text) : undefined,
      password: hasLogin ? secret(read('etcd.password', text)) : undefined,
      tls: hasTls ? readTls() : undefined,
    }
  }

  const name = read('store', text)
  const store = name === 'multi' ? name : storeNames.find((each) => each === name)
  if (name && !store) problems.push(`the store must be one of ${storeNames.join(', ')}, multi`)
  if (store !== 'memberlist') read('prefix', text)
  const multi = store === 'multi' ? readMulti() : undefined
  const selected = multi ? [multi.primary, multi.secondary] : [store]
  const settings: KvstoreSettings = {
    store: store ?? 'memberlist',
    ...scope,
    place: texts.store.place,
    problems,
    ...(selected.includes('consul') && { consul: readConsul() }),
    ...(selected.includes('etcd') && { etcd: readEtcd() }),
    ...(multi && { multi }),
  }
  const given = blockSettings.flatMap((setting) => (texts[setting] ? [{ setting, ...texts[setting] }] : []))
  const unused = given.filter(({ setting, text }) => !used.has(setting) && text !== '' && text !== 'false')
  return {
    settings,
    used: given.filter(({ setting }) => used.has(setting)).map(({ place }) => place),
    ignored: [...ignored, ...unused.map(({ place }) => place)],
  }
}
