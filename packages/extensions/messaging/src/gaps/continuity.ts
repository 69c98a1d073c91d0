/**
 * Decides whether to emit a `gap` when another process ends. A running sender reports its own losses in its session.
 *
 * 1. A sender that ends while this member is out of contact with it causes a gap. A goodbye, which confirms that
 *    everything has arrived, causes none. Neither does a crash on a working connection.
 * 2. A member that was out of contact is told who has ended meanwhile, and applies the first rule to them.
 */
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import { pause } from '@hearsay/runtime/internal'
import type { MessagingCore } from '../calls/core.ts'
import { isLiveMember } from '../live-members.ts'
import type { RemoteProcess } from '../sessions/remote-process.ts'
import type { MessagingSystem } from '../system.ts'
import { noticeKindOf, runOf } from '../wire/handshake.ts'
import {
  DEPARTURE_RETENTION_MS,
  type Departure,
  type DepartureNotice,
  decodeDepartures,
  decodeNames,
  decodeNotes,
  REFUTATION_MS,
  remember,
  type Tell,
} from './departures.ts'
import type { Witness } from './witness.ts'

/**
 * A dead member whose connection was not closed may be paused or partitioned. After this time it is presumed stopped,
 * which raises a gap.
 */
export const MAX_SENDER_SILENCE_MS = 120_000
/** After this member rejoins, how long it waits for the members that it had declared dead to rejoin too. */
const REUNION_MS = 10_000
/** Events within this time of each other count as simultaneous. */
const SAME_TIME_MS = 100
/** How long a report of unacknowledged messages counts. A sender repeats it about twice a second. */
const BACKLOG_VALID_MS = 5000

export interface ContinuityHost {
  readonly memberlist: Memberlist
  readonly messaging: MessagingCore
  readonly system: MessagingSystem
  readonly witness: Witness
  readonly tell: Tell
  gap(member: string): void
}

/** What this member knows about its contact with a remote process. */
interface Contact {
  /** The time up to which losses have been reported. Infinite once the process has reported its own end. */
  coveredUntilMs: number
  /** When the process last reported, by packet, that this member has not acknowledged its messages. */
  backlogAtMs: number
  /** Whether the process was suspect, or this one paused, when their connection closed. */
  wasInterrupted: boolean
  hasEnded: boolean
  /** When another member first answered a probe after the process was seen to end: this member was not cut off then. */
  confirmedAtMs: number
}

const inContact = { backlogAtMs: -Infinity, wasInterrupted: false, hasEnded: false, confirmedAtMs: Infinity } as const

export class Continuity {
  readonly #host: ContinuityHost
  readonly #startedAtMs: number
  readonly #contacts = new Map<string, Contact>()
  /** The processes that were declared dead, and may still be running. */
  readonly #dead = new Map<string, RemoteProcess>()
  readonly #closed = new AbortController()

  constructor(host: ContinuityHost) {
    const { memberlist, system } = host
    this.#host = host
    this.#startedAtMs = system.now()
    memberlist.onNotice((from, notice) => {
      const kind = memberlist.member(from) && noticeKindOf(notice)
      if (kind === 'loss') this.#lossReported(from, runOf(notice))
      if (kind === 'backlog') this.#contact(from, runOf(notice)).backlogAtMs = system.now()
    })
    memberlist.on('member', (event) => this.#memberChanged(event))
    memberlist.use({ onPing: () => this.#probeAnswered() })
  }

  /** Called when a connection opens, which shows that the process has not ended. */
  connected(member: string): void {
    const { memberlist, messaging, witness } = this.#host
    const run = messaging.process(member)?.run
    if (run === undefined || !isLiveMember(memberlist, member)) return
    this.#dead.delete(member)
    Object.assign(this.#contact(member, run), inContact)
    witness.retract(member, run)
  }

  /** Called when a member's last connection closes. */
  async disconnected(member: string): Promise<void> {
    const { memberlist, messaging, system } = this.#host
    const process = messaging.process(member)
    if (process?.closedAtMs === undefined) return
    const contact = this.#contact(member, process.run)
    contact.wasInterrupted = memberlist.member(member)?.status === 'suspect'
    // After a pause, input may be read before a late timer reveals the pause.
    await pause(system, SAME_TIME_MS, this.#closed.signal, false)
    contact.wasInterrupted ||= this.#wasPausedAt(process.closedAtMs)
  }

  /** Called when a new connection shows that a member's process has been replaced. */
  replaced(member: string, previous: RemoteProcess): void {
    this.#dead.delete(member)
    if (!this.#contact(member, previous.run).hasEnded) this.#crashed(member, previous)
  }

  /**
   * Called when this member rejoins. Raises a gap for each member that stays dead, since it may have kept sending
   * meanwhile, unless this member saw it end and then reached another one. If those two were on one side of a
   * partition, the witnesses on the other side report the real end.
   */
  returned(): void {
    const nowMs = this.#host.system.now()
    for (const [member, process] of this.#dead)
      void this.#ifStillDead(member, process, REUNION_MS, () => {
        this.#dead.delete(member)
        if (this.#contact(member, process.run).confirmedAtMs < nowMs - REFUTATION_MS) return
        this.senderGone(member, process.run, nowMs - REUNION_MS)
      })
  }

  /** Raises a gap, unless the process said goodbye, or a gap has already followed its end. */
  senderGone(member: string, run: string, endedAtMs: number = this.#host.system.now()): void {
    const { memberlist, system, gap } = this.#host
    const contact = this.#contact(member, run)
    // Members close their connections to one that has left, so it cannot see how they end.
    if (endedAtMs <= contact.coveredUntilMs || this.#closed.signal.aborted || memberlist.self.status === 'left') return
    contact.coveredUntilMs = system.now() + SAME_TIME_MS
    gap(member)
  }

  /** Processes a departure notice from a leaving member, or from a member that saw another one end (a witness). */
  receive(from: string, { departures, owed, notes, isComplete }: DepartureNotice): void {
    const { memberlist, messaging, system, witness } = this.#host
    const nowMs = system.now()
    const note = (member: string, departure: Departure): void =>
      member === memberlist.name ? void this.#told(departure) : witness.note(member, departure)
    for (const departure of decodeDepartures(departures, nowMs)) void this.#told(departure)
    for (const [member, departure] of decodeNotes(notes, nowMs)) note(member, departure)
    const run = messaging.process(from)?.run
    if (run === undefined) return
    if (isComplete === true) this.#contact(from, run).coveredUntilMs = Infinity
    for (const member of decodeNames(owed)) note(member, { member: from, run, cause: 'missed', atMs: nowMs })
  }

  close(): void {
    this.#closed.abort()
  }

  /** Raises one gap when a stopping sender reports lost messages, however many copies of the report arrive. */
  #lossReported(member: string, run: string, atMs?: number): void {
    this.senderGone(member, run, atMs)
    this.#contact(member, run).coveredUntilMs = Infinity
  }

  async #told({ member, run, cause, atMs }: Departure): Promise<void> {
    const { memberlist, messaging, system, tell } = this.#host
    const { signal } = this.#closed
    if (member === memberlist.name || atMs < this.#startedAtMs) return
    if (cause === 'missed') return this.#lossReported(member, run, atMs)
    // The witness may have been the one that was cut off, so the process gets the time to show that it is running.
    await pause(system, REFUTATION_MS, signal, false)
    const answers = isLiveMember(memberlist, member) && (await tell(member, {}, signal))
    if (!answers || messaging.process(member)?.run !== run) this.senderGone(member, run, atMs)
  }

  #probeAnswered(): void {
    const nowMs = this.#host.system.now()
    for (const [member, { run, closedAtMs }] of this.#dead) {
      const contact = this.#contact(member, run)
      if (contact.hasEnded || closedAtMs !== undefined) contact.confirmedAtMs = Math.min(contact.confirmedAtMs, nowMs)
    }
  }

  #memberChanged({ type, member: { name, isSelf } }: MemberEvent): void {
    const { messaging } = this.#host
    const process = messaging.process(name)
    if (isSelf || process === undefined || this.#closed.signal.aborted) return
    if (type === 'fail') this.#died(name, process)
    if (type === 'leave') this.#left(name, process)
    if (type !== 'join') return
    if (messaging.isConnected(name)) this.connected(name)
    // Connects, because the handshake shows whether the member has restarted.
    else if (this.#dead.has(name)) messaging.open(name)
  }

  #died(member: string, process: RemoteProcess): void {
    if (this.#dead.has(member) || this.#contact(member, process.run).hasEnded) return
    remember(this.#dead, member, process)
    // A process whose connection was interrupted may be running, and then delivers its messages when it returns.
    const waitMs = process.closedAtMs === undefined ? MAX_SENDER_SILENCE_MS : REFUTATION_MS
    void this.#ifStillDead(member, process, waitMs, () => this.#crashed(member, process))
    void this.#ifStillDead(member, process, DEPARTURE_RETENTION_MS, () => this.#dead.delete(member))
  }

  /**
   * Handles a leave message. If the connection had already closed, it is treated as a crash, because a process that
   * restarts at a new address sends a leave message for its predecessor.
   */
  #left(member: string, process: RemoteProcess): void {
    this.#dead.delete(member)
    if (this.#contact(member, process.run).hasEnded) return
    if (process.closedAtMs === undefined) this.#ended(member, process)
    else this.#crashed(member, process)
  }

  #crashed(member: string, process: RemoteProcess): void {
    const { run, closedAtMs = this.#host.system.now() } = process
    const endedAtMs = Math.max(closedAtMs, this.#contact(member, run).backlogAtMs)
    if (!this.#wasInContact(member, process)) this.senderGone(member, run, endedAtMs)
    this.#ended(member, process)
  }

  #ended(member: string, { run, closedAtMs, hasSent }: RemoteProcess): void {
    const { system, witness } = this.#host
    this.#contact(member, run).hasEnded = true
    if (hasSent) witness.departed({ member, run, cause: 'absent', atMs: closedAtMs ?? system.now() })
  }

  /** Whether the connection worked until it closed. A crash then loses only the calls in flight. */
  #wasInContact(member: string, { run, closedAtMs }: RemoteProcess): boolean {
    const { wasInterrupted, backlogAtMs } = this.#contact(member, run)
    if (closedAtMs === undefined || wasInterrupted || this.#wasPausedAt(closedAtMs)) return false
    return backlogAtMs < closedAtMs - BACKLOG_VALID_MS
  }

  /** Whether an event that was read at this time may have happened during a pause of this process. */
  #wasPausedAt(atMs: number): boolean {
    return Math.abs(atMs - this.#host.memberlist.resumedAtMs) <= SAME_TIME_MS
  }

  /** Calls `then` after a wait, which lasts longer while the process shows by its packets that it is running. */
  async #ifStillDead(member: string, process: RemoteProcess, waitMs: number, then: () => void): Promise<void> {
    const { system } = this.#host
    await pause(system, waitMs, this.#closed.signal, false)
    if (this.#dead.get(member) !== process || this.#closed.signal.aborted) return
    if (system.now() - this.#contact(member, process.run).backlogAtMs >= REFUTATION_MS) then()
    else void this.#ifStillDead(member, process, REFUTATION_MS, then)
  }

  #contact(member: string, run: string): Contact {
    const key = `${run} ${member}`
    return this.#contacts.get(key) ?? remember(this.#contacts, key, { ...inContact, coveredUntilMs: -Infinity })
  }
}
