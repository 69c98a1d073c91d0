/** The inputs and effects of {@link KvMachine}: everything that can happen to it, and everything that it can ask for. */
import type { AnyValueType, ImplausibleEntry } from '../contract.ts'
import type { ChangeNote, KvTypeFailure } from '../events.ts'
import type { MemberReport } from '../propagation.ts'
import type { UnixMs } from '../system.ts'
import type { KvPair } from './codec.ts'
import type { UnknownDeletions } from './stale-data.ts'

/** How a pair arrived. */
export type PairChannel = 'broadcast' | 'full-state' | 'snapshot'

/**
 * Where a change came from, which decides where it goes next.
 *
 * - `local`: an edit of this store.
 * - `routed`: a broadcast over connections, in which every member has a designated sender.
 * - `unrouted`: gossip, or a peer that makes no such promise.
 * - `repair`: a whole value, from a push/pull or from anti-entropy.
 */
export type ChangeSource = 'local' | 'routed' | 'unrouted' | 'repair'

/** Returns a state that was decoded before, or throws what its decoder threw. */
export type Content = () => unknown

/** Everything that can happen to the store. Pairs come one at a time, so that a driver can stop between any two. */
export type KvInput =
  /** A value type can be read from now on. */
  | { readonly kind: 'declare'; readonly type: AnyValueType }
  /**
   * A local edit: merge a state, or replace the stored one, so that what is missing becomes a tombstone. With an `expectedVersion`
   * above 0 it is done only if that version is stored. Answered by one `settled`.
   */
  | {
      readonly kind: 'write'
      readonly mode: 'merge' | 'replace'
      readonly key: string
      readonly codecId: string
      readonly state: unknown
      readonly expectedVersion: number
    }
  /** Mark a key as deleted. Answered by one `settled`. */
  | { readonly kind: 'delete'; readonly key: string }
  /** One pair from a peer. Its bytes are lent for the call. */
  | {
      readonly kind: 'remote-pair'
      readonly pair: KvPair
      readonly channel: PairChannel
      /** Default: `unrouted`. */
      readonly source?: ChangeSource | undefined
      /** The sender, if the pair is certainly its own state (`Propagations.processOf`). */
      readonly member?: string | undefined
      /** The broadcast that the pair was decoded from. */
      readonly message?: Uint8Array | undefined
      /** Of a value that was decoded in steps (see `KvMachine.reading`). */
      readonly content?: Content | undefined
      /** The content is only a part of the value. */
      readonly isPart?: boolean | undefined
    }
  /** The pairs of a snapshot. They are merged at once, except those of an old one whose types the deletion log does not cover: these are hints. */
  | { readonly kind: 'restore'; readonly pairs: readonly KvPair[]; readonly takenAt: UnixMs }
  /** Merge the hint of a key that is about to be written, or all hints. */
  | { readonly kind: 'use-hints'; readonly key: string | undefined }
  /** The deletion log of another member, or a part of it, which is lent for the call; `undefined`: the member's release keeps none. */
  | {
      readonly kind: 'remote-log'
      readonly log: Uint8Array | undefined
      /** Given while further parts follow. It collects the places of the keys that changed, instead of a `log-changed` for each part. */
      readonly places?: Set<number> | undefined
    }
  /** Remove from a key what the deletion log covers. */
  | { readonly kind: 'apply-log'; readonly key: string }
  /** A deadline was reached. One of those that are due is handled. */
  | { readonly kind: 'deadline' }
  /** Send nothing from now on. Local edits are still possible. */
  | { readonly kind: 'stop' }

/** What a deadline is for. Equal ones are handled in this order. */
export type KvDeadlineReason = 'notify' | 'expiry' | 'purge' | 'hints' | 'log'

/** When the machine needs a `deadline` input. */
export interface KvDeadline {
  /** Monotonic milliseconds. */
  readonly at: number
  readonly reason: KvDeadlineReason
}

/** A change for the gossip queue, in the broadcast format of `@hearsay/membership`. */
export interface KvBroadcast {
  readonly key: string
  /** Names of the changed parts. The change supersedes a queued one whose names are all among these. */
  readonly names: readonly string[]
  readonly version: number
  /** `local` for a local edit; `relayed` for a peer's change or a deletion. */
  readonly class: 'local' | 'relayed'
  /** The encoded pair, containing only the delta. */
  readonly payload: Uint8Array
  /**
   * The unencoded change, for coalescing with a later change to the same key. `undefined` for deletions and dskit
   * types.
   */
  readonly part?: ChangedPart | undefined
}

/** A change before it is encoded. */
export interface ChangedPart {
  readonly type: AnyValueType
  readonly state: unknown
}

/** The result of a received pair or of a local edit. */
export type KvOutcome =
  /** The stored value changed. */
  | 'stored'
  /** A visible part was removed by a tombstone that is too old to keep or forward. */
  | 'shrunk'
  /** The stored value did not change. */
  | 'unchanged'
  /** The pair or its length prefix is malformed. The rest of a full state is discarded with it. */
  | 'malformed'
  | 'empty-key'
  /** The type was not declared. */
  | 'unknown-codec'
  /** The type could not decode the value. */
  | 'decode-failed'
  /** The key holds a value of another type. */
  | 'type-mismatch'
  /** A local edit has a timestamp too far in the future. */
  | 'implausible'
  /** A local edit of a custom type has parts that were written before a deletion, which would remove them. */
  | 'deleted'
  /** The type threw while merging. */
  | 'merge-failed'
  /** The type could not encode a local edit. */
  | 'encode-failed'
  /** The stored version is not the expected one. */
  | 'version-mismatch'
  /** The store has reached its key limit or size limit. */
  | 'store-full'

/** Everything that the machine asks for or reports, in the order in which a driver must handle it. */
export type KvEffect =
  | { readonly kind: 'broadcast'; readonly item: KvBroadcast; readonly source: ChangeSource }
  | { readonly kind: 'notify'; readonly note: ChangeNote }
  /** The result of a pair; the last effect of a `remote-pair`. */
  | {
      readonly kind: 'received'
      readonly key: string
      readonly codecId: string
      readonly channel: PairChannel
      readonly outcome: KvOutcome
      readonly cause?: unknown
      /** What the sender has of the key, if the value could be read and the sender is certain. */
      readonly report?: MemberReport | undefined
      /** @deprecated The former name of `report`. */
      readonly testimony?: MemberReport | undefined
    }
  /** A peer sent entries from the far future. */
  | {
      readonly kind: 'implausible'
      readonly key: string
      readonly codecId: string
      readonly entries: readonly ImplausibleEntry[]
    }
  /** The result of a local edit; the last effect of its input. */
  | {
      readonly kind: 'settled'
      readonly key: string
      readonly outcome: KvOutcome
      readonly version: number
      readonly cause?: unknown
      /** What differs from before, when something was stored. */
      readonly change?: unknown
    }
  /** A change could not be encoded, so it is not sent. */
  | { readonly kind: 'broadcast-dropped'; readonly key: string; readonly cause: unknown }
  /** The deletion log has news about these keys: each needs an `apply-log`. */
  | { readonly kind: 'log-changed'; readonly keys: readonly string[] }
  /** A peer sent deleted data, and needs this change to remove it. */
  | { readonly kind: 'correction'; readonly codecId: string; readonly item: KvBroadcast }
  /** Deleted data may return. The log reaches back to `horizonMs`; 0: it has forgotten nothing. */
  | { readonly kind: 'deletions-unknown'; readonly reason: UnknownDeletions; readonly horizonMs: number }
  /** The wall clock or the cluster's time has stepped, so values that were rejected or had expired may be valid now. */
  | { readonly kind: 'clock-stepped'; readonly setBackMs: number }
  | { readonly kind: 'purged'; readonly key: string }
  /** A type threw when a value expired. */
  | { readonly kind: 'type-failed'; readonly failure: KvTypeFailure }
  /** A type was declared: its values should be fetched from peers. */
  | { readonly kind: 'declared'; readonly codecId: string }
