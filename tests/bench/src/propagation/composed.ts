/** The member of docs/composing.md, over a node's default transport. */
import { KvStore, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { MemberRings, type Ring } from '@hearsay/ring'
import { udpTcpTransport } from '@hearsay/transport'

/** What the benchmark uses of a node or a composed member. */
export interface BenchMember extends Pick<Memberlist, 'address' | 'members'> {
  readonly kv: KvStore
  ring(key: string): Ring
}

export async function compose(name: string, seeds: readonly string[]): Promise<BenchMember> {
  const memberlist = new Memberlist({ name, transport: udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 }) })
  const messaging = new Messaging(memberlist)
  const store = new KvStore()
  replicate(store, { memberlist, messaging })
  const rings = new MemberRings({ memberlist, store, messaging })
  await memberlist.start({ join: seeds })
  return { address: memberlist.address, kv: store, members: () => memberlist.members(), ring: (key) => rings.get(key) }
}
