/** The contract between the demo and the replicated map in its members. A key's value is the number of its latest write. */
import type { RingPictureJson } from '@hearsay/admin/internal'
import type { MoveStatus } from '@hearsay/node'

/** The keys that the demo writes. They are few enough to be shown on one screen. */
export const storeKeys: readonly string[] =
  'apple bean cherry date fig grape kale kiwi leek lemon lime mango melon nut olive onion pea pear plum yam'.split(' ')

/** Number of replicas that a map gives each key. */
export const COPY_COUNT = 3

/** One write to the store. */
export interface Item {
  readonly key: string
  readonly write: number
}

/** The store's ring as one member sees it. */
export interface RingState {
  readonly picture: RingPictureJson
  readonly status: MoveStatus | undefined
}

/** What the demo can ask any member to do with the store. */
export interface StoreClient {
  /** Resolves when a quorum of the key's replicas has the write. */
  write(item: Item): Promise<void>
  /** Resolves with the number of the key's latest write, or 0. */
  read(key: string): Promise<number>
  /** Resolves when the instance's keys have their copies again. */
  forget(request: { readonly id: string; readonly acceptLoss: boolean }): Promise<void>
  inspect(): Promise<RingState>
}

/** The state of one member's replica. */
export interface ReplicaState {
  /** Whether the member has joined the map, so that it has its data. */
  readonly isJoined: boolean
  /** The keys that the member's view of the ring assigns to it, or none while its part of the map is empty. */
  readonly keys: readonly string[]
  /** Number of keys that it really has. It differs from that of `keys` while some are missing, or the view is old. */
  readonly entries: number
  /** Whether the member knows that it has missed writes. */
  readonly isBehind: boolean
}
