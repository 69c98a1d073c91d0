/**
 * Finds instances without heartbeats by the monotonic clock and membership, so that clock skew never removes a live
 * instance.
 */
import type { UnixMs } from '@hearsay/kv/contract'
import type { InstanceDesc } from '../instances/instance-desc.ts'
import { type MemberMarks, markIn } from '../instances/marks.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import type { RingSystem } from '../system.ts'

interface Heartbeat {
  readonly atMs: number
  /** Monotonic time at which this heartbeat was first seen. */
  readonly seenAt: number
}

export class SilenceWatch {
  readonly #system: Pick<RingSystem, 'now'>
  readonly #marks: Pick<MemberMarks, 'isAlive'> | undefined
  readonly #heartbeatOf: (entry: InstanceDesc, wallNow: UnixMs) => number
  // Invariant: an entry's `seenAt` changes only with its heartbeat, and never with the wall clock.
  /** The last heartbeat of each instance in the most recently checked ring, by id. */
  #heartbeats: ReadonlyMap<string, Heartbeat> | undefined

  /** `heartbeatOf` returns the time of an entry's last heartbeat, which may be implied, in Unix milliseconds. */
  constructor(
    system: Pick<RingSystem, 'now'>,
    marks: Pick<MemberMarks, 'isAlive'> | undefined,
    heartbeatOf: (entry: InstanceDesc, wallNow: UnixMs) => number,
  ) {
    this.#heartbeatOf = heartbeatOf
    this.#system = system
    this.#marks = marks
  }

  /**
   * The instances whose entry has not changed for more than `durationMs`, and whose member is not known to be alive.
   * Call it regularly.
   */
  silentFor(durationMs: number, ring: RingDesc, wallNow: UnixMs): ReadonlySet<string> {
    const now = this.#system.now()
    const before = this.#heartbeats
    const heartbeats = new Map<string, Heartbeat>()
    const silent = new Set<string>()
    ring.forEach((id, entry) => {
      const atMs = this.#heartbeatOf(entry, wallNow)
      const known = before?.get(id)
      // On the first call, only the wall clock can give a heartbeat's age.
      const ageMs = before ? 0 : Math.max(0, wallNow - atMs)
      const heartbeat = known?.atMs === atMs ? known : { atMs, seenAt: now - ageMs }
      heartbeats.set(id, heartbeat)
      if (now - heartbeat.seenAt <= durationMs) return
      const mark = markIn(entry.versions)
      if (mark === undefined || !this.#marks?.isAlive(mark)) silent.add(id)
    })
    this.#heartbeats = heartbeats
    return silent
  }
}
