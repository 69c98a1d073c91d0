/** The hash rings of a node. */
import type { KvStore } from '@hearsay/kv'
import { TokensFile } from '@hearsay/persistence/internal'
import { MemberRings, type MemberRingsOptions } from '@hearsay/ring'
import type { Settings } from './options.ts'

export function createRings(
  settings: Settings,
  memberlist: MemberRingsOptions['memberlist'],
  store: KvStore,
): MemberRings {
  const { ringStore = store, profile, allowForeignCodecs, hasRandomName, logger, system } = settings
  return new MemberRings({
    memberlist,
    store,
    node: {
      ringStore: typeof ringStore === 'function' ? ringStore(store) : ringStore,
      followsMimir: profile === 'mimir',
      allowForeignCodecs,
      hasRandomName,
      tokensFile: (path, instanceId) => new TokensFile(path, instanceId, logger, system?.disk),
    },
  })
}
