/** The parts of membership and messaging that `replicate` uses. This package depends on neither. */
import type { System } from '@hearsay/runtime'
import type { MemberShutdown, NodeView } from '@hearsay/runtime/internal'
import type { KvDelegate, KvPeers } from '../contract/delegate.ts'
import type { WriteOrder } from '../direct/write-channel.ts'
import type { HandoverMembers } from '../handover/store-handover.ts'
import type { ClusterClock } from '../replica/store-clock.ts'

interface Member {
  readonly name: string
  readonly isSelf: boolean
  readonly status: string
  readonly incarnation: number
}

export interface MemberEvent {
  readonly type: string
  readonly member: Member
}

/** A `Memberlist`, including its internal members. */
export interface MembershipPort extends HandoverMembers {
  readonly phase: 'new' | 'starting' | 'running' | 'closed'
  readonly hasMetFarClock: boolean
  readonly shutdown: MemberShutdown
  readonly isFetchingState: boolean
  readonly hasOnlyOtherSeeds: boolean
  storeSupport(): {
    readonly system: System
    readonly maxGossipedBytes: number
    readonly maxStateBytes: number | undefined
  }
  use(delegate: KvDelegate & { ownsMessage(payload: Uint8Array): boolean; onPing?(member: Member): void }): unknown
  readonly name: string
  readonly asNode: NodeView
  readonly startup: {
    add(steps: { open(): Promise<void> | undefined; loadState(signal: AbortSignal | undefined): Promise<void> }): void
  }
  skipSilentSeeds(): void
  on(type: 'member', listener: (event: MemberEvent) => void): unknown
  members(): readonly Member[]
}

/** A `Messaging`, including its internal members. */
export interface MessagingPort {
  /** Returns the reason why it cannot carry the store of this memberlist, if there is one. */
  storeProblem?(memberlist: unknown): string | undefined
  connectStore(
    receive: (bytes: Uint8Array, member: string) => void,
    isGossipOnly: boolean,
    writes?: WriteOrder,
  ): StoreConnections
}

/** What messaging provides to an attached store. */
export interface StoreConnections {
  readonly peers: KvPeers
  readonly clocks: ClusterClock & { measured(): Promise<void>; onSetBack: (() => void) | undefined }
  isReplaced(member: string): boolean
}
