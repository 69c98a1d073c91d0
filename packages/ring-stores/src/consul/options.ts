/** The options of a store on Consul, and their validation. */
import type { EtcdTlsOptions } from '@hearsay/etcd'
import {
  assertOptions,
  type Checks,
  count,
  flag,
  group,
  messageOf,
  mustWithoutValue,
  nonEmptyString,
  number,
  required,
} from '@hearsay/runtime/internal'
import { invalidOptions, RingStoreError } from '../errors.ts'
import { RemoteRingStore, type RemoteStoreOptions, remoteStoreChecks } from '../remote-store.ts'
import { HttpClient } from '../system.ts'
import { ConsulApi } from './api.ts'
import { consulBackend } from './backend.ts'

/** Options of {@link consulRingStore}. */
export interface ConsulRingStoreOptions extends RemoteStoreOptions {
  /** The HTTP API of an agent: `consul:8500` or `https://consul:8501`. */
  readonly address: string
  /** The ACL token. It needs `key_prefix` access to the rings. */
  readonly token?: string | undefined
  /** Enables TLS for an address without a scheme, and configures it. */
  readonly tls?: EtcdTlsOptions | undefined
  /** Time limit of a request, beyond the wait of a blocking query. Default 5,000. */
  readonly timeoutMs?: number | undefined
  /** Watches read from the leader only. Default `false`: any server answers them, as in dskit. */
  readonly consistentReads?: boolean | undefined
  /** Blocking queries per second of each watch, in the long run. 0: no limit. Default 1, as in dskit. */
  readonly watchRateLimit?: number | undefined
  /** Blocking queries that may follow each other without a pause. Default 5. */
  readonly watchBurstSize?: number | undefined
}

/** Length of an ACL token. Consul's own have 36 characters. */
const MAX_TOKEN_LENGTH = 4096

function originOf(address: unknown, hasTls: boolean): URL | undefined {
  if (typeof address !== 'string') return undefined
  const text = address.includes('://') ? address : `${hasTls ? 'https' : 'http'}://${address}`
  const url = URL.canParse(text) ? new URL(text) : undefined
  return url && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/` ? url : undefined
}

const pem = mustWithoutValue(
  'PEM content as a string or a Buffer, not a file name',
  (value) => (typeof value === 'string' || value instanceof Uint8Array) && Buffer.from(value).includes('-----BEGIN '),
)
const tlsObject = mustWithoutValue(
  'an object with `ca`, `cert`, `key` or `serverName`',
  (value) => Object.prototype.toString.call(value) === '[object Object]',
)

// No message shows the address, since a URL may contain a password.
const checks: Checks<ConsulRingStoreOptions> = {
  ...remoteStoreChecks,
  address: required(
    mustWithoutValue(
      'one address without credentials or a path, such as consul:8500',
      (value) => !!originOf(value, false),
    ),
  ),
  token: mustWithoutValue(
    'printable ASCII without spaces or line breaks',
    (value) => typeof value === 'string' && value.length <= MAX_TOKEN_LENGTH && /^[!-~]+$/.test(value),
  ),
  tls: (problems, value, path) =>
    tlsObject(problems, value, path) &&
    group<EtcdTlsOptions>({ ca: pem, cert: pem, key: pem, serverName: nonEmptyString })(problems, value, path),
  timeoutMs: number(1, 3_600_000),
  consistentReads: flag,
  watchRateLimit: number(0),
  watchBurstSize: count(1),
}

/** A store for rings in Consul. Throws `CONFIG_INVALID`. */
export function consulRingStore(options: ConsulRingStoreOptions): RemoteRingStore {
  assertOptions(options, checks, invalidOptions)
  const {
    address,
    token,
    tls,
    timeoutMs = 5000,
    consistentReads = false,
    watchRateLimit = 1,
    watchBurstSize = 5,
  } = options
  const origin = originOf(address, tls !== undefined)!
  if (tls && origin.protocol !== 'https:')
    throw new RingStoreError('CONFIG_INVALID', 'address must start with https://, since `tls` is given')
  if (!tls?.cert !== !tls?.key)
    throw new RingStoreError('CONFIG_INVALID', 'tls.cert and tls.key must be given together')
  let http: HttpClient
  try {
    http = new HttpClient(origin, tls)
  } catch (error) {
    throw new RingStoreError('CONFIG_INVALID', `tls has an invalid certificate or key (${messageOf(error)})`)
  }
  const api = new ConsulApi(http, { name: `Consul at ${origin.origin}`, token, timeoutMs })
  return new RemoteRingStore(consulBackend(api, { consistentReads, watchRateLimit, watchBurstSize }), options)
}
