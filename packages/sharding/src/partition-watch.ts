/** Tracks whether other hosts may have served this member's keys, during a partition or while it was paused. */
import type { TaggedMemberEvent } from '@hearsay/node'
import type { Placement } from './placement.ts'
import { Doubt } from './protocol.ts'
import type { System } from './system.ts'

/** Time without a poll that counts as a pause. Declaring a member dead takes longer. */
const PAUSE_MS = 3000
/** A pause after which this member assumes that it was declared dead, since its peers may have forgotten it. */
const ABSENCE_MS = 15_000
/** Time after a shorter pause within which this member learns whether it was declared dead. */
const VERDICT_MS = 1000
/** How long a majority assumes that a failed host may still be running. A minority assumes it indefinitely. */
const FAILED_HOST_MS = 300_000
/** Maximum number of failed hosts that a sharded state remembers. */
export const MAX_FAILED_HOSTS = 1024

export class PartitionWatch {
  readonly #system: System
  readonly #placement: Placement
  readonly #returned: (wasDead: boolean) => void
  readonly #failed = new Map<string, { readonly atMs: number; readonly hostCount: number }>()
  #polledAtMs = Number.POSITIVE_INFINITY
  #polledAtWallMs = Number.POSITIVE_INFINITY
  #absenceEpoch = 0
  /** Increases with each event that puts all copies in doubt. */
  epoch = 0
  /** Until this time, saves wait to learn whether this member was declared dead. */
  verdictAtMs = 0

  /** `returned` is called when other hosts may have acquired this member's shards. */
  constructor(system: System, placement: Placement, returned: (wasDead: boolean) => void) {
    this.#system = system
    this.#placement = placement
    this.#returned = returned
  }

  /** Whether a host that this member cannot reach may be serving the same keys now. */
  get isSplit(): boolean {
    for (const { atMs } of this.#failed.values()) if (this.#system.now() - atMs < FAILED_HOST_MS) return true
    return this.#placement.hasSuspects || this.isMinority
  }

  /** Whether at most half of the hosts are left since a failure. */
  get isMinority(): boolean {
    for (const { hostCount } of this.#failed.values()) if (2 * this.#placement.hosts.length <= hostCount) return true
    return false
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
    this.#polledAtWallMs = wallNow
    if (gapMs <= PAUSE_MS || !this.#placement.hasHadPeers) return // mutant: notice-pause
    if (gapMs > ABSENCE_MS) this.#absenceEpoch = ++this.epoch
    else this.verdictAtMs = now + VERDICT_MS
    this.#returned(false)
  }

  declaredDead(): void {
    this.#absenceEpoch = ++this.epoch
    this.#returned(true)
  }

  /** Call it before the placement is refreshed. */
  memberChanged({ type, member: { name } }: TaggedMemberEvent): void {
    const { hosts } = this.#placement
    const failure = this.#failed.get(name)
    if (type === 'fail' && this.#placement.isInRing(name)) {
      this.#failed.set(name, { atMs: this.#system.now(), hostCount: new Set([...hosts, name]).size })
      if (this.#failed.size > MAX_FAILED_HOSTS) this.#failed.delete(this.#failed.keys().next().value!)
    } else if (failure && (type === 'join' || type === 'leave')) {
      this.#failed.delete(name)
      this.epoch++
      if (2 * hosts.filter((host) => host !== name).length <= failure.hostCount) this.#returned(false)
    }
  }
}
