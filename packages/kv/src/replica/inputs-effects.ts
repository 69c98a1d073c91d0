/** The inputs and effects of {@link KvMachine}. */

import type { KvBroadcast } from '../types/delegate.ts'
import type { UnixMs } from '../types/system.ts'
import type { AnyValueType, ImplausibleEntry } from '../types/value-type.ts'
import type { KvPair } from './codec.ts'
import type { Entry } from './entry.ts'
import type { ChangeNote } from './pending-changes.ts'
import type { Content } from './reading.ts'
import type { UnknownDeletions } from './stale-data.ts'
import type { Absence } from './unknown-deletions.ts'

/** The channel on which a pair arrived. */
export type PairChannel = 'broadcast' | 'full-state' | 'snapshot'

/**
 * The source of a change, which determines how it is forwarded.
 *
 * - `local`: an edit of this store.
 * - `routed`: a broadcast over direct connections, whose tree covers every member.
 * - `unrouted`: gossip, or a batch from a peer without that guarantee.
 * - `repair`: a whole value, from a push/pull or from anti-entropy.
 */
export type ChangeSource = 'local' | 'routed' | 'unrouted' | 'repair'

/** A pair from a peer. Its bytes are borrowed for the call. */
export interface RemotePair {
  readonly pair: KvPair
  readonly channel: PairChannel
  /** Default: `unrouted`. */
  readonly source?: ChangeSource | undefined
  /** Whether the established members have the pair already: it is from a first join's state, or from a catch-up. */
  readonly isDisseminated?: boolean | undefined
  /** The sender's process (`Propagations.processOf`), if the pair is known to come from its own state. */
  readonly member?: string | undefined
  /** The broadcast that the pair was decoded from. */
  readonly message?: Uint8Array | undefined
  /** The decoded value, if it was decoded in steps (see `KvMachine.reading`). */
  readonly content?: Content | undefined
  /** Whether `content` is only one part of the value. */
  readonly isPart?: boolean | undefined
}

/** An input to the store's state machine. */
export type KvInput =
  /** Reports that the whole state of a dskit member has been merged. */
  | { readonly kind: 'dskit-state-merged' }
  /** A hearsay member has sent the values in which it remembers entries of other programs. */
  | { readonly kind: 'remembered-pairs'; readonly pairs: readonly KvPair[]; readonly member: string }
  /** Registers a value type. */
  | { readonly kind: 'declare'; readonly type: AnyValueType }
  /**
   * A local edit, which merges a state, or replaces the stored one so that missing parts become tombstones. If
   * `expectedVersion` is above 0, the edit applies only to that version. Produces one `settled` effect.
   */
  | {
      readonly kind: 'write'
      readonly mode: 'merge' | 'replace'
      readonly key: string
      readonly codecId: string
      readonly state: unknown
      readonly expectedVersion: number
    }
  /** Marks a key as deleted. Produces one `settled` effect. */
  | { readonly kind: 'delete'; readonly key: string }
  /** A batch of pairs from peers. */
  | { readonly kind: 'remote-pairs'; readonly pairs: readonly RemotePair[] }
  /**
   * Restores a snapshot. Pairs are merged immediately, but in a stale snapshot, types not covered by the deletion log
   * become hints.
   */
  | { readonly kind: 'restore'; readonly pairs: readonly KvPair[]; readonly takenAt: UnixMs }
  /** Merges the hints of a key that is about to be written, or all hints. */
  | { readonly kind: 'use-hints'; readonly key: string | undefined }
  /** A member that was declared dead has joined again. */
  | ({ readonly kind: 'member-returned' } & Absence)
  /** A peer has joined, whose process started at this time by its own clock. */
  | { readonly kind: 'peer-started'; readonly atMs: number }
  /** All or part of another member's deletion log, borrowed for the call. */
  | {
      readonly kind: 'remote-log'
      readonly log: Uint8Array
      /**
       * Set while further parts follow. It collects the hashes of the affected keys, instead of a `log-changed` effect
       * for each part.
       */
      readonly places?: Set<number> | undefined
    }
  /** Removes from a key the data that the deletion log marks as deleted. */
  | { readonly kind: 'apply-log'; readonly key: string; readonly isAfterValues?: boolean }
  /** Handles the earliest deadline that is due. */
  | { readonly kind: 'deadline' }
  /** Stops all outgoing replication. Local edits are still possible. */
  | { readonly kind: 'stop' }

/** The purpose of a deadline. Simultaneous deadlines are handled in this order. */
export type KvDeadlineReason = 'notify' | 'expiry' | 'purge' | 'hints' | 'log'

/** When the machine needs a `deadline` input. */
export interface KvDeadline {
  /** Monotonic milliseconds. */
  readonly at: number
  readonly reason: KvDeadlineReason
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
  /** A local edit of a custom type without `writtenAfter` would be purged with its deleted key. */
  | 'awaits-purge'
  /** The type threw while merging. */
  | 'merge-failed'
  /** The type could not encode a local edit. */
  | 'encode-failed'
  /** The stored version is not the expected one. */
  | 'version-mismatch'
  /** The store has reached its key limit or size limit. */
  | 'store-full'

export interface Result {
  readonly outcome: KvOutcome
  readonly cause?: unknown
  readonly change?: unknown
}

/** Whether the store contains a pair after this outcome. */
export const isAccepted = (outcome: KvOutcome): boolean =>
  outcome === 'stored' || outcome === 'shrunk' || outcome === 'unchanged'

/** An action or a report from the state machine. A driver must handle effects in order. */
export type KvEffect =
  /** Remembered entries of other programs were removed from this store, because their members do not have them. */
  | { readonly kind: 'remembered-discarded'; readonly key: string }
  /** A deletion or an edit of remembered entries was undone, because it may not apply to those of the servers. */
  | { readonly kind: 'edit-discarded'; readonly key: string }
  /** A peer's value of the codec `kept` has replaced a visible value of the codec `lost`. */
  | { readonly kind: 'displaced'; readonly key: string; readonly lost: string; readonly kept: string }
  | {
      readonly kind: 'broadcast'
      readonly item: KvBroadcast
      readonly source: ChangeSource
      readonly isDisseminated?: boolean | undefined
    }
  | { readonly kind: 'notify'; readonly note: ChangeNote }
  /** The result of a pair; the last of its effects. */
  | {
      readonly kind: 'received'
      readonly key: string
      readonly codecId: string
      readonly channel: PairChannel
      readonly outcome: KvOutcome
      readonly cause?: unknown
      /** The sender's state of the key, if the value could be decoded and the sender is known. */
      readonly report?: MemberReport | undefined
    }
  | ({ readonly kind: 'implausible' } & KvImplausible)
  /** The result of a local edit. */
  | {
      readonly kind: 'settled'
      readonly key: string
      readonly outcome: KvOutcome
      readonly version: number
      readonly cause?: unknown
      /** The key's entry right after the edit. */
      readonly entry?: Entry | undefined
      /** The delta, if the edit was stored. */
      readonly change?: unknown
    }
  /** A change could not be encoded, so it is not sent. */
  | { readonly kind: 'broadcast-dropped'; readonly key: string; readonly cause: unknown }
  /** The deletion log has new records for these keys, each of which needs an `apply-log` input. */
  | { readonly kind: 'log-changed'; readonly keys: readonly string[] }
  /** A peer sent deleted data, and needs this change to remove it. */
  | { readonly kind: 'correction'; readonly codecId: string; readonly item: KvBroadcast }
  /** Deleted data may reappear. Log records up to `horizonMs` have been evicted; it is 0 if none have. */
  | { readonly kind: 'deletions-unknown'; readonly reason: UnknownDeletions; readonly horizonMs: number }
  /** The wall clock or the cluster's time has stepped, so values that were rejected or had expired may be valid now. */
  | { readonly kind: 'clock-stepped'; readonly setBackMs: number }
  /** A stale saved value has entries that a peer lacks, and may have removed. */
  | { readonly kind: 'hint-withheld' | 'hint-merged'; readonly key: string }
  | { readonly kind: 'purged'; readonly key: string }
  /** A type threw when a value expired. */
  | { readonly kind: 'type-failed'; readonly failure: KvTypeFailure }
  /** A type was declared: its values should be fetched from peers. */
  | { readonly kind: 'declared'; readonly codecId: string }

/** Entries from a peer whose timestamps are implausibly far in the future. */
export interface KvImplausible {
  readonly key: string
  readonly codecId: string
  readonly entries: readonly ImplausibleEntry[]
}

/** An error thrown by a value type while expiring a value or reading it for a watcher. */
export interface KvTypeFailure {
  readonly key: string
  readonly codecId: string
  readonly cause: unknown
}

/** The state of a key as sent by a member itself. */
export interface MemberReport {
  /** The sender's process id; see `Propagations.processOf`. */
  readonly member: string
  readonly key: string
  readonly type: AnyValueType
  readonly state: unknown
  /** Whether `state` is the member's whole value, as opposed to a delta. */
  readonly isWhole: boolean
  /** When the key was last deleted, according to the member. */
  readonly deletedAt: UnixMs | undefined
}
