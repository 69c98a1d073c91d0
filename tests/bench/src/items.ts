/** The list of benchmark items that are compared with Go. */
import { compoundItems } from './compounds.ts'
import { compressionItems } from './compression.ts'
import { encryptionItems } from './encryption.ts'
import type { Item } from './item.ts'
import { receiveItems } from './kv/receive.ts'
import { broadcastItems } from './membership/broadcasts.ts'
import { packetItems } from './membership/packets-in.ts'
import { pickItems } from './membership/picks.ts'
import { pushPullItems } from './membership/push-pulls.ts'
import { transitionItems } from './membership/transitions.ts'
import { messageItems } from './messages.ts'
import { descItems } from './ring/descs.ts'
import { instanceItems } from './ring/instances.ts'
import { partitionItems } from './ring/partitions.ts'
import { tokenItems } from './ring/tokens.ts'

export { plot } from '@hearsay/test-kit/reports/plot.ts'
export { made, time } from './item.ts'
export { forgetMembers } from './membership/member.ts'
export { growthSizes, growths, growthTokens } from './ring/growth.ts'

const byGroup = ({ group }: Item): number => Number(group.slice(1))

/** All items, in table order. */
export const items: readonly Item[] = [
  ...messageItems(),
  ...compoundItems(),
  ...compressionItems(),
  ...encryptionItems(),
  ...packetItems(),
  ...transitionItems(),
  ...broadcastItems(),
  ...pickItems(),
  ...pushPullItems(),
  ...receiveItems(),
  ...descItems(),
  ...partitionItems(),
  ...tokenItems(),
  ...instanceItems(),
].sort((a, b) => byGroup(a) - byGroup(b))
