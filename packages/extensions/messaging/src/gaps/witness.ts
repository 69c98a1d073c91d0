/**
 * A process that has ended cannot report what it failed to deliver, so the members that saw it end (witnesses) do. A
 * witness keeps notes for each member that was out of contact, until that member is reachable or the notes expire.
 */
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import { pause } from '@hearsay/runtime/internal'
import { isLiveMember } from '../live-members.ts'
import type { MessagingSystem } from '../system.ts'
import {
  DEPARTURE_RETENTION_MS,
  type Departure,
  type EncodedNote,
  encodeDeparture,
  MAX_DEPARTURES_PER_NOTICE,
  MAX_REMEMBERED_DEPARTURES,
  remember,
  type Tell,
} from './departures.ts'

/** After a member has rejoined, a sender may need this long to list it. */
const RELISTING_MS = 10_000
/** Delay before notes are sent again to a live member that did not answer. */
const RETRY_MS = 1000

export interface WitnessHost {
  readonly memberlist: Memberlist
  readonly system: MessagingSystem
  readonly tell: Tell
}

export class Witness {
  readonly #host: WitnessHost
  /** For each member that is or was suspect or dead, the time until which a sender may not list it. */
  readonly #absentUntilMs = new Map<string, number>()
  readonly #notes = new Map<string, readonly Departure[]>()
  readonly #sending = new Set<string>()
  readonly #stop = new AbortController()

  constructor(host: WitnessHost) {
    this.#host = host
    host.memberlist.on('member', (event) => this.#memberChanged(event))
  }

  /** Called when a member's process has been replaced. The new process has not been absent. */
  replaced(member: string): void {
    this.#absentUntilMs.delete(member)
  }

  /** Returns the members that have been declared dead recently, and have not returned. */
  dead(): string[] {
    const { memberlist, system } = this.#host
    return Array.from(this.#absentUntilMs).flatMap(([member, untilMs]) =>
      untilMs > system.now() && !isLiveMember(memberlist, member) ? [member] : [],
    )
  }

  /** Notes the end of a sender for every member that is absent. */
  departed(departure: Departure): void {
    for (const [member, untilMs] of this.#absentUntilMs) if (departure.atMs <= untilMs) this.note(member, departure)
  }

  note(member: string, departure: Departure): void {
    if (departure.member === member) return
    const others = this.#notesFor(member).filter(({ run, cause }) => run !== departure.run || cause !== departure.cause)
    remember(this.#notes, member, [...others, departure].slice(-MAX_DEPARTURES_PER_NOTICE))
    void this.#send(member)
  }

  /** Withdraws the notes about a process that turned out to be running. Its own report of a loss remains. */
  retract(member: string, run: string): void {
    for (const absent of this.#notes.keys())
      this.#remove(absent, (each) => each.member === member && each.run === run && each.cause !== 'missed')
  }

  /** Returns the undelivered notes. They keep their age, so that they expire however often they are handed over. */
  pendingNotes(): EncodedNote[] {
    const nowMs = this.#host.system.now()
    return Array.from(this.#notes.keys())
      .flatMap((member) => this.#notesFor(member).map((each) => [member, encodeDeparture(each, nowMs)] as const))
      .slice(-MAX_REMEMBERED_DEPARTURES)
  }

  /** Stops sending notes, so that `leave()` does not wait for them. */
  stop(): void {
    this.#stop.abort()
  }

  #memberChanged({ type, member: { name, isSelf } }: MemberEvent): void {
    if (isSelf) return
    const nowMs = this.#host.system.now()
    const absences = this.#absentUntilMs
    if (type === 'suspect' || type === 'fail') remember(absences, name, nowMs + DEPARTURE_RETENTION_MS)
    else if (type === 'leave') for (const table of [absences, this.#notes]) table.delete(name)
    else if (type === 'join' || type === 'alive') {
      if (absences.has(name)) absences.set(name, Math.min(absences.get(name)!, nowMs + RELISTING_MS))
      void this.#send(name)
    }
  }

  #notesFor(member: string): readonly Departure[] {
    const expiredMs = this.#host.system.now() - DEPARTURE_RETENTION_MS
    return this.#remove(member, ({ atMs }) => atMs < expiredMs)
  }

  /** Removes some of a member's notes, and returns the rest. */
  #remove(member: string, isObsolete: (departure: Departure) => boolean): readonly Departure[] {
    const rest = this.#notes.get(member)?.filter((each) => !isObsolete(each)) ?? []
    if (rest.length > 0) this.#notes.set(member, rest)
    else this.#notes.delete(member)
    return rest
  }

  async #send(member: string): Promise<void> {
    const { memberlist, system, tell } = this.#host
    const { signal } = this.#stop
    if (this.#sending.has(member)) return
    this.#sending.add(member)
    while (isLiveMember(memberlist, member) && !signal.aborted) {
      const sent = this.#notesFor(member)
      if (sent.length === 0) break
      const departures = sent.map((departure) => encodeDeparture(departure, system.now()))
      if (await tell(member, { departures }, signal)) this.#remove(member, (each) => sent.includes(each))
      else await pause(system, RETRY_MS, signal, false)
    }
    this.#sending.delete(member)
  }
}
