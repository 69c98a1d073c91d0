/**
 * A process that has stopped cannot report what it failed to deliver, so the members that saw it stop do. They keep a notice for each member
 * that may have missed something, until that member can be reached.
 */
import type { MessagingSystem } from '../system.ts'
import {
  type Departure,
  type DepartureNotice,
  encodeDeparture,
  MAX_DEPARTURES_PER_NOTICE,
  MAX_REMEMBERED_DEPARTURES,
  remember,
} from './departures.ts'

/** How long a member may have been unreachable before it was declared dead, and may be unknown to some members after its return. */
const ABSENCE_MARGIN_MS = 10_000
/** Delay before a notice is sent again to a live member that did not answer. */
const RETRY_MS = 1000
/** How long a leaving member waits for acknowledgements that are in flight, before it counts their messages as undelivered. */
const LAST_ACKNOWLEDGEMENTS_MS = 300
const POLL_MS = 10
/** Maximum time for an attempt of `leave()` to tell other members who lacks its messages. */
export const HANDOVER_TIMEOUT_MS = 1500
/** Members to which a leaving member hands over. */
const HANDOVER_WITNESSES = 8

export interface WitnessHost {
  readonly system: MessagingSystem
  /** The other members that are alive or suspect. */
  liveMembers(): string[]
  isLive(member: string): boolean
  isConnected(member: string): boolean
  /** Members that lack broadcasts, topic messages or gaps of this one. */
  owed(): string[]
  /** Resolves with whether the member has answered, or never will because of its release. */
  tell(member: string, notice: DepartureNotice, signal: AbortSignal): Promise<boolean>
}

export class Witness {
  readonly #host: WitnessHost
  /** The latest departures, oldest first. */
  readonly #log: Departure[] = []
  /** When each member that is not back yet was declared dead. */
  readonly #deadSinceMs = new Map<string, number>()
  /** When each member came back after that. */
  readonly #backSinceMs = new Map<string, number>()
  readonly #pending = new Map<string, readonly Departure[]>()
  /** Members with a notice in flight, and how to cancel the timer of those that wait for a retry. */
  readonly #sending = new Map<string, (() => void) | undefined>()
  readonly #stop = new AbortController()
  #handover: 'due' | 'sent' | 'done' = 'due'

  constructor(host: WitnessHost) {
    this.#host = host
  }

  died(member: string): void {
    remember(this.#deadSinceMs, member, this.#host.system.now())
  }

  /** `silent`: the processes that were declared dead here, and may or may not have stopped. */
  joined(member: string, silent: readonly Departure[]): void {
    const deadSinceMs = this.#deadSinceMs.get(member)
    if (deadSinceMs === undefined) return void this.#send(member)
    this.#deadSinceMs.delete(member)
    remember(this.#backSinceMs, member, this.#host.system.now())
    const isMeanwhile = ({ atMs }: Departure): boolean => atMs >= deadSinceMs - ABSENCE_MARGIN_MS
    // The member judges a crash by itself: it may have been on the same side of a partition, and seen more.
    const asMissed = (each: Departure): Departure => (each.cause === 'left' ? { ...each, cause: 'missed' } : each)
    const missed = this.#log.filter(isMeanwhile).map(asMissed)
    this.report(member, [...silent.filter(isMeanwhile), ...missed]) // mutant: report-absence
  }

  left(member: string): void {
    this.#pending.delete(member)
  }

  /** Another process has the name of a member. It was never absent. */
  replaced(member: string): void {
    this.#backSinceMs.delete(member)
  }

  /** A process has stopped. `isSender`: it is known to have sent messages. */
  departed(departure: Departure, isSender: boolean): void {
    if (departure.cause !== 'vanished' && this.#log.push(departure) > MAX_DEPARTURES_PER_NOTICE) this.#log.shift()
    if (!isSender) return
    const sinceMs = this.#host.system.now() - ABSENCE_MARGIN_MS
    const isJustBack = (member: string): boolean => (this.#backSinceMs.get(member) ?? -Infinity) >= sinceMs
    for (const member of this.#host.liveMembers())
      if (departure.cause !== 'left' || isJustBack(member)) this.report(member, [departure])
  }

  /** A process that was thought to have stopped is running. */
  retract(member: string, run: string): void {
    const isOther = (departure: Departure): boolean => departure.member !== member || departure.run !== run
    this.#log.splice(0, this.#log.length, ...this.#log.filter(isOther))
  }

  report(member: string, departures: readonly Departure[]): void {
    const pending = [...(this.#pending.get(member) ?? []), ...departures.filter((each) => each.member !== member)]
    if (pending.length === 0) return
    remember(this.#pending, member, pending.slice(-MAX_DEPARTURES_PER_NOTICE))
    void this.#send(member)
  }

  /** Whether a handover has begun, and no witness has confirmed it. */
  get isHandoverUnconfirmed(): boolean {
    return this.#handover === 'sent'
  }

  /** Tells other members who lacks messages of this one, which is about to leave. Sends nothing if everything was acknowledged. */
  async handOver(signal: AbortSignal): Promise<void> {
    const { system, isConnected } = this.#host
    let lacking = this.#host.owed()
    const untilMs = system.now() + LAST_ACKNOWLEDGEMENTS_MS
    while (lacking.some(isConnected) && system.now() < untilMs && !signal.aborted) {
      await new Promise<void>((resolve) => system.arm(POLL_MS, resolve))
      const still = new Set(this.#host.owed())
      lacking = lacking.filter((member) => still.has(member))
    }
    if (!signal.aborted) await this.#tellWitnesses(lacking, signal)
  }

  /** Writes the handover on the open connections without awaiting an answer, if there was no time for {@link handOver}. */
  async handOverInHaste(): Promise<void> {
    if (this.#handover !== 'due') return
    const written = new AbortController()
    void this.#tellWitnesses(this.#host.owed(), written.signal)
    if (this.isHandoverUnconfirmed) await new Promise<void>((resolve) => this.#host.system.afterIo(resolve))
    written.abort()
  }

  /** Stops sending notices, so that `leave()` does not wait for them. {@link handOver} passes them on. */
  stop(): void {
    this.#stop.abort()
    for (const disarm of this.#sending.values()) disarm?.()
  }

  async #tellWitnesses(lacking: readonly string[], signal: AbortSignal): Promise<void> {
    const { liveMembers, isLive, isConnected, tell } = this.#host
    const isLoss = ({ cause }: Departure): boolean => cause === 'missed' || cause === 'closed'
    const untold = Array.from(this.#pending).flatMap(([member, notices]) => (notices.some(isLoss) ? [member] : []))
    const owed = new Set([...lacking, ...untold.filter(isLive)])
    this.#handover = owed.size === 0 ? 'done' : 'sent'
    if (owed.size === 0) return
    // A member that lacks messages is asked last, since it is the least likely to answer.
    const rank = (member: string): number => (owed.has(member) ? 2 : isConnected(member) ? 0 : 1)
    const witnesses = liveMembers()
      .sort((a, b) => rank(a) - rank(b))
      .slice(0, HANDOVER_WITNESSES)
    const notice = { owed: Array.from(owed).slice(0, MAX_REMEMBERED_DEPARTURES) }
    const answers = witnesses.map((member) => tell(member, notice, signal)) // mutant: hand-over-debts
    const confirm = (isTold: boolean): void => {
      if (isTold) this.#handover = 'done'
    }
    for (const answer of answers) void answer.then(confirm)
    const likely = answers.filter((_, index) => !owed.has(witnesses[index]!))
    await Promise.all(likely.length > 0 ? likely : answers)
  }

  async #send(member: string): Promise<void> {
    const { system, isLive, tell } = this.#host
    const { signal } = this.#stop
    const sent = this.#pending.get(member)
    if (sent === undefined || signal.aborted || this.#sending.has(member) || !isLive(member)) return
    this.#sending.set(member, undefined)
    const departures = sent.map((departure) => encodeDeparture(departure, system.now()))
    const isTold = await tell(member, { departures }, signal)
    const next = (): void => {
      this.#sending.delete(member)
      void this.#send(member)
    }
    if (signal.aborted) return
    if (!isTold) return void this.#sending.set(member, system.arm(RETRY_MS, next))
    const unsent = this.#pending.get(member)?.filter((departure) => !sent.includes(departure)) ?? []
    if (unsent.length > 0) this.#pending.set(member, unsent)
    else this.#pending.delete(member)
    next()
  }
}
