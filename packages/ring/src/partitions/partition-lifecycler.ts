/**
 * Registers an instance as a partition's owner: creates the partition if it is missing, activates it once it has enough
 * owners, and removes other partitions that have none. Like every lifecycler, it is a state machine without I/O.
 */
import type { UnixMs } from '@hearsay/kv/contract'
import { MAX_EDIT_ATTEMPTS, RETRY_AFTER_MS } from '../lifecycler/lifecycler.ts'
import {
  addOwner,
  addPartition,
  changePartitionState,
  isDeletedOwner,
  isDeletedPartition,
  isMisdated,
  type OwnerDesc,
  OwnerState,
  ownerName,
  type PartitionRingDesc,
  PartitionState,
  removeOwner,
  removePartition,
  withPlausibleDates,
} from './partition-ring-desc.ts'

/** Options of a {@link PartitionLifecycler}. Times are in milliseconds. */
export interface PartitionLifecyclerOptions {
  /** The partition id. */
  readonly partition: number
  /** The id of the instance that owns the partition. */
  readonly instanceId: string
  /**
   * Whether the instance owns several partitions, each with an owner entry `<instance id>/<partition id>`. Default
   * false.
   */
  readonly ownsSeveral?: boolean | undefined
  /** Create the partition if it is missing, instead of waiting for it. Default true. */
  readonly createPartition?: boolean | undefined
  /** Number of owners required for a Pending partition to become Active. Default 1. */
  readonly minOwners?: number | undefined
  /** An owner counts toward `minOwners` only after it has been registered for longer than this. Default 10,000. */
  readonly minOwnerAgeMs?: number | undefined
  /**
   * Remove other partitions that have no owners and have been Inactive for longer than this; 0 disables removal.
   * Default 0.
   */
  readonly deleteInactiveAfterMs?: number | undefined
  /** Interval between checks of the ring. Default 5000. */
  readonly pollEveryMs?: number | undefined
  /**
   * Remove the owner from the ring when leaving. Otherwise it stays, on the assumption that it will restart soon.
   * Default false.
   */
  readonly removeOwnerOnLeave?: boolean | undefined
}

/** An input to a {@link PartitionLifecycler}. `ring` is the currently stored ring. */
export type PartitionLifecyclerInput =
  | { readonly kind: 'start' | 'leave' }
  | { readonly kind: 'deadline' | 'edited'; readonly ring: PartitionRingDesc }
  | { readonly kind: 'edit-failed'; readonly cause: unknown; readonly isFinal: boolean }

/** An action that a {@link PartitionLifecycler} requests, or an event that it reports. */
export type PartitionLifecyclerEffect =
  /**
   * Apply this function to the stored ring, then reply with `edited` or `edit-failed`. It may be called more than once.
   */
  | { readonly kind: 'edit'; readonly edit: (ring: PartitionRingDesc) => PartitionRingDesc }
  /** The instance owns the partition. */
  | { readonly kind: 'joined' }
  /** The instance has left. This is the final effect. */
  | { readonly kind: 'left' }
  /** Joining or leaving failed. This is the final effect. */
  | { readonly kind: 'failed'; readonly during: 'join' | 'leave'; readonly cause: unknown }
  /** The owned partition and any abandoned partitions were checked. */
  | { readonly kind: 'reconciled' }
  /** The owned partition is missing, or the store rejected the edit (`all`). The next check runs as scheduled. */
  | { readonly kind: 'reconcile-failed'; readonly what: 'owned-partition' | 'all'; readonly cause: unknown }

/** Tolerated clock skew between a running owner and an operator who removes it. */
const TOLERATED_SKEW_MS = 2000
/**
 * How long a partition keeps a timestamp that peers reject. It has hidden their changes from this member, and a new one
 * would override those, so a push/pull must bring them first.
 */
const REDATE_AFTER_MS = 35_000

type Phase = 'idle' | 'waiting' | 'joining' | 'running' | 'removing' | 'gone'

/**
 * A state machine without I/O that registers an instance as a partition's owner. It creates the partition if it is
 * missing, activates it once it has enough owners, and removes abandoned partitions.
 */
export class PartitionLifecycler {
  readonly #options: PartitionLifecyclerOptions
  readonly #outdated: () => readonly string[]
  readonly #maxSkewMs: () => number | undefined
  /** The name of this instance's owner entry. */
  readonly ownerName: string
  // Invariant: at most one edit is in flight. Between the start and the end, there is either that edit or a deadline.
  // `joined` is emitted at most once, and no effect follows `left` or `failed`.
  // Invariant: `#attempts` <= `MAX_EDIT_ATTEMPTS`.
  #phase: Phase = 'idle'
  /** Number of attempts made to join or to leave. */
  #attempts = 0
  #isEditing = false
  #isLeaving = false
  #at: number | undefined
  /** Monotonic time of the join. */
  #joinedAt = 0
  /** The timestamp of this instance's owner entry when it was last seen in the ring, in Unix seconds. */
  #ownedSince = 0
  /** Monotonic time since which the partition has had a timestamp that peers reject. */
  #misdatedSince = Number.POSITIVE_INFINITY
  /** Monotonic time of the input being handled. */
  #now = 0
  #wallNow = 0 as UnixMs
  #effects: PartitionLifecyclerEffect[] = []

  /**
   * `outdated` returns the names of the entries that may have changed unnoticed, and `maxSkewMs` how far ahead the
   * store accepts timestamps.
   */
  constructor(
    options: PartitionLifecyclerOptions,
    outdated: () => readonly string[] = () => [],
    maxSkewMs: () => number | undefined = () => undefined,
  ) {
    this.#maxSkewMs = maxSkewMs
    this.#outdated = outdated
    this.#options = options
    this.ownerName = options.ownsSeveral ? ownerName(options.instanceId, options.partition) : options.instanceId
  }

  /** Handles one input. `now` is monotonic time and `wallNow` is wall-clock time, both in milliseconds. */
  handle(input: PartitionLifecyclerInput, now: number, wallNow: UnixMs): readonly PartitionLifecyclerEffect[] {
    this.#now = now
    this.#wallNow = wallNow
    this.#effects = []
    if (this.#phase === 'gone') return this.#effects
    switch (input.kind) {
      case 'start':
        if (this.#options.createPartition ?? true) this.#attempt('joining')
        else {
          this.#phase = 'waiting'
          this.#at = now
        }
        break
      case 'deadline':
        if (this.#at !== undefined && this.#at <= now && !this.#isEditing) this.#deadline(input.ring)
        break
      case 'edited':
        this.#isEditing = false
        this.#edited(input.ring)
        break
      case 'edit-failed':
        this.#isEditing = false
        this.#editFailed(input.cause, input.isFinal)
        break
      case 'leave':
        this.#isLeaving = true
        if (!this.#isEditing) this.#leave()
        break
    }
    return this.#effects
  }

  /** Returns when to send a `deadline` input. There is no deadline while an edit is in flight. */
  nextDeadline(): { readonly at: number } | undefined {
    return this.#isEditing || this.#at === undefined ? undefined : { at: this.#at }
  }

  #deadline(ring: PartitionRingDesc): void {
    if (this.#phase === 'joining' || this.#phase === 'removing') this.#write()
    else if (this.#phase === 'running') this.#reconcile()
    else if (hasPartition(ring, this.#options.partition)) this.#attempt('joining')
    else this.#checkLater()
  }

  #reconcile(): void {
    const options = this.#options
    const wallNow = this.#wallNow
    const self = { name: this.ownerName, ageMs: this.#now - this.#joinedAt }
    this.#edit((latest) => {
      const ring = this.#isSuperseded(latest, wallNow) ? this.#registered(latest, wallNow) : latest
      // A decision from an outdated copy would override what other programs have done since.
      const outdated = this.#outdated()
      if (outdated.includes(String(options.partition))) return ring
      const maxSkewMs = this.#maxSkewMs()
      const isWrong = isMisdated(ring.partitions.get(options.partition), wallNow, maxSkewMs)
      this.#misdatedSince = isWrong ? Math.min(this.#misdatedSince, this.#now) : Number.POSITIVE_INFINITY
      const redatedId = this.#now - this.#misdatedSince >= REDATE_AFTER_MS ? options.partition : undefined
      const dated = withPlausibleDates(ring, this.ownerName, redatedId, wallNow, maxSkewMs)
      const next = activated(dated, options, self, wallNow, maxSkewMs)
      return outdated.length > 0 ? next : withoutAbandoned(next, options, wallNow)
    })
  }

  /**
   * Whether an entry from a previous run with a fast clock arrived after the join and replaced this owner's. An
   * operator's removal must not match: it is dated now, or one second after this owner's entry.
   */
  #isSuperseded(ring: PartitionRingDesc, wallNow: UnixMs): boolean {
    const entry = ring.owners.get(this.ownerName)
    if (entry === undefined || this.#isOwner(entry)) return false
    return entry.updatedTimestamp > Math.max(this.#ownedSince + 1, (wallNow + TOLERATED_SKEW_MS) / 1000)
  }

  #isOwner(entry: OwnerDesc): boolean {
    return entry.state === OwnerState.Active && entry.ownedPartition === this.#options.partition
  }

  /** Returns the ring with this owner's entry, and with its partition if `createPartition` is set. */
  #registered(ring: PartitionRingDesc, wallNow: UnixMs): PartitionRingDesc {
    const { partition, createPartition = true } = this.#options
    const complete = createPartition ? addPartition(ring, partition, wallNow, this.#maxSkewMs()) : ring
    const next = addOwner(complete, this.ownerName, partition, wallNow, this.#maxSkewMs())
    // The timestamp is recorded inside the edit, because an operator may remove the entry before the store reports this
    // write.
    this.#ownedSince = Number(next.owners.get(this.ownerName)!.updatedTimestamp)
    return next
  }

  #checkLater(): void {
    this.#at = this.#now + (this.#options.pollEveryMs ?? 5000)
  }

  #attempt(phase: 'joining' | 'removing'): void {
    this.#phase = phase
    this.#attempts = 1
    this.#write()
  }

  /** Adds or removes this owner's entry, depending on the phase. */
  #write(): void {
    const wallNow = this.#wallNow
    if (this.#phase === 'removing') this.#edit((ring) => removeOwner(ring, this.ownerName, wallNow, this.#maxSkewMs()))
    else this.#edit((ring) => this.#registered(ring, wallNow))
  }

  #edit(edit: (ring: PartitionRingDesc) => PartitionRingDesc): void {
    this.#isEditing = true
    this.#effects.push({ kind: 'edit', edit })
  }

  #leave(): void {
    if (this.#phase === 'removing') return
    const isKnown = this.#phase !== 'idle' && this.#phase !== 'waiting'
    if (isKnown && this.#options.removeOwnerOnLeave) this.#attempt('removing')
    else this.#end({ kind: 'left' })
  }

  #edited(ring: PartitionRingDesc): void {
    const { partition } = this.#options
    const entry = ring.owners.get(this.ownerName)
    const isOwner = entry !== undefined && this.#isOwner(entry)
    if (isOwner) this.#ownedSince = Number(entry.updatedTimestamp)
    if (this.#isLeaving && this.#phase !== 'removing') this.#leave()
    else if (this.#phase === 'joining' && isOwner) {
      this.#phase = 'running'
      this.#joinedAt = this.#now
      this.#at = this.#now
      this.#effects.push({ kind: 'joined' })
    } else if (this.#phase === 'removing' && !isOwner) this.#end({ kind: 'left' })
    else if (this.#phase === 'joining' || this.#phase === 'removing') this.#scheduleRetry(undefined)
    else {
      this.#checkLater()
      if (hasPartition(ring, partition)) this.#effects.push({ kind: 'reconciled' })
      else {
        const cause = new Error(`partition ${partition} does not exist`)
        this.#effects.push({ kind: 'reconcile-failed', what: 'owned-partition', cause })
      }
    }
  }

  #editFailed(cause: unknown, isFinal: boolean): void {
    if (this.#phase === 'joining' || this.#phase === 'removing') {
      if (isFinal) this.#giveUp(cause)
      else this.#scheduleRetry(cause)
    } else {
      this.#checkLater()
      this.#effects.push({ kind: 'reconcile-failed', what: 'all', cause })
    }
    if (this.#isLeaving && this.#phase !== 'gone') this.#leave()
  }

  /** Schedules a retry after a write lost against a newer entry from the same second or was rejected. */
  #scheduleRetry(cause: unknown): void {
    if (this.#attempts >= MAX_EDIT_ATTEMPTS) return this.#giveUp(cause)
    this.#attempts++
    this.#at = this.#now + RETRY_AFTER_MS
  }

  #giveUp(cause: unknown): void {
    this.#end({ kind: 'failed', during: this.#phase === 'joining' ? 'join' : 'leave', cause })
  }

  #end(effect: PartitionLifecyclerEffect): void {
    this.#phase = 'gone'
    this.#at = undefined
    this.#effects.push(effect)
  }
}

/** Adds the tombstones of owner `name` and of partition `id` from `stored`, where the ring has no entry. */
export function withTombstonesOf(
  name: string,
  id: number,
  ring: PartitionRingDesc,
  stored: () => PartitionRingDesc | undefined,
): PartitionRingDesc {
  const whole = ring.owners.has(name) && ring.partitions.has(id) ? undefined : stored()
  const owner = whole?.owners.get(name)
  const partition = whole?.partitions.get(id)
  const owners = owner && isDeletedOwner(owner) && !ring.owners.has(name) ? [[name, owner] as const] : []
  const partitions = partition && isDeletedPartition(partition) && !ring.partitions.has(id) ? [partition] : []
  return owners.length + partitions.length === 0 ? ring : ring.with(partitions, owners)
}

function hasPartition(ring: PartitionRingDesc, id: number): boolean {
  const found = ring.partitions.get(id)
  return found !== undefined && !isDeletedPartition(found)
}

/**
 * Activates the owned partition if it is Pending, unlocked, and has had enough owners for long enough. The age of
 * `self` comes from the monotonic clock, because its entry may be dated in the future.
 */
function activated(
  ring: PartitionRingDesc,
  { partition, minOwners = 1, minOwnerAgeMs = 10_000 }: PartitionLifecyclerOptions,
  self: { readonly name: string; readonly ageMs: number },
  wallNow: UnixMs,
  maxSkewMs: number | undefined,
): PartitionRingDesc {
  const ours = ring.partitions.get(partition)
  if (ours?.state !== PartitionState.Pending || ours.stateChangeLocked) return ring
  const isSettled = ([name, { ownedPartition, state, updatedTimestamp }]: [string, OwnerDesc]): boolean =>
    ownedPartition === partition &&
    state === OwnerState.Active &&
    (Number(updatedTimestamp) * 1000 < wallNow - minOwnerAgeMs || (name === self.name && self.ageMs > minOwnerAgeMs))
  const count = [...ring.owners].filter(isSettled).length
  return count < minOwners ? ring : changePartitionState(ring, partition, PartitionState.Active, wallNow, maxSkewMs)
}

/** Removes other partitions that were Inactive for too long and have no owners. */
function withoutAbandoned(
  ring: PartitionRingDesc,
  { partition, deleteInactiveAfterMs = 0 }: PartitionLifecyclerOptions,
  wallNow: UnixMs,
): PartitionRingDesc {
  if (deleteInactiveAfterMs <= 0) return ring
  const owners = [...ring.owners.values()].filter((owner) => !isDeletedOwner(owner))
  const owned = new Set(owners.map(({ ownedPartition }) => ownedPartition))
  let remaining = ring
  for (const { id, state, stateTimestamp } of ring.partitions.values()) {
    const isOld = Number(stateTimestamp) * 1000 < wallNow - deleteInactiveAfterMs
    if (id !== partition && state === PartitionState.Inactive && isOld && !owned.has(id))
      remaining = removePartition(remaining, id)
  }
  return remaining
}
