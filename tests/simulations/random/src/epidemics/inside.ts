/** Internals of the membership package that this experiment tests: peer selection and the broadcast queue. */
export {
  BroadcastQueue,
  type TransmitLimits,
} from '@hearsay/membership/src/dissemination/broadcast-queue.ts'
export { pickPeers } from '@hearsay/membership/src/dissemination/peer-selection.ts'
export { PeerColumns } from '@hearsay/membership/src/table/member-table.ts'
