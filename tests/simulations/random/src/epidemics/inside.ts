/** Internals of the membership package that this experiment tests: peer selection and the broadcast queue. */
export {
  BroadcastQueue,
  type TransmitLimits,
} from '../../../../../packages/membership/src/dissemination/broadcast-queue.ts'
export { pickPeers } from '../../../../../packages/membership/src/dissemination/peer-selection.ts'
export { PeerColumns } from '../../../../../packages/membership/src/table/member-table.ts'
