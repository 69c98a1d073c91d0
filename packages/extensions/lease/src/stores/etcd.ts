/** Creates the etcd store, from endpoints or from a client of the package `etcd3`. */
import { createEtcdClient, type EtcdClientOptions, EtcdError } from '@hearsay/etcd'
import { type Checks, checkedLater, each, hasMethods, OptionProblems, text } from '@hearsay/runtime/internal'
import { assertValidOptions, LeaseError, requireClient } from '../errors.ts'
import type { LeaseStore } from '../lease-store.ts'
import { directAccess } from './etcd-direct.ts'
import { type EtcdClient, etcd3Access } from './etcd-etcd3.ts'
import { EtcdStore } from './etcd-store.ts'

/** Options of {@link etcdLeases}. */
export interface EtcdLeasesOptions {
  /** Prefix of all keys. Default `hearsay/leases/`. */
  readonly prefix?: string | undefined
}

/** Options of {@link etcdLeases} when the store makes its own connections. */
export interface EtcdClusterOptions extends EtcdLeasesOptions, Omit<EtcdClientOptions, 'timeoutMs'> {}

/** Maximum length of the etcd key prefix, in bytes. @limit */
const MAX_PREFIX_BYTES = 200
const DEFAULT_PREFIX = 'hearsay/leases/'

const checks: Checks<EtcdLeasesOptions> = { prefix: text(0, MAX_PREFIX_BYTES) }
const clusterChecks: Checks<EtcdClusterOptions> = {
  ...each(['endpoints', 'username', 'password', 'tls'], checkedLater),
  ...checks,
}

/** Creates a lease store in etcd 3.4 or newer. It fails over between the endpoints and does not need to be closed. */
export function etcdLeases(options: EtcdClusterOptions): LeaseStore
/**
 * Creates a lease store in etcd 3.4 or newer, using a client from the `etcd3` package. That client does not fail over
 * when a member hangs.
 */
export function etcdLeases(client: EtcdClient, options?: EtcdLeasesOptions): LeaseStore
export function etcdLeases(target: EtcdClusterOptions | EtcdClient, options: EtcdLeasesOptions = {}): LeaseStore {
  if (isOptions(target)) return storeOfCluster({ ...target, ...options })
  const problems = new OptionProblems()
  const expected = 'an object with `endpoints`, or an `Etcd3` client from `etcd3`'
  requireClient(problems, Object(target).kv ?? target, 'client', ['txn'], expected)
  assertValidOptions('etcdLeases', options, checks, problems)
  return new EtcdStore(etcd3Access(target), options.prefix ?? DEFAULT_PREFIX)
}

const isOptions = (target: unknown): target is EtcdClusterOptions =>
  typeof target === 'object' &&
  target !== null &&
  !Array.isArray(target) &&
  !('kv' in target) &&
  !hasMethods(target, 'then')

function storeOfCluster(options: EtcdClusterOptions): LeaseStore {
  assertValidOptions('etcdLeases', options, clusterChecks, new OptionProblems())
  const { prefix = DEFAULT_PREFIX, ...clientOptions } = options
  try {
    return new EtcdStore(directAccess(createEtcdClient(clientOptions)), prefix)
  } catch (error) {
    throw error instanceof EtcdError ? new LeaseError('CONFIG_INVALID', `etcdLeases: ${error.message}`) : error
  }
}
