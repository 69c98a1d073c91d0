/** The member of `docs/composing.md`, built from the public API of the individual packages. */
import { KvStore, replicate } from '@hearsay/kv'
import { type Member, type MemberEvent, Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import type { HearsayNode, Logger } from '@hearsay/node'
import { DataDir } from '@hearsay/persistence'
import { MemberRings } from '@hearsay/ring'
import type { HostProcess } from '@hearsay/simulator'

/** The features that a node and a composed member have in common. */
export interface ClusterMember extends Pick<HearsayNode, 'name' | 'kv' | 'joined' | 'ring' | 'rpc'> {
  members(): readonly Member[]
  member(name: string): Member | undefined
  on(type: 'member', listener: (event: MemberEvent) => void): unknown
  off(type: 'member', listener: (event: MemberEvent) => void): unknown
  leave(): Promise<void>
}

interface Settings {
  readonly name: string
  readonly seeds: readonly string[]
  readonly hasMessaging: boolean
  readonly logger: Logger
  readonly dataDir?: string
}

export async function composeMember(
  { options: { system, transport } }: HostProcess,
  { name, seeds, hasMessaging, logger, dataDir }: Settings,
): Promise<ClusterMember> {
  const memberlist = new Memberlist({ name, transport, system, logger })
  const messaging = hasMessaging ? new Messaging(memberlist) : undefined
  const store = new KvStore({ system, logger })
  replicate(store, { memberlist, messaging })
  if (dataDir) new DataDir({ path: dataDir, name, store, system, logger })
  const rings = new MemberRings({ memberlist, store, messaging, system, logger })
  messaging?.handle('echo', (body) => body)
  await memberlist.start({ join: seeds })
  return {
    name,
    kv: store,
    joined: true,
    ring: (key, options) => rings.get(key, options),
    rpc: (definition) => messaging!.rpc(definition),
    members: () => memberlist.members(),
    member: (other) => memberlist.member(other),
    on: (type, listener) => memberlist.on(type, listener),
    off: (type, listener) => memberlist.off(type, listener),
    async leave() {
      await memberlist.leave()
    },
  }
}
