/** Which member the failure detector probes next, and when. */
import type { Context } from './context.ts'
import { mixed } from './member-index.ts'
import { isLive, isLivePeer, NO_PEER, type PeerIndex, type PeerTable } from './members.ts'

/**
 * Members queued for an early probe, and the number that may be added between two regular probes. Further ones are
 * ignored.
 */
export const MAX_URGENT_PROBES = 16

/** A member to be probed. */
export interface ProbeTarget {
  readonly index: PeerIndex
  /** If it does not answer, its suspicion needs no confirmations and gets the shortest timeout. */
  readonly isDecisive: boolean
}

/** Chooses the target of each probe: urgent members first, then by the schedule or in random order. */
export class ProbeTargets {
  readonly #context: Context
  readonly #order: RandomOrder
  readonly #schedule: ProbeSchedule | undefined
  /** Names of members to be probed early. Most of the time there are none. */
  #urgent: Set<string> | undefined
  /** Members that were added to them since the latest regular probe. */
  #urgentAdded = 0
  #wasUrgent = false

  constructor(context: Context) {
    this.#context = context
    this.#order = new RandomOrder(context.random)
    const { table, tuning, wallOffsetMs, policy, research } = context
    if (policy.probeRota && !research.synchronousPhases)
      this.#schedule = new ProbeSchedule({ table, intervalMs: tuning.probe.intervalMs, wallOffsetMs })
  }

  /** A probe is due or skipped. Returns the time of the next one; `undefined` without a schedule. */
  plan(now: number): number | undefined {
    return this.#schedule?.next(now)
  }

  get hasUrgent(): boolean {
    return this.#urgent !== undefined
  }

  /** Has a member probed early; false if it is not to be. */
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
   * The next target. `isRegular`: it is time for a regular probe; otherwise only urgent members count. Two regular probes in a row
   * never go to urgent members: forged messages can make members urgent, and must not keep others from being probed.
   */
  next(isRegular: boolean): ProbeTarget | undefined {
    const urgent = isRegular && this.#wasUrgent ? undefined : this.#nextUrgent()
    this.#wasUrgent = urgent !== undefined
    if (urgent || !isRegular) return urgent
    this.#urgentAdded = 0
    const index = this.#schedule ? this.#schedule.take() : this.#nextInOrder()
    return index === NO_PEER ? undefined : { index, isDecisive: false }
  }

  /** Without `trueStagger`, dead members and the end of a pass can cost a probe, as in memberlist. */
  #nextInOrder(): PeerIndex {
    const { table, policy } = this.#context
    for (let checked = 0, passes = 0; passes < 2; ) {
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

/** Peer count up to which a probe round has one interval per peer. */
export const MAX_WHOLE_ROUND = 64
/** Intervals of a round with more others. Short rounds limit the effect of tables that differ. */
const ROUND_INTERVALS = 16

/** What a {@link ProbeSchedule} depends on. */
export interface ScheduleOptions {
  readonly table: PeerTable
  /** The probe interval. */
  readonly intervalMs: number
  /** Unix time minus monotonic time, in milliseconds. Called each time, since wall clocks are corrected now and then. */
  readonly wallOffsetMs: () => number
}

/**
 * A schedule on which members agree without messages: each calculates it from the wall clock and the live members. In the first
 * interval of a round each member probes the next one in the circle, in the second interval the one after that, and so on. So
 * every member is probed once in each interval, at its own time and by another member each time. A crash is noticed after half an
 * interval on average and one at most; with random targets it takes one on average, and nearly five in the worst of 100 cases.
 * Members whose tables or clocks differ probe random members in effect.
 *
 * A member that waits for an answer may skip probes. When a round contains all members, the one that was not probed for the
 * longest time comes next, so that none waits for a whole round more.
 */
export class ProbeSchedule {
  readonly #options: ScheduleOptions
  /** Numbers of intervals since 1970: of the latest probe and of the next one. */
  #latest = 0
  #planned: number | undefined
  /** Probes that were due since the latest one that took place. */
  #due = 0
  #target: PeerIndex = NO_PEER
  /** The members after the local one in the circle of this round. */
  #following: readonly PeerIndex[] = []
  #round = -1
  #liveHash = 0
  /** Empty when a round does not contain all members. */
  readonly #waiting = new LongestWaiting()

  constructor(options: ScheduleOptions) {
    this.#options = options
  }

  /** The planned probe is due or skipped: plans the next one and returns its time. Both times are monotonic. */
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
      // Intervals that passed while the process or the clock jumped are skipped. A timer may be early, hence the 2.
      this.#planned = following >= current && following <= current + 2 ? following : current + 1
    }
    return timeOf(this.#planned)
  }

  /** The target of the probe that is due; {@link NO_PEER} when there are no others. */
  take(): PeerIndex {
    if (this.#options.table.liveHash !== this.#liveHash) this.#target = this.#at(this.#latest)
    const waiting = this.#waiting
    const isSkipped = this.#due > 1 || waiting.isLate
    this.#due = 0
    const target = (isSkipped ? waiting.first : undefined) ?? this.#target
    if (waiting.first !== undefined) waiting.probed(target)
    return target
  }

  /** When in an interval a member is probed, from 0 to below 1. */
  #phaseOf(index: PeerIndex): number {
    const { table } = this.#options
    return mixed(table.placeHash(index === NO_PEER ? table.selfIndex : index)) / 2 ** 32
  }

  /** The target in an interval. */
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
  /** The number of the latest probe of each, the earliest first. */
  readonly #probes = new Map<PeerIndex, number>()
  #count = 0

  /** Replaces the members. New ones wait from now on. */
  keep(members: readonly PeerIndex[]): void {
    const kept = new Set(members)
    for (const member of this.#probes.keys()) if (!kept.has(member)) this.#probes.delete(member)
    for (const member of members) if (!this.#probes.has(member)) this.#probes.set(member, this.#count)
  }

  probed(member: PeerIndex): void {
    this.#count++
    // Deleted first, so that it moves to the end.
    this.#probes.delete(member)
    this.#probes.set(member, this.#count)
  }

  /** The member that has waited longest. */
  get first(): PeerIndex | undefined {
    return this.#probes.keys().next().value
  }

  /**
   * Whether a member will wait for more than two rounds unless the next probe goes to the first. This does not happen when all
   * probes take place: the first of one round may be the last of the next.
   */
  get isLate(): boolean {
    let probesLeft = 2 * this.#probes.size - 1
    for (const probe of this.#probes.values()) if (this.#count - probe >= probesLeft--) return true
    return false
  }
}

/** Fewer bits give so few permutations that some members of a small table would come first more often than others. */
const MIN_HALF_BITS = 3

/**
 * A random order of the table's indices that needs no memory for each member: a keyed permutation. Each pass has a new key and
 * contains every index once.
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

  /** The next index below `tableSize`; `undefined` at the end of a pass. */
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
