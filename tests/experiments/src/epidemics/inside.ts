/** Internals of the membership package that this experiment tests: peer selection and the broadcast queue. */
export { BroadcastQueue, type TransmitLimits } from '../../../../packages/membership/src/protocol/broadcast-queue.ts'
export { pickPeers } from '../../../../packages/membership/src/protocol/gossip.ts'
export { PeerColumns } from '../../../../packages/membership/src/protocol/member-table.ts'
