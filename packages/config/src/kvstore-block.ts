/** Turns the texts of one `kvstore` block into settings. No problem repeats a value, which may be a secret in the wrong place. */
import type { KvstoreSettings, Secret, StoreName } from '@hearsay/ring-stores'
import { bool, duration, integer, type Kind, list, text } from './flags/kinds.ts'
import { readAtMost } from './system.ts'

/** Maximum size of a certificate or key file for etcd. */
const MAX_PEM_FILE_BYTES = 4 * 1024 * 1024

/** The settings of a block, by the ends of their flags. */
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

/** What is set for a block, each with the flag or the YAML path. */
export type BlockTexts = Partial<Record<BlockSetting, { readonly text: string; readonly place: string }>>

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
  read: (given) => (/^\d+(\.\d+)?$/.test(given) ? { value: Number(given) } : { problem: '' }),
}

/** Also takes the words of YAML 1.1, as Go's decoders do. */
export const yamlBool: Kind<boolean> = {
  ...bool,
  read: (given) => bool.read(given.replace(/^(y|yes|on)$/i, 'true').replace(/^(n|no|off)$/i, 'false')),
}

const secret = (value: string | undefined): Secret | undefined => (value ? () => value : undefined)

/** `undefined`: the block selects no store, or `inmemory`, which only its own process can read. */
export function readBlock(
  texts: BlockTexts,
  scope: Pick<KvstoreSettings, 'prefix' | 'keys' | 'coversPrefix'>,
  usualToken: string | undefined,
): KvstoreSettings | undefined {
  if (!texts.store?.text || texts.store.text === 'inmemory') return undefined
  const problems: string[] = []
  const read = <T>(setting: BlockSetting, kind: Kind<T>): T | undefined => {
    const given = texts[setting]
    if (!given?.text) return undefined
    // A password may contain anything, so only a whole value counts as a variable.
    const hasVariable = /token|password/.test(setting) ? /^\$\{.*\}$/.test(given.text) : given.text.includes('${')
    const reading = kind.read(given.text)
    if (hasVariable) problems.push(`${given.place} contains a variable; set -config.expand-env=true to expand it`)
    else if ('value' in reading) return reading.value
    else problems.push(`${given.place} is not a valid ${kind.placeholder}`)
    return undefined
  }
  const readFile = (setting: BlockSetting): string | undefined => {
    const file = read(setting, text)
    try {
      return file && readAtMost(file, MAX_PEM_FILE_BYTES).toString()
    } catch (error) {
      problems.push(
        `${texts[setting]?.place} names a file that cannot be read (${(error as NodeJS.ErrnoException).code ?? 'too large'})`,
      )
      return undefined
    }
  }

  const readMulti = (): KvstoreSettings['multi'] => {
    const [primary, secondary] = [texts['multi.primary'], texts['multi.secondary']].map((given) =>
      storeNames.find((name) => name === given?.text),
    )
    const mirroring = {
      mirror: read('multi.mirror-enabled', yamlBool),
      mirrorTimeoutMs: read('multi.mirror-timeout', duration),
    }
    if (primary && secondary && primary !== secondary) return { primary, secondary, ...mirroring }
    problems.push(`multi.primary and multi.secondary must be two of ${storeNames.join(', ')}`)
    return undefined
  }
  const readConsul = (): NonNullable<KvstoreSettings['consul']> => {
    const address = read('consul.hostname', text) ?? 'localhost:8500'
    const hasCredentials = /[@?]/.test(address)
    if (hasCredentials) problems.push('consul.host must not contain credentials; use consul.acl_token')
    const burstSize = read('consul.watch-burst-size', integer(0, 1_000_000))
    return {
      address: hasCredentials ? '' : address,
      token: secret(read('consul.acl-token', text) ?? usualToken),
      timeoutMs: read('consul.client-timeout', duration) || undefined,
      consistentReads: read('consul.consistent-reads', yamlBool),
      watchRateLimit: read('consul.watch-rate-limit', decimal),
      watchBurstSize: burstSize === 0 ? 1 : burstSize,
    }
  }
  const readEtcd = (): NonNullable<KvstoreSettings['etcd']> => {
    const endpoints = read('etcd.endpoints', list) ?? []
    const hasCredentials = endpoints.some((endpoint) => /[@?]/.test(endpoint))
    if (hasCredentials)
      problems.push('etcd.endpoints must not contain credentials; use etcd.username and etcd.password')
    if (endpoints.length === 0) problems.push('etcd.endpoints must name at least one member')
    const hasTls = read('etcd.tls-enabled', yamlBool)
    if (hasTls && read('etcd.tls-insecure-skip-verify', yamlBool) && !texts['etcd.tls-ca-path']?.text)
      problems.push('etcd.tls_insecure_skip_verify is not supported; set etcd.tls_ca_path and etcd.tls_server_name')
    const readTls = () => ({
      ca: readFile('etcd.tls-ca-path'),
      cert: readFile('etcd.tls-cert-path'),
      key: secret(readFile('etcd.tls-key-path')),
      serverName: read('etcd.tls-server-name', text),
    })
    return {
      endpoints: hasCredentials ? [] : endpoints,
      timeoutMs: read('etcd.dial-timeout', duration) || undefined,
      username: read('etcd.username', text),
      password: secret(read('etcd.password', text)),
      tls: hasTls ? readTls() : undefined,
    }
  }

  const name = read('store', text)
  const store = name === 'multi' ? name : storeNames.find((each) => each === name)
  if (name && !store) problems.push(`the store must be one of ${storeNames.join(', ')}, multi`)
  if (store !== 'memberlist') read('prefix', text)
  const multi = store === 'multi' ? readMulti() : undefined
  const selected = multi ? [multi.primary, multi.secondary] : [store]
  return {
    store: store ?? 'memberlist',
    ...scope,
    place: texts.store.place,
    problems,
    ...(selected.includes('consul') && { consul: readConsul() }),
    ...(selected.includes('etcd') && { etcd: readEtcd() }),
    ...(multi && { multi }),
  }
}
