/** The hash rings of a node. */
import type { KvStore } from '@hearsay/kv'
import type { DataDir } from '@hearsay/persistence'
import { TokensFile } from '@hearsay/persistence/internal'
import { MemberRings, type MemberRingsOptions } from '@hearsay/ring'
import type { Settings } from './options.ts'

export function createRings(
  settings: Settings,
  parts: Pick<MemberRingsOptions, 'memberlist' | 'messaging'> & { readonly store: KvStore },
  dataDir: DataDir | undefined,
): MemberRings {
  const { ringStore = parts.store, profile, allowForeignCodecs, hasRandomName, logger, system } = settings
  return new MemberRings({
    ...parts,
    logger,
    system,
    tokenStore: (key, instanceId) => dataDir?.tokenStore(key, instanceId),
    node: {
      ringStore: typeof ringStore === 'function' ? ringStore(parts.store) : ringStore,
      followsMimir: profile === 'mimir',
      allowForeignCodecs,
      hasRandomName,
      tokensFile: (path, instanceId) => new TokensFile(path, instanceId, logger, system?.disk),
    },
  })
}
