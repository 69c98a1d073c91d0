/**
 * Tracks the instances that this process runs. Other members treat every instance with the local member's mark as alive, so this
 * process corrects the marks of those that it does not run. No other member can identify them.
 */
import type { InstanceDesc } from '../instances/instance-desc.ts'
import { nextSecond, ringDesc } from '../instances/merge-and-tombstones.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import type { RingStore } from '../ring-options.ts'
import type { Disarm, RingSystem } from '../system.ts'
import { ENDED_MARK, type MemberMarks, markIn, withMark } from './marks.ts'

/** Delay between a change of a ring and its check. A process that restarts and joins within it keeps its keys throughout. */
const CHECK_DELAY_MS = 500

export class OwnInstances {
  readonly #store: RingStore
  readonly #system: Pick<RingSystem, 'wallNow' | 'arm'>
  readonly #ownMark: () => number | undefined
  /** The number of open claims, by ring and instance id. 0 means that this process ran the instance earlier. */
  readonly #claims = new Map<string, number>()
  /** Keys of the rings awaiting a check. */
  readonly #toCheck = new Set<string>()
  #disarm: Disarm | undefined
  #isClosed = false

  /** `ownMark` returns `undefined` while the member has no address, and if it writes no marks. */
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

  /** Schedules a check of a ring. Call it on every change of the ring. */
  checkSoon(key: string): void {
    this.#toCheck.add(key)
    this.resume()
  }

  /** Checks the rings that changed before the member had an address. */
  resume(): void {
    if (this.#isClosed || this.#toCheck.size === 0) return
    this.#disarm ??= this.#system.arm(CHECK_DELAY_MS, () => this.#check())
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
    // A rejected correction is retried on the ring's next change, such as any heartbeat.
    for (const key of keys) this.#correct(key).catch(() => {})
  }

  async #correct(key: string): Promise<void> {
    const ring = this.#store.get(key, ringDesc)
    if (ring === undefined || this.#corrections(key, ring).length === 0) return
    await this.#store.update(key, ringDesc, (current) => current.with(this.#corrections(key, current)))
  }

  #corrections(key: string, ring: RingDesc): [id: string, entry: InstanceDesc][] {
    const ownMark = this.#ownMark()
    const corrections: [string, InstanceDesc][] = []
    if (ownMark === undefined) return corrections
    ring.forEach((id, entry) => {
      if (entry.isTombstone || markIn(entry.versions) !== ownMark) return
      const claimCount = this.#claims.get(claimName(key, id))
      if (claimCount) return
      // An instance of a previous process is marked dead. One that this process stopped loses its mark and times out normally.
      const versions = withMark(entry.versions, claimCount === undefined ? ENDED_MARK : undefined)
      // Uses the smallest timestamp that wins, because the current time would look like a heartbeat.
      const timestamp = Math.min(Number(entry.timestamp) + 1, nextSecond(entry.timestamp, this.#system.wallNow()))
      corrections.push([id, entry.with({ versions, timestamp })])
    })
    return corrections
  }
}

const claimName = (key: string, id: string): string => JSON.stringify([key, id])
