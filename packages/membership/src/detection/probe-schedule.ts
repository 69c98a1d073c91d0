/** Which member the failure detector probes next, and when. */

import type { Context } from '../status/context.ts'
import { mixed } from '../types/integer-hash.ts'
import { isLive, isLivePeer, NO_PEER, type PeerIndex, type PeerTable } from '../types/members.ts'
import { MAX_WHOLE_ROUND } from '../types/tuning.ts'

/**
 * Members queued for an early probe, and the number that may be added between two regular probes. Further ones are
 * ignored.
 */
export const MAX_URGENT_PROBES = 16

/** A member to be probed. */
export interface ProbeTarget {
  readonly index: PeerIndex
  /** Whether a failed probe starts a suspicion with the minimum timeout, without waiting for confirmations. */
  readonly isDecisive: boolean
}

/** Chooses the target of each probe: urgent members first, then by the schedule or in random order. */
export class ProbeTargets {
  readonly #context: Context
  readonly #order: RandomOrder
  readonly #schedule: ProbeSchedule | undefined
  // Invariant: `#urgent` is unset or has 1 to `MAX_URGENT_PROBES` names.
  /** Names of the members to probe early, or `undefined` in the usual case that there are none. */
  #urgent: Set<string> | undefined
  /** Number of members added to `#urgent` since the latest regular probe. */
  #urgentAdded = 0
  #wasUrgent = false

  constructor(context: Context) {
    this.#context = context
    this.#order = new RandomOrder(context.random)
    const { table, tuning, wallOffsetMs, policy, research } = context
    if (policy.probeRota && !research.synchronousPhases)
      this.#schedule = new ProbeSchedule({ table, intervalMs: tuning.probe.intervalMs, wallOffsetMs })
  }

  /**
   * Advances the schedule when a probe is due or skipped. Returns the time of the next probe, or `undefined` if there
   * is no schedule.
   */
  plan(now: number): number | undefined {
    return this.#schedule?.next(now)
  }

  get hasUrgent(): boolean {
    return this.#urgent !== undefined
  }

  /** Queues a member for an early probe. Returns false if it is not a live peer or the limit is reached. */
  addUrgent(index: PeerIndex): boolean {
    const { table } = this.#context
    if (!isLivePeer(table, index)) return false
    const urgent = this.#urgent ?? new Set()
    if (urgent.size >= MAX_URGENT_PROBES || this.#urgentAdded >= MAX_URGENT_PROBES) return false
    this.#urgentAdded++
    this.#urgent = urgent.add(table.name(index))
    return true
  }

  /**
   * Returns the next target. Unless `isRegular` is true, only urgent members are considered. Two consecutive regular
   * probes never both go to urgent members, so that forged messages, which can make members urgent, cannot starve the
   * others.
   */
  next(isRegular: boolean): ProbeTarget | undefined {
    const urgent = isRegular && this.#wasUrgent ? undefined : this.#nextUrgent()
    this.#wasUrgent = urgent !== undefined
    if (urgent || !isRegular) return urgent
    this.#urgentAdded = 0
    const index = this.#schedule ? this.#schedule.take() : this.#nextInOrder()
    return index === NO_PEER ? undefined : { index, isDecisive: false }
  }

  /**
   * Returns the next target in random order. Without `trueStagger`, dead members and the end of a pass can skip a
   * probe, as in memberlist.
   */
  #nextInOrder(): PeerIndex {
    const { table, policy } = this.#context
    for (let checked = 0, passes = 0; passes < 2;) {
      if (!policy.trueStagger && checked >= table.size) return NO_PEER
      const index = this.#order.next(table.capacity)
      if (index === undefined) {
        passes++
        checked++
      } else if (table.has(index)) {
        if (isLivePeer(table, index)) return index
        checked++
      }
    }
    return NO_PEER
  }

  #nextUrgent(): ProbeTarget | undefined {
    const urgent = this.#urgent
    if (!urgent) return undefined
    const { table } = this.#context
    for (const name of urgent) {
      urgent.delete(name)
      if (urgent.size === 0) this.#urgent = undefined
      const index = table.find(name)
      if (index >= 0 && isLivePeer(table, index)) return { index, isDecisive: true }
    }
    return undefined
  }
}

/**
 * Intervals per round above {@link MAX_WHOLE_ROUND} peers. Short rounds limit the effect of member tables that differ.
 */
const ROUND_INTERVALS = 16

/** What a {@link ProbeSchedule} depends on. */
export interface ScheduleOptions {
  readonly table: PeerTable
  /** The probe interval. */
  readonly intervalMs: number
  /** Unix time minus monotonic time, in milliseconds. Called each time, since the wall clock can be adjusted. */
  readonly wallOffsetMs: () => number
}

/**
 * A probe schedule that members agree on without communicating: each derives it from the wall clock and the live
 * members. In the first interval of a round, each member probes its successor in the circle, in the second interval the
 * next one, and so on. Every member is thus probed once per interval, at a fixed phase and by a different member each
 * time. A crash is detected after half an interval on average and one at most. With random targets it takes one on
 * average, and nearly five at the 99th percentile. Members whose tables or clocks differ effectively probe at random.
 *
 * A member may skip probes while it waits for an ack. If a round covers all members, the least recently probed one then
 * goes next, so that none has to wait for another full round.
 */
export class ProbeSchedule {
  readonly #options: ScheduleOptions
  /** Interval numbers, counted from the Unix epoch, of the latest probe and of the next one. */
  #latest = 0
  #planned: number | undefined
  /** Number of probes that have come due since the last one that was sent. */
  #due = 0
  #target: PeerIndex = NO_PEER
  /** The members that follow the local one in this round's circular probe order. */
  #following: readonly PeerIndex[] = []
  #round = -1
  #liveHash = 0
  /** Members ordered by the time since their last probe. Empty if a round does not cover all members. */
  readonly #waiting = new LongestWaiting()

  constructor(options: ScheduleOptions) {
    this.#options = options
  }

  /** Called when the scheduled probe is due or skipped. Schedules the next one and returns its monotonic time. */
  next(now: number): number {
    const { intervalMs, wallOffsetMs } = this.#options
    const offsetMs = wallOffsetMs()
    const current = Math.floor((now + offsetMs) / intervalMs)
    const timeOf = (interval: number): number => (interval + this.#phaseOf(this.#at(interval))) * intervalMs - offsetMs
    if (this.#planned === undefined) this.#planned = timeOf(current) > now ? current : current + 1
    else {
      this.#due++
      this.#latest = this.#planned
      this.#target = this.#at(this.#latest)
      const following = this.#planned + 1
      // Skip the intervals missed during a process pause or a clock jump. The margin of 2 allows for a timer that fires
      // early.
      this.#planned = following >= current && following <= current + 2 ? following : current + 1
    }
    return timeOf(this.#planned)
  }

  /** Returns the target of the probe that is due, or {@link NO_PEER} if there are no other members. */
  take(): PeerIndex {
    if (this.#options.table.liveHash !== this.#liveHash) this.#target = this.#at(this.#latest)
    const waiting = this.#waiting
    const isSkipped = this.#due > 1 || waiting.isLate
    this.#due = 0
    const target = (isSkipped ? waiting.first : undefined) ?? this.#target
    if (waiting.first !== undefined) waiting.probed(target)
    return target
  }

  /** Returns the phase at which a member is probed, as a fraction of the interval in [0, 1). */
  #phaseOf(index: PeerIndex): number {
    const { table } = this.#options
    return mixed(table.placeHash(index === NO_PEER ? table.selfIndex : index)) / 2 ** 32
  }

  /** Returns the probe target for an interval number. */
  #at(interval: number): PeerIndex {
    const { table } = this.#options
    const others = table.liveCount - Number(isLive(table, table.selfIndex))
    if (others < 1) {
      this.#round = -1
      this.#waiting.keep([])
      return NO_PEER
    }
    const length = others <= MAX_WHOLE_ROUND ? others : ROUND_INTERVALS
    const round = Math.floor(interval / length)
    if (round !== this.#round || table.liveHash !== this.#liveHash) {
      this.#round = round
      this.#liveHash = table.liveHash
      this.#following = table.circle(round).after(table, length)
      this.#waiting.keep(length === others ? this.#following : [])
    }
    return this.#following[interval - round * length]!
  }
}

/** Members of a small cluster in the order in which they were last probed. */
class LongestWaiting {
  /** The number of each member's latest probe, least recently probed first. */
  readonly #probes = new Map<PeerIndex, number>()
  #count = 0

  /** Replaces the set of members. New members count as just probed. */
  keep(members: readonly PeerIndex[]): void {
    const kept = new Set(members)
    for (const member of this.#probes.keys()) if (!kept.has(member)) this.#probes.delete(member)
    for (const member of members) this.#probes.getOrInsert(member, this.#count)
  }

  probed(member: PeerIndex): void {
    this.#count++
    // Delete before setting, so that the member moves to the end of the map's order.
    this.#probes.delete(member)
    this.#probes.set(member, this.#count)
  }

  /** The least recently probed member. */
  get first(): PeerIndex | undefined {
    return this.#probes.keys().next().value
  }

  /**
   * Whether some member would go unprobed for more than two rounds unless {@link first} is probed next. This cannot
   * happen unless probes are skipped: at worst, a member is first in one round and last in the next.
   */
  get isLate(): boolean {
    let probesLeft = 2 * this.#probes.size - 1
    for (const probe of this.#probes.values()) if (this.#count - probe >= probesLeft--) return true
    return false
  }
}

/** Minimum Feistel half-width. Fewer bits give too few permutations, which would bias the order in small tables. */
const MIN_HALF_BITS = 3

/**
 * A random order of the table's indices that needs no memory for each member: a keyed permutation. Each pass has a new
 * key and contains every index once.
 */
export class RandomOrder {
  readonly #random: () => number
  #size = 0
  #cursor = 0
  #key = 0
  #halfBits = 1

  constructor(random: () => number) {
    this.#random = random
  }

  /** Returns the next index below `tableSize`, or `undefined` once every index has been returned in this pass. */
  next(tableSize: number): number | undefined {
    if (this.#cursor >= this.#size) {
      if (this.#size > 0) {
        this.#size = 0
        return undefined
      }
      this.#begin(tableSize)
      if (tableSize === 0) return undefined
    }
    // The Feistel network permutes the next power of four. Values outside the table are skipped.
    while (this.#cursor < this.#size) {
      const index = this.#permute(this.#cursor++)
      if (index < tableSize) return index
    }
    this.#size = 0
    return undefined
  }

  #begin(tableSize: number): void {
    this.#halfBits = Math.max(MIN_HALF_BITS, Math.ceil(Math.log2(Math.max(2, tableSize)) / 2))
    this.#size = 4 ** this.#halfBits
    this.#cursor = 0
    this.#key = Math.floor(this.#random() * 2 ** 32)
  }

  #permute(value: number): number {
    const mask = (1 << this.#halfBits) - 1
    let left = value >>> this.#halfBits
    let right = value & mask
    for (let round = 0; round < 4; round++) {
      const bits = Math.imul((right + 1) ^ this.#key, 0x9e3779b1 + 2 * round)
      const next = left ^ ((bits >>> 15) & mask)
      left = right
      right = next
    }
    return left * (mask + 1) + right
  }
}
