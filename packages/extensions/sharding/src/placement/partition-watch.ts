/** Tracks whether other hosts may have served this member's keys, during a partition or while it was paused. */
import type { TaggedMemberEvent } from '@hearsay/node'
import type { Settings } from '../options.ts'
import { Doubt } from '../protocol.ts'
import type { ShardingSystem } from '../system.ts'
import type { Placement } from './placement.ts'

/** Time without a poll that counts as a pause. Declaring a member dead takes longer. */
const PAUSE_MS = 3000
/** A pause after which this member assumes that it was declared dead, since its peers may have forgotten it. */
const ABSENCE_MS = 15_000
/** Time after meeting its first peer within which a member gives up the shards that it acquired alone. */
const MERGE_MS = 2000
/** How long a failed host may still be serving, without and with a `minMembers` that stops a minority. */
const FAILED_HOST_MS = 24 * 3_600_000
const STOPPED_HOST_MS = 300_000
/** An incarnation rises by one per refutation, and in a restart by the seconds since the previous start. */
const RESTART_INCARNATIONS = 5
/** Maximum number of failed hosts that a sharded state remembers. */
export const MAX_FAILED_HOSTS = 1024

export class PartitionWatch {
  readonly #system: ShardingSystem
  readonly #minMembers: number
  readonly #isDurable: boolean
  readonly #placement: Placement
  readonly #returned: (wasDead: boolean) => void
  readonly #failed = new Map<string, { readonly incarnation: number; untilMs: number; hostCount: number }>()
  #polledAtMs = Number.POSITIVE_INFINITY
  #polledAtWallMs = Number.POSITIVE_INFINITY
  #absenceEpoch = 0
  /** When a member was last suspected or declared dead, or a host was found absent. */
  #uncertainAtMs = Number.NEGATIVE_INFINITY
  /** Until when a host that failed before this one started may still be serving. */
  #lacksHostUntilMs = 0
  #hadAbsentHosts = false
  #aloneAtMs = Number.NEGATIVE_INFINITY
  /** Increases with each event that puts all copies in doubt. */
  epoch = 0
  /** When a host was last declared dead. */
  failedAtMs = Number.NEGATIVE_INFINITY

  /** `returned` is called when other hosts may have acquired this member's shards. */
  constructor({ system, minMembers, save }: Settings, placement: Placement, returned: (wasDead: boolean) => void) {
    this.#system = system
    this.#minMembers = minMembers
    this.#isDurable = save !== undefined
    this.#placement = placement
    this.#returned = returned
    if (placement.followsCrash) this.#uncertainAtMs = system.now()
  }

  /** Whether a host that this member cannot reach may be serving the same keys now. */
  get isSplit(): boolean {
    for (const [name, { untilMs }] of this.#failed)
      if (this.#system.now() < untilMs) return true
      else this.#failed.delete(name)
    return this.#placement.hasSuspects
  }

  /** Whether there was a sign of a partition within the last five minutes. */
  get isUncertain(): boolean {
    return this.#system.now() < this.#uncertainAtMs + STOPPED_HOST_MS
  }

  /** Like {@link isSplit}, but the other side may also have hosts that are unknown here. */
  get mayLackHost(): boolean {
    return this.isSplit || this.isUncertain || this.#system.now() < this.#lacksHostUntilMs
  }

  /** Whether this member may hold shards only because it had not found the cluster. */
  get isAlone(): boolean {
    return !this.#placement.hasHadPeers || this.#system.now() - this.#aloneAtMs < MERGE_MS
  }

  doubtSince(epoch: number): number {
    this.poll()
    return this.#absenceEpoch > epoch ? Doubt.absence : this.epoch > epoch ? Doubt.partition : Doubt.none
  }

  /**
   * Detects a pause. Call it every second and before using a copy, since timers fire before a resumed process learns
   * that it was declared dead. Only the wall clock advances while a machine is suspended.
   */
  poll(): void {
    const now = this.#system.now()
    const wallNow = this.#system.wallNow?.() ?? now
    const gapMs = Math.max(now - this.#polledAtMs, wallNow - this.#polledAtWallMs)
    this.#polledAtMs = now
    if (!this.#placement.hasHadPeers) this.#aloneAtMs = now
    if (this.#placement.hasAbsentHosts && !this.#hadAbsentHosts) {
      this.#uncertainAtMs = now
      if (this.failedAtMs === Number.NEGATIVE_INFINITY) this.#lacksHostUntilMs = now + FAILED_HOST_MS
    }
    this.#hadAbsentHosts = this.#placement.hasAbsentHosts
    this.#polledAtWallMs = wallNow
    if (gapMs <= PAUSE_MS || !this.#placement.hasHadPeers) return
    if (gapMs > ABSENCE_MS) this.#absenceEpoch = ++this.epoch
    this.#returned(false)
  }

  declaredDead(): void {
    this.#absenceEpoch = ++this.epoch
    this.#returned(true)
  }

  /** Call it before the placement is refreshed. */
  memberChanged({ type, member: { name, incarnation } }: TaggedMemberEvent): void {
    const { hosts } = this.#placement
    const failure = this.#failed.get(name)
    if (type === 'suspect' || type === 'fail') this.#uncertainAtMs = this.#system.now()
    if (type === 'fail' && this.#placement.isInRing(name)) {
      const hostCount = new Set([...hosts, name]).size
      const untilMs =
        this.#system.now() + (2 * this.#minMembers > hostCount + this.#failed.size ? STOPPED_HOST_MS : FAILED_HOST_MS)
      this.failedAtMs = this.#system.now()
      this.#failed.set(name, { incarnation, untilMs, hostCount })
      if (this.#failed.size > MAX_FAILED_HOSTS) this.#failed.delete(this.#failed.keys().next().value!)
    } else if (failure && type === 'join' && incarnation - failure.incarnation >= RESTART_INCARNATIONS) {
      // The process has ended, but it may have been cut off and saving before that.
      failure.untilMs = Math.min(failure.untilMs, this.#system.now() + STOPPED_HOST_MS)
      failure.hostCount = 0
      if (this.#isDurable) this.epoch++
    } else if (failure?.hostCount && (type === 'join' || type === 'leave')) {
      this.#failed.delete(name)
      this.epoch++
      if (2 * hosts.filter((host) => host !== name).length <= failure.hostCount) this.#returned(false)
    } else if (type === 'leave')
      for (const each of this.#failed.values()) each.hostCount &&= Math.max(1, each.hostCount - 1)
  }
}
