/** Starts a member as a node, or composed from the individual packages. */
import { KvStore, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { createNode, type HearsayNode, type Logger } from '@hearsay/node'
import { DataDir } from '@hearsay/persistence'
import { MemberRings } from '@hearsay/ring'
import type { HostProcess } from '@hearsay/simulator'

export interface Member extends Pick<HearsayNode, 'ring' | 'rpc'> {
  member(name: string): { readonly status: string } | undefined
  leave(): Promise<unknown>
}

export interface MemberSettings {
  readonly isComposed: boolean
  /** Whether a composed member's store hears of changes only by gossip, which takes some rounds. */
  readonly isGossipOnly: boolean
  readonly name: string
  readonly seeds: readonly string[]
  readonly dataDir: string | undefined
  readonly logger: Logger
}

export async function startMember({ options }: HostProcess, settings: MemberSettings): Promise<Member> {
  const { isComposed, isGossipOnly, name, seeds, dataDir: path, logger } = settings
  if (!isComposed) return createNode({ ...options, name, join: seeds, dataDir: path, logger })
  const { system, transport } = options
  const memberlist = new Memberlist({ name, transport, system, logger })
  const messaging = new Messaging(memberlist)
  const store = new KvStore({ system, logger })
  replicate(store, isGossipOnly ? { memberlist } : { memberlist, messaging })
  const dataDir = path === undefined ? undefined : new DataDir({ path, name, store, system, logger })
  const tokenStore = dataDir && ((key: string, id: string) => dataDir.tokenStore(key, id))
  const rings = new MemberRings({ memberlist, store, messaging, tokenStore, system, logger })
  await memberlist.start({ join: seeds })
  return {
    ring: (key, ringOptions) => rings.get(key, ringOptions),
    rpc: (definition) => messaging.rpc(definition),
    member: (other) => memberlist.member(other),
    leave: () => memberlist.leave(),
  }
}
