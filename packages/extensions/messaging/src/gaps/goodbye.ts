/**
 * The last messages of a leaving member. It sends a goodbye to the members that have received everything. It reports
 * the others to a few peers (witnesses), which notify them of the loss later.
 */
import type { Memberlist } from '@hearsay/membership'
import { pause, withTimeout } from '@hearsay/runtime/internal'
import type { MessagingCore } from '../calls/core.ts'
import type { MessagingSystem } from '../system.ts'
import { MAX_REMEMBERED_DEPARTURES, type Tell } from './departures.ts'
import type { Witness } from './witness.ts'

/** How long a leaving member waits for acknowledgements that are in flight, and for a broken connection to reopen. */
const GRACE_MS = 300
const POLL_MS = 10
/**
 * Delay between the report of undelivered messages and the leave message, which makes a witness close its connection.
 */
const HEAD_START_MS = 5
/** Maximum time for one attempt by `leave()` to report which members have not received its messages. */
export const HANDOVER_TIMEOUT_MS = 1500
/** Maximum number of members that a leaving member notifies of its undelivered messages. */
const HANDOVER_WITNESSES = 8

export interface GoodbyeHost {
  readonly memberlist: Memberlist
  readonly messaging: MessagingCore
  readonly system: MessagingSystem
  readonly witness: Witness
  readonly tell: Tell
  /** Returns the members that have not acknowledged this member's broadcasts, topic messages or gaps. */
  owed(): string[]
}

export class Goodbye {
  readonly #host: GoodbyeHost
  #state: 'due' | 'sent' | 'done' = 'due'
  /** The members that will get a gap from a witness. */
  #noted: ReadonlySet<string> = new Set()

  constructor(host: GoodbyeHost) {
    this.#host = host
  }

  /** Whether the report of undelivered messages has been sent, and no member has acknowledged it yet. */
  get isUnconfirmed(): boolean {
    return this.#state === 'sent'
  }

  /** Whether a witness has acknowledged the report that `member` lacks messages. */
  isNoted(member: string): boolean {
    return this.#noted.has(member)
  }

  /** Called when a connection opens. One that opens during the leave has missed the goodbye. */
  connected(member: string): void {
    const { system, owed, tell } = this.#host
    if (this.#state === 'due' || owed().includes(member)) return
    // Awaits no answer, because the leave may end at any moment.
    const written = new AbortController()
    void tell(member, { isComplete: true }, written.signal)
    system.afterIo(() => system.afterIo(() => written.abort()))
  }

  /** Says goodbye, and notifies the witnesses. Awaits no response if every member has received everything. */
  async say(signal: AbortSignal): Promise<void> {
    const { messaging, system, owed } = this.#host
    let lacking = owed()
    const untilMs = system.now() + GRACE_MS
    while (lacking.some((member) => messaging.isConnected(member)) && system.now() < untilMs && !signal.aborted) {
      await pause(system, POLL_MS, signal)
      const still = new Set(owed())
      lacking = lacking.filter((member) => still.has(member))
    }
    if (signal.aborted) return
    if (this.#state === 'due') await this.#confirmDelivery(signal)
    await this.#notifyWitnesses(lacking, signal)
  }

  /** Sends the goodbyes and reports without awaiting responses, if there was no time for {@link say}. */
  async sayInHaste(): Promise<void> {
    if (this.#state !== 'due') return
    const { system, owed } = this.#host
    const written = new AbortController()
    void this.#confirmDelivery(written.signal)
    void this.#notifyWitnesses(owed(), written.signal)
    await new Promise<void>((resolve) =>
      this.isUnconfirmed ? system.arm(HEAD_START_MS, resolve) : system.afterIo(resolve),
    )
    written.abort()
  }

  /** Notifies members by packet that they lack messages, for the case that only connections fail. */
  sendLossNotices(members: Iterable<string>): void {
    const { memberlist, messaging } = this.#host
    for (const member of members) memberlist.sendNotice(member, messaging.notice('loss'))
  }

  /** Returns the other live members, except those that are known to speak only memberlist's protocol. */
  #peers(): string[] {
    const { memberlist, messaging } = this.#host
    return memberlist.peerNames().filter((member) => !messaging.isMemberlistOnly(member))
  }

  async #confirmDelivery(signal: AbortSignal): Promise<void> {
    const { messaging, system, tell } = this.#host
    const owed = new Set(this.#host.owed())
    const complete = this.#peers().filter((member) => !owed.has(member))
    const connected = complete.filter((member) => messaging.isConnected(member))
    const broken = complete.filter((member) => messaging.process(member)?.closedAtMs !== undefined)
    for (const member of connected) void tell(member, { isComplete: true }, signal)
    if (broken.length > 0)
      await withTimeout(system, GRACE_MS, signal, (limit) =>
        Promise.all(broken.map((member) => tell(member, { isComplete: true }, limit))),
      )
    else if (connected.length > 0) await new Promise<void>((resolve) => system.afterIo(resolve))
  }

  async #notifyWitnesses(lacking: readonly string[], signal: AbortSignal): Promise<void> {
    const { messaging, witness, tell } = this.#host
    // Topic messages are retained for a dead member only briefly, so nothing shows whether it has missed any.
    const owed = new Set([...lacking, ...witness.dead()].slice(0, MAX_REMEMBERED_DEPARTURES))
    const notice = { owed: [...owed], notes: witness.pendingNotes() }
    this.#state = owed.size + notice.notes.length === 0 ? 'done' : 'sent'
    if (!this.isUnconfirmed) return
    this.sendLossNotices(lacking)
    // Members with undelivered messages are chosen last, because they are the least likely to answer.
    const rank = (member: string): number => (owed.has(member) ? 2 : messaging.isConnected(member) ? 0 : 1)
    const witnesses = this.#peers()
      .sort((a, b) => rank(a) - rank(b))
      .slice(0, HANDOVER_WITNESSES)
    const answers = witnesses.map(async (member) => {
      if (!(await tell(member, notice, signal)) || messaging.isMemberlistOnly(member)) return
      this.#state = 'done'
      this.#noted = owed
    })
    const likely = answers.filter((_, index) => !owed.has(witnesses[index]!))
    await Promise.all(likely.length > 0 ? likely : answers)
  }
}
