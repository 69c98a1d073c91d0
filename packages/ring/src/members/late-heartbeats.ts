/**
 * Requests probes of members whose heartbeats are late while other members are suspect. Views attribute a late
 * heartbeat to clock skew unless its member is suspect, and after a mass failure the regular probes would take minutes
 * to reach every member.
 *
 * A paused heartbeat is never late. Those members are sampled instead, in proportion to the suspicions that the local
 * member has raised, so the samples grow after a mass failure and end at once after a single one.
 */

import type { Disarm } from '@hearsay/runtime'
import { pauseOf } from '../instances/heartbeat-pause.ts'
import { markIn, markOfMember } from '../instances/marks.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import type { RingSystem } from '../system.ts'
import type { DeadMembers, MemberEvent } from './dead-members.ts'

/**
 * Heartbeat age that triggers a probe. With the check period and the probe, it stays below the 30 s after which views
 * assume clock skew.
 */
const LATE_AFTER_MS = 20_000
const CHECK_PERIOD_MS = 5000
/** Checks that pass before the first sample, so that a member with a short outage does not accuse the others. */
const CHECKS_BEFORE_SAMPLE = 2
const SAMPLED_PER_SUSPICION = 16

export class LateHeartbeats {
  readonly #self: string
  readonly #members: Pick<DeadMembers, 'nameIfAlive'>
  readonly #probe: (names: readonly string[]) => void
  readonly #system: Pick<RingSystem, 'wallNow' | 'arm'>
  /** The stored rings, by key. */
  readonly #rings = new Map<string, RingDesc>()
  readonly #suspects = new Set<string>()
  /** Checks since the last one that found no suspect. */
  #checkCount = 0
  /** Suspicions that the local member has raised since the last sample. */
  #accusedCount = 0
  /** Where the next sample begins. It differs between members, so that they cover the ring together. */
  #cursor: number
  // Invariant: at most one timer is set. One is set while there is a suspect and a ring, and a check without both sets
  // none.
  #disarm: Disarm | undefined

  constructor(
    self: string,
    members: Pick<DeadMembers, 'nameIfAlive'>,
    probe: (names: readonly string[]) => void,
    system: Pick<RingSystem, 'wallNow' | 'arm'>,
  ) {
    this.#self = self
    this.#members = members
    this.#probe = probe
    this.#system = system
    this.#cursor = markOfMember({ name: self, address: '' })
  }

  memberChanged({ type, member, evidence }: MemberEvent): void {
    if (type === 'suspect') this.#suspects.add(member.name)
    else if (type !== 'update' && type !== 'conflict') this.#suspects.delete(member.name)
    if (type === 'suspect' && evidence?.accuser === this.#self) this.#accusedCount++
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
    const late = new Set<string>()
    const paused = new Set<string>()
    for (const ring of this.#rings.values())
      ring.forEach((_, entry) => {
        const mark = entry.isTombstone ? undefined : markIn(entry.versions)
        const name = mark === undefined ? undefined : this.#members.nameIfAlive(mark)
        if (name === undefined) return
        if (pauseOf(entry) > 0) paused.add(name)
        else if (Math.abs(wallNow - Number(entry.timestamp) * 1000) > LATE_AFTER_MS) late.add(name)
      })
    const names = new Set([...late, ...this.#sampleOf([...paused])])
    if (names.size > 0) this.#probe([...names])
  }

  #sampleOf(names: readonly string[]): string[] {
    if (this.#suspects.size === 0) {
      this.#checkCount = 0
      this.#accusedCount = 0
    }
    if (this.#suspects.size === 0 || ++this.#checkCount <= CHECKS_BEFORE_SAMPLE) return []
    const length = Math.min(this.#accusedCount * SAMPLED_PER_SUSPICION, names.length)
    this.#accusedCount = 0
    return Array.from({ length }, () => names[this.#cursor++ % names.length]!)
  }
}
