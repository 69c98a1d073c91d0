import type { Profile } from '@hearsay/node'
import type { KvstoreSettings } from '@hearsay/ring-stores'
import type { ConfigWarning } from './config-file.ts'
import type { Given } from './flags/flag.ts'
import type { Values } from './flags/flags.ts'
import type { ComponentRing } from './mimir.ts'
import type { ServerSettings } from './products.ts'
import type { ConfiguredKeys } from './secrets.ts'

/** The daemon's configuration, with defaults applied. */
export interface Config {
  readonly profile: Profile
  /** Effective values by flag name. */
  readonly values: Values
  /** The flags that were set, and where: `-flag`, `VARIABLE` or `file:line: key`. */
  readonly given: Given
  /** Flags and file keys that were set but have no effect, because only Mimir, Loki or Tempo use them. */
  readonly ignored: readonly string[]
  /** Whether the file belongs to Mimir, Loki or Tempo but no profile was selected. */
  readonly lacksProfile?: boolean | undefined
  /** Whether the file belongs to Mimir, Loki or Tempo. */
  readonly isServerFile?: boolean | undefined
  /** Probable mistakes in the file that do not prevent startup. */
  readonly warnings?: readonly ConfigWarning[] | undefined
  /** Settings for reading other components' rings, taken from their blocks in a shared file. */
  readonly rings: readonly ComponentRing[]
  /** How the distributors route writes, if the file belongs to Mimir, Loki or Tempo. */
  readonly servers?: ServerSettings | undefined
  /**
   * The `kvstore` blocks that select a store. A ring uses the first block that matches its key, or the gossip store if
   * none does.
   */
  readonly kvstores?: readonly KvstoreSettings[] | undefined
  /** The first of `kvstores` that selects etcd, Consul or `multi`. */
  readonly kvstore?: KvstoreSettings | undefined
  /** Files whose `multi_kv_config` reconfigures the `multi` store at run time. Empty if that store is not used. */
  readonly runtimeConfigFiles?: readonly string[] | undefined
  /** The configured token of the HTTP API, if any. It is a secret: never log it. */
  readonly apiToken: string | undefined
  /** The encryption keys. They are secrets: never log them. */
  readonly keys: ConfiguredKeys
}
