/**
 * Finds instances without heartbeats by the monotonic clock and membership, so that clock skew never removes a live
 * instance.
 */
import type { UnixMs } from '@hearsay/kv/contract'
import type { Int64 } from '../instances/instance-desc.ts'
import { type MemberMarks, markIn } from '../instances/marks.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import type { RingSystem } from '../system.ts'

interface Heartbeat {
  readonly timestamp: Int64
  /** Monotonic time at which this timestamp was first seen. */
  readonly seenAt: number
}

export class SilenceWatch {
  readonly #system: Pick<RingSystem, 'now'>
  readonly #marks: Pick<MemberMarks, 'isAlive'> | undefined
  // Invariant: an entry's `seenAt` changes only with its timestamp, and never with the wall clock.
  /** The last heartbeat of each instance in the most recently checked ring, by id. */
  #heartbeats: ReadonlyMap<string, Heartbeat> | undefined

  constructor(system: Pick<RingSystem, 'now'>, marks: Pick<MemberMarks, 'isAlive'> | undefined) {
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
    ring.forEach((id, { timestamp, versions }) => {
      const known = before?.get(id)
      // On the first call, only the wall clock can give a heartbeat's age.
      const ageMs = before ? 0 : Math.max(0, wallNow - Number(timestamp) * 1000)
      const heartbeat = known?.timestamp === timestamp ? known : { timestamp, seenAt: now - ageMs }
      heartbeats.set(id, heartbeat)
      if (now - heartbeat.seenAt <= durationMs) return
      const mark = markIn(versions)
      if (mark === undefined || !this.#marks?.isAlive(mark)) silent.add(id)
    })
    this.#heartbeats = heartbeats
    return silent
  }
}
