/** What the store needs of a member's messaging, which is an extension that this package does not import. */
import type { ClusterClock } from '../replica/store-clock.ts'
import type { WriteOrder } from '../sync/channel.ts'
import type { KvPeers } from '../types/delegate.ts'

export interface StoreMessaging {
  readonly isClosed: boolean
  /** `receive` gets the data of other members' stores. `writes` is set if the store is replicated. */
  connectStore(
    receive: (bytes: Uint8Array, member: string) => void,
    isGossipOnly: boolean,
    writes?: WriteOrder,
  ): StoreConnections
}

export interface StoreConnections {
  readonly peers: KvPeers
  readonly clocks: ClusterClock & {
    /** Resolves when the offsets of the other members' clocks are known. */
    measured(): Promise<void>
    onSetBack: (() => void) | undefined
  }
  /** Whether another process has taken a failed member's place. */
  isReplaced(member: string): boolean
  /** Returns what `WriteOrder.open` has returned for the member's current process. */
  channelOf(member: string): object | undefined
}
