/** dskit's `kvstore` block, as `@hearsay/config` reads it. */
import type { EtcdTlsOptions } from '@hearsay/etcd'
import type { ConsulRingStoreOptions } from './consul/options.ts'

/** Returns a secret. Wrapping it in a function keeps it out of JSON and logs. */
export type Secret = () => string

/** The stores that `multi` can combine. */
export type StoreName = 'memberlist' | 'consul' | 'etcd'

/** The settings of one `kvstore` block, which selects the store for a set of rings. */
export interface KvstoreSettings {
  readonly store: StoreName | 'multi'
  /** The key prefix, such as `collectors/`. */
  readonly prefix: string
  /** The full keys of the rings that the block covers. */
  readonly keys: readonly string[]
  /** Whether the block also covers all other keys under `prefix`. */
  readonly coversPrefix: boolean
  /** The flag or the YAML path that selects the store. */
  readonly place: string
  /** Why the block cannot be used. No entry contains a secret. */
  readonly problems: readonly string[]
  /** Present only if `store` or `multi` selects Consul. */
  readonly consul?: Omit<ConsulRingStoreOptions, 'token' | 'tls' | 'watchPrefix' | 'logger'> & {
    readonly token?: Secret | undefined
  }
  /** Present only if `store` or `multi` selects etcd. */
  readonly etcd?: {
    readonly endpoints: readonly string[]
    readonly timeoutMs?: number | undefined
    readonly username?: string | undefined
    readonly password?: Secret | undefined
    readonly tls?: (Omit<EtcdTlsOptions, 'key'> & { readonly key?: Secret | undefined }) | undefined
  }
  /** Present only for `multi`. The runtime configuration is not applied to it. */
  readonly multi?: {
    readonly primary: StoreName
    readonly secondary: StoreName
    readonly mirror?: boolean | undefined
    readonly mirrorTimeoutMs?: number | undefined
  }
}
