/** What the addresses that joins have contacted did with their connections. */
import type { StreamMessage } from '@hearsay/wire'

/** Addresses whose answers are kept. The oldest are forgotten first. */
const MAX_SEED_ANSWERS = 10_000

/**
 * The shortest timeout of an unjoined member for a seed that may be busy. Such a seed also serves the requests that
 * were given up, so members that repeated theirs sooner would keep it overloaded.
 */
export const BUSY_SEED_TIMEOUT_MS = 10_000

/** Matches the errors with which memberlist, and hearsay, answer a request that has another key or none. */
const KEY_ERROR = /decrypt|is (not )?encrypted/i

/** An answer that shows that the two members have credentials of different clusters. */
export interface Mismatch {
  readonly of: 'key' | 'certificate'
  readonly reason: string
}

export interface SeedAnswer {
  /** The `unjoined` of the latest push/pull reply that had one. */
  readonly unjoined?: number | undefined
  /** When that reply arrived. */
  readonly unjoinedAtMs?: number | undefined
  /** Set if a joined member has replied without its application state. */
  readonly isJoined?: boolean | undefined
  /** When a connection last timed out without a reply. */
  readonly silentAtMs?: number | undefined
  /** When the first of those timeouts occurred. */
  readonly silentSinceMs?: number | undefined
  /** Set if the latest answer was one. */
  readonly mismatch?: Mismatch
  /** Set if only the local member has replied. */
  readonly isSelf?: true
}

export class SeedAnswers {
  readonly #byAddress = new Map<string, SeedAnswer>()

  get(address: string): SeedAnswer | undefined {
    return this.#byAddress.get(address)
  }

  /** Whether the address has accepted a connection without a reply in time, or has replied as a joined member. */
  mayBeBusy(address: string): boolean {
    const answer = this.get(address)
    return answer?.silentAtMs !== undefined || answer?.isJoined === true
  }

  replied(address: string, reply: StreamMessage, now: number): void {
    if (reply.type === 'error' && KEY_ERROR.test(reply.error))
      return this.mismatched(address, { of: 'key', reason: `${address} refused: ${reply.error}` })
    if (reply.type !== 'push-pull' || !(reply.unjoined || reply.membersOnly)) return this.forget(address)
    // Behind a load balancer, one backend's reply says nothing about another.
    const { silentAtMs, silentSinceMs, unjoined, unjoinedAtMs } = this.get(address) ?? {}
    const latest = reply.unjoined ? { unjoined: reply.unjoined, unjoinedAtMs: now } : { unjoined, unjoinedAtMs }
    this.#set(address, { silentAtMs, silentSinceMs, ...latest, isJoined: !reply.unjoined })
  }

  mismatched(address: string, mismatch: Mismatch): void {
    this.#set(address, { mismatch })
  }

  ledBack(address: string): void {
    const answer = this.get(address) ?? {}
    if (!answer.unjoined && !answer.isJoined && !answer.mismatch) this.#set(address, { ...answer, isSelf: true })
  }

  timedOut(address: string, now: number): void {
    const { silentSinceMs = now, isJoined } = this.get(address) ?? {}
    this.#set(address, { silentAtMs: now, silentSinceMs, isJoined })
  }

  /** A member whose transfer breaks off still has the store, whereas a proxy hangs up for a program that is gone. */
  hungUp(address: string): void {
    if (this.get(address)?.isJoined) this.#set(address, { isJoined: true })
    else this.forget(address)
  }

  forget(address: string): void {
    this.#byAddress.delete(address)
  }

  #set(address: string, answer: SeedAnswer): void {
    this.#byAddress.delete(address)
    this.#byAddress.set(address, answer)
    if (this.#byAddress.size > MAX_SEED_ANSWERS) this.#byAddress.delete(this.#byAddress.keys().next().value!)
  }
}
