/**
 * Sends this member's entries to every live member, with heartbeats and retries. It is idle until the first entry is
 * tracked.
 */
import { isUnsupported, type MessagingError } from '../errors.ts'
import { Feed } from './feed.ts'
import { HEARTBEAT_MS, type PresenceLink, TICK_MS } from './link.ts'
import type { OwnEntries } from './own-entries.ts'

/** Retry delay for a member that does not support presence. A new connection or a join triggers an earlier retry. */
const UNSUPPORTED_RETRY_MS = 600_000
/**
 * Consecutive failures before a warning is logged. With backoff, they take longer than failure detection needs for a
 * dead member.
 */
const FAILURES_BEFORE_WARNING = 10

interface Sender {
  readonly member: string
  readonly feed: Feed
  isInFlight: boolean
  /** Whether an update must be sent even if nothing has changed, because the receiver may have lost its replica. */
  isInDoubt: boolean
  /** Whether the receiver has requested a snapshot since it was last current. Only a further request is a failure. */
  isResyncing?: boolean
  failures: number
  retryAtMs: number
  heartbeatAtMs: number
}

export class Senders {
  readonly #link: PresenceLink
  readonly #own: OwnEntries
  readonly #run: string
  readonly #senders = new Map<string, Sender>()
  #sequence = 0
  #isScheduled = false
  #disarm: (() => void) | undefined

  constructor(link: PresenceLink, own: OwnEntries, run: string) {
    this.#link = link
    this.#own = own
    this.#run = run
    link.stopped.addEventListener('abort', () => this.#disarm?.())
  }

  /** Schedules pending updates for the end of this event loop turn, so that the turn's changes are batched. */
  schedule(): void {
    if (this.#isScheduled || this.#own.lastId === 0) return
    this.#isScheduled = true
    this.#link.system.afterIo(() => {
      this.#isScheduled = false
      this.#sendAll()
    })
  }

  /** Schedules an update to a member that may be new, have restarted, or have discarded this member's entries. */
  verify(member: string): void {
    const sender = this.#senders.get(member)
    if (sender !== undefined) {
      sender.isInDoubt = true
      sender.retryAtMs = 0
    }
    this.schedule()
  }

  forget(member: string): void {
    this.#senders.delete(member)
  }

  #sendAll(): void {
    const { live, stopped, system } = this.#link
    if (stopped.aborted) return
    let oldest = this.#own.logEnd
    for (const member of live) {
      const sender = this.#senders.get(member) ?? this.#add(member)
      this.#sendIfDue(sender)
      oldest = Math.min(oldest, sender.feed.position ?? oldest)
    }
    this.#own.trimLog(oldest)
    this.#disarm ??= system.arm(TICK_MS, () => {
      this.#disarm = undefined
      this.#sendAll()
    })
  }

  #add(member: string): Sender {
    const feed = new Feed(this.#own, this.#run, () => ++this.#sequence)
    const sender = { member, feed, isInFlight: false, isInDoubt: false, failures: 0, retryAtMs: 0, heartbeatAtMs: 0 }
    this.#senders.set(member, sender)
    return sender
  }

  #sendIfDue(sender: Sender): void {
    const now = this.#link.system.now()
    if (sender.isInFlight || now < sender.retryAtMs) return
    const isHeartbeatDue = this.#own.size > 0 && now >= sender.heartbeatAtMs
    if (!sender.feed.isCurrent || sender.isInDoubt || isHeartbeatDue) void this.#send(sender)
  }

  async #send(sender: Sender): Promise<void> {
    const { member, feed } = sender
    const link = this.#link
    sender.isInFlight = true
    sender.isInDoubt = false
    const outcome = await link.ask(member, feed.next()).then(
      (status) => ({ status, error: undefined }),
      (error: MessagingError) => ({ status: undefined, error }),
    )
    sender.isInFlight = false
    if (this.#senders.get(member) !== sender || link.stopped.aborted) return
    if (outcome.error) this.#failed(sender, outcome.error)
    else this.#answered(sender, outcome.status)
    this.#sendIfDue(sender)
  }

  #answered(sender: Sender, status: unknown): void {
    const { feed } = sender
    const now = this.#link.system.now()
    if (status === 'ok') {
      feed.acknowledge()
      if (feed.isCurrent) {
        sender.failures = 0
        sender.isResyncing = false
      }
      sender.heartbeatAtMs = now + HEARTBEAT_MS
      return
    }
    feed.reset()
    if (status === 'resync' && !sender.isResyncing) sender.isResyncing = true
    // Retries immediately if the receiver has since requested an update, because that request may have arrived before
    // this response.
    else if (status === 'later') sender.retryAtMs = sender.isInDoubt ? 0 : now + HEARTBEAT_MS
    else this.#backOff(sender, 'it does not accept the updates of this member')
  }

  #failed(sender: Sender, error: MessagingError): void {
    // The next answer may come from a new process, which needs a snapshot of its own.
    sender.isResyncing = false
    if (!isUnsupported(error)) return this.#backOff(sender, error.message)
    sender.feed.reset()
    sender.retryAtMs = this.#link.system.now() + UNSUPPORTED_RETRY_MS
  }

  #backOff(sender: Sender, reason: string): void {
    sender.retryAtMs = this.#link.system.now() + Math.min(HEARTBEAT_MS, 250 * 2 ** sender.failures)
    if (++sender.failures >= FAILURES_BEFORE_WARNING) this.#link.warn(sender.member, reason)
  }
}
