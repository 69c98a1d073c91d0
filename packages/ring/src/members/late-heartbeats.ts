/**
 * Requests probes of members whose heartbeats are late while other members are suspect. Views attribute a late
 * heartbeat to clock skew unless its member is suspect, and after a mass failure the regular probes would take minutes
 * to reach every member.
 */

import type { Disarm } from '@hearsay/runtime'
import { markIn } from '../instances/marks.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import type { RingSystem } from '../system.ts'
import type { DeadMembers, MemberEvent } from './dead-members.ts'

/**
 * Heartbeat age that triggers a probe. With the check period and the probe, it stays below the 30 s after which views
 * assume clock skew.
 */
const LATE_AFTER_MS = 20_000
const CHECK_PERIOD_MS = 5000

export class LateHeartbeats {
  readonly #members: Pick<DeadMembers, 'nameIfAlive'>
  readonly #probe: (names: readonly string[]) => void
  readonly #system: Pick<RingSystem, 'wallNow' | 'arm'>
  /** The stored rings, by key. */
  readonly #rings = new Map<string, RingDesc>()
  readonly #suspects = new Set<string>()
  // Invariant: at most one timer is set. One is set while there is a suspect and a ring, and a check without both sets
  // none.
  #disarm: Disarm | undefined

  constructor(
    members: Pick<DeadMembers, 'nameIfAlive'>,
    probe: (names: readonly string[]) => void,
    system: Pick<RingSystem, 'wallNow' | 'arm'>,
  ) {
    this.#members = members
    this.#probe = probe
    this.#system = system
  }

  memberChanged({ type, member }: MemberEvent): void {
    if (type === 'suspect') this.#suspects.add(member.name)
    else if (type !== 'update' && type !== 'conflict') this.#suspects.delete(member.name)
    this.#plan()
  }

  storeChanged(key: string, ring: RingDesc | undefined): void {
    if (ring) this.#rings.set(key, ring)
    else this.#rings.delete(key)
    this.#plan()
  }

  close(): void {
    this.#suspects.clear()
    this.#disarm?.()
  }

  #plan(): void {
    if (this.#suspects.size > 0 && this.#rings.size > 0)
      this.#disarm ??= this.#system.arm(CHECK_PERIOD_MS, () => this.#check())
  }

  #check(): void {
    this.#disarm = undefined
    this.#plan()
    const wallNow = this.#system.wallNow()
    const names = new Set<string>()
    for (const ring of this.#rings.values())
      ring.forEach((_, { isTombstone, timestamp, versions }) => {
        if (isTombstone || Math.abs(wallNow - Number(timestamp) * 1000) <= LATE_AFTER_MS) return
        const mark = markIn(versions)
        const name = mark === undefined ? undefined : this.#members.nameIfAlive(mark)
        if (name !== undefined) names.add(name)
      })
    if (names.size > 0) this.#probe([...names])
  }
}
