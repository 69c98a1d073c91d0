import { KvStore, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { DataDir } from '@hearsay/persistence'
import { MemberRings } from '@hearsay/ring'
import { tcpTransport } from '@hearsay/transport'
import { Keyring } from '@hearsay/wire'
import { ingesters } from './contracts.js'

const { NAME, ZONE, HOST = '127.0.0.1', PORT = 7946, SEEDS, CLUSTER_KEY } = process.env
const keyring = new Keyring(CLUSTER_KEY) // a key is needed beyond loopback
const transport = tcpTransport({ bindAddress: HOST, bindPort: Number(PORT) })
export const memberlist = new Memberlist({ name: NAME, transport, encryption: { keyring } })
export const messaging = new Messaging(memberlist)
export const store = new KvStore()
replicate(store, { memberlist, messaging })
new DataDir({ path: `data/${NAME}/hearsay`, name: NAME, store }) // keeps the limits and the ring if all members stop
const rings = new MemberRings({ memberlist, store, messaging })
await memberlist.start({ join: SEEDS?.split(',') ?? [] })
export const ring = rings.get(ingesters, { zone: ZONE })
export const leave = () =>
  memberlist.leave().catch((error) => {
    console.error(error.message) // says if writes were lost
    process.exitCode = 1
  })
