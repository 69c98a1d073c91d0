/**
 * Tracks the ring instances that this process runs. Other members treat every entry with the local member's identifier
 * (mark) as alive, so this process rewrites those entries that it does not run. No other member can detect that they
 * are stale.
 */

import type { Disarm } from '@hearsay/runtime'
import { impliedHeartbeatMs, withPause } from '../instances/heartbeat-pause.ts'
import type { InstanceDesc } from '../instances/instance-desc.ts'
import { ENDED_MARK, type MemberMarks, markIn, withMark } from '../instances/marks.ts'
import { nextSecond, ringDesc } from '../instances/merge-and-tombstones.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import { DEFAULT_HEARTBEAT_TIMEOUT_MS, settingsIn } from '../instances/stated-settings.ts'
import type { RingStore } from '../options/ring-options.ts'
import type { RingSystem } from '../system.ts'

/**
 * Delay between a ring change and the check for stale entries. A process that restarts and rejoins within it never
 * loses its keys.
 */
const CHECK_DELAY_MS = 500

export class OwnInstances {
  readonly #store: RingStore
  readonly #system: Pick<RingSystem, 'wallNow' | 'arm'>
  readonly #ownMark: () => number | undefined
  // Invariant: after a check of a ring, only its entries with a count above 0 have this member's mark.
  /**
   * The number of active registrations, by ring and instance id. 0 means that this process ran the instance earlier.
   */
  readonly #claims = new Map<string, number>()
  /** By key, the version of each ring whose entries with `mark` are claimed or awaiting a check. */
  readonly #seen = new Map<string, { readonly ring: RingDesc; readonly mark: number | undefined }>()
  /** Keys of the rings awaiting a check for stale entries. */
  readonly #toCheck = new Set<string>()
  // Invariant: at most one timer is set, and only while `#toCheck` is not empty and `#isClosed` is false.
  #disarm: Disarm | undefined
  #isClosed = false

  /** `ownMark` returns `undefined` while the member has no address, and if `writesMarks` is off. */
  constructor(store: RingStore, system: Pick<RingSystem, 'wallNow' | 'arm'>, ownMark: () => number | undefined) {
    this.#store = store
    this.#system = system
    this.#ownMark = ownMark
  }

  /** See {@link MemberMarks.claim}. */
  claim(key: string, id: string): ReturnType<MemberMarks['claim']> {
    const name = claimName(key, id)
    const count = (change: number): void => void this.#claims.set(name, (this.#claims.get(name) ?? 0) + change)
    count(1)
    const release = (): void => {
      count(-1)
      this.checkSoon(key)
    }
    return { mark: this.#ownMark(), release }
  }

  /** Schedules a check if a ring has gained a stale entry of this member. Call it on every change of the ring. */
  storeChanged(key: string, ring: RingDesc | undefined): void {
    if (ring === undefined) return void this.#seen.delete(key)
    const mark = this.#ownMark()
    const seen = this.#seen.get(key)
    this.#seen.set(key, { ring, mark })
    if (mark === undefined) return this.checkSoon(key)
    ring.forEachUnlike(seen?.mark === mark ? seen.ring : RingDesc.empty, (id, entry) => {
      if (this.#isStale(key, id, entry, mark)) this.checkSoon(key)
    })
  }

  /** Schedules a check of a ring for this member's stale entries. */
  checkSoon(key: string): void {
    this.#toCheck.add(key)
    this.resume()
  }

  /** Schedules the pending checks, including those of rings that changed before the member had an address. */
  resume(): void {
    if (this.#isClosed || this.#toCheck.size === 0) return
    this.#disarm ??= this.#system.arm(CHECK_DELAY_MS, () => this.#check())
  }

  /** Runs the pending checks at once. */
  flush(): void {
    this.#disarm?.()
    this.#check()
  }

  close(): void {
    this.#isClosed = true
    this.#disarm?.()
  }

  #check(): void {
    this.#disarm = undefined
    if (this.#ownMark() === undefined) return
    const keys = [...this.#toCheck]
    this.#toCheck.clear()
    for (const key of keys) this.#correct(key).catch(() => {})
  }

  async #correct(key: string): Promise<void> {
    const ring = this.#store.get(key, ringDesc)
    if (ring === undefined || this.#corrections(key, ring).length === 0) return
    try {
      await this.#store.update(key, ringDesc, (current) => current.with(this.#corrections(key, current)))
    } finally {
      // A failed write is retried on the ring's next change, such as any heartbeat.
      this.#seen.delete(key)
    }
  }

  #isStale(key: string, id: string, entry: InstanceDesc, ownMark: number): boolean {
    return !entry.isTombstone && markIn(entry.versions) === ownMark && !this.#claims.get(claimName(key, id))
  }

  #corrections(key: string, ring: RingDesc): [id: string, entry: InstanceDesc][] {
    const ownMark = this.#ownMark()
    const corrections: [string, InstanceDesc][] = []
    if (ownMark === undefined) return corrections
    ring.forEach((id, entry) => {
      if (!this.#isStale(key, id, entry, ownMark)) return
      // A previous process's instance is flagged as dead. One that this process stopped is unlinked from the member and
      // times out.
      const hasRunHere = this.#claims.has(claimName(key, id))
      const versions = withPause(withMark(entry.versions, hasRunHere ? undefined : ENDED_MARK), 0)
      // A previous process may have stopped at any time in its pause. It must neither become healthy again, nor be
      // forgotten early, so it counts as just timed out.
      const timeoutMs = settingsIn(entry.versions)?.heartbeatTimeoutMs ?? DEFAULT_HEARTBEAT_TIMEOUT_MS
      const stoppedForMs = hasRunHere ? CHECK_DELAY_MS : timeoutMs + 1000
      // Use the smallest timestamp that supersedes the entry and its implied heartbeats, because the current time would
      // look like a fresh heartbeat.
      const wallNow = this.#system.wallNow()
      const lastSecond = Math.floor(impliedHeartbeatMs(entry, wallNow - stoppedForMs, undefined) / 1000)
      const timestamp = Math.min(lastSecond + 1, nextSecond(entry.timestamp, wallNow, this.#store.maxRingSkewMs?.(key)))
      corrections.push([id, entry.with({ versions, timestamp })])
    })
    return corrections
  }
}

const claimName = (key: string, id: string): string => JSON.stringify([key, id])
