/**
 * Waits until other members have a value. A connected member confirms it through a sync. Any other confirms it by
 * sending its own state, or by gossiping the change, which it does only after merging it. State relayed by a third
 * member confirms nothing, and a member that restarts must confirm again.
 */

import type { Disarm } from '@hearsay/runtime'
import { invariant, runsHearsay, shown, sumOf, whenAborted } from '@hearsay/runtime/internal'
import type { MemberReport } from '../replica/inputs-effects.ts'
import { rulesOf } from '../rules/resolve.ts'
import type { KvHost } from '../types/delegate.ts'
import { KvError, type Propagation } from '../types/errors.ts'
import type { Remedies } from '../types/remedies.ts'
import type { KvSystem, UnixMs } from '../types/system.ts'
import type { Wanted } from './wanted.ts'

/**
 * Interval at which propagation waits are checked. In each round, a store requests at most one full state for all waits
 * together.
 */
export const PROOF_ROUND_MS = 250
/**
 * Number of rounds before full states are requested. Until then, forwarded changes may confirm the value without extra
 * traffic.
 */
const ROUNDS_BEFORE_REQUESTING = 2
/**
 * Maximum backoff, in rounds (8 s), before requesting a member again. The backoff doubles after each reply that does
 * not confirm the value.
 */
const MAX_PAUSE_ROUNDS = 32
/** Maximum number of confirmation requests sent over direct connections per round, for each propagation wait. */
const MAX_ASKED_PEERS = 64
/**
 * Maximum number of rounds (2 s) to wait for one state exchange before starting another. Large states take time to
 * transfer.
 */
const MAX_ANSWER_ROUNDS = 8

/** Number of rounds (1 s) without any confirmation after which the ports of members that are still listed are tried. */
const ROUNDS_BEFORE_DIALLING = 4

/** Decides what becomes of a wait that no member has confirmed. */
export interface WithoutHolder {
  /**
   * Returns whether a member that is meant to have the value may yet confirm it (`possible`), all such members refuse
   * connections, or there is none. Listed members count as possible unless `mayDialListed`.
   */
  confirmation(isOnlyForHearsay: boolean, mayDialListed: boolean): 'possible' | 'refused' | 'needless'
  /** Saves the store, and resolves with whether that has succeeded. Returns `undefined` if the value needs no save. */
  save(value: Wanted): Promise<boolean> | undefined
}

/** Options of `KvStore.whenPropagated`. */
export interface PropagationOptions {
  /**
   * The fraction of the other members that must confirm the value, in (0, 1]. A member that rejects the value
   * does not confirm it. Go members that are not sent the value's type do not count. Default 1.
   */
  readonly fraction?: number | undefined
  /**
   * The minimum number of other members that must confirm the value, in addition to `fraction`. With fewer members, the
   * call waits for more to join, so pass a `signal`. Default: 1 if another member is meant to have this
   * member's writes, otherwise 0.
   */
  readonly minMembers?: number | undefined
  /** Wait only for this delta: the `change` returned by an update. Default: the whole current value. */
  readonly change?: unknown | undefined
  /**
   * Exchange state with members that have not confirmed the value. If false, only regular traffic counts. Default true.
   */
  readonly exchange?: boolean | undefined
  /** Aborts the wait. The promise rejects with NOT_PROPAGATED, whose `reached` reports the progress. */
  readonly signal?: AbortSignal | undefined
}

interface Wait {
  readonly wanted: Wanted
  readonly fraction: number
  readonly minMembers: number | undefined
  /** Whether Go members are not sent the value, and so do not count. */
  readonly isOnlyForHearsay: boolean
  readonly exchange: boolean
  /** Processes that have confirmed the value. */
  readonly proven: Set<string>
  /** For a deletion, the processes that have answered a push/pull. */
  readonly replied: Set<string>
  /** For each process that has not confirmed yet, the merged state of all values received from it. */
  readonly received: Map<string, unknown>
  /**
   * For each process that was sent a confirmation request over a connection, the round in which the request may be
   * repeated.
   */
  readonly retryAtRound: Map<string, number>
  rounds: number
  /** Whether a save will settle the wait. */
  isSaving: boolean
  readonly resolve: (reached: Propagation) => void
  /** Rejects the wait with an error that reports the progress so far, and the reason if there is one. */
  readonly abort: (cause: unknown, reason?: string) => void
}

/** The last request for a member's full state. */
interface StateRequest {
  readonly round: number
  /** Number of rounds before the request may be repeated. */
  pauseRounds: number
}

/**
 * All propagation waits of a store. They share full-state exchanges, because one exchange confirms everything that the
 * other member has. The number of exchanges therefore does not grow with the number of writes.
 */
export class Propagations {
  readonly #system: KvSystem
  readonly #remedies: Remedies
  readonly #isOnlyForHearsay: (codecId: string) => boolean
  readonly #waits = new Set<Wait>()
  /** The same waits by key, because every received change asks for those of its key. No set is empty. */
  readonly #waitsByKey = new Map<string, Set<Wait>>()
  /** The current round. It advances only while there are waits. */
  #round = 0
  /** The last state request to each process. Cleared when no wait is left. */
  readonly #requested = new Map<string, StateRequest>()
  /** The process whose full state was requested last, until it responds. */
  #awaited: string | undefined
  /** The earliest round for the next state request. */
  #nextRequestRound = 0
  #disarm: Disarm | undefined
  host: KvHost | undefined
  /** Set if the store has connections. `sync` resolves with the keys that the member has rejected. */
  peers: { isConnectable(member: string): boolean; sync(member: string, value: Wanted): Promise<string[]> } | undefined

  /** Set by `replicate`. */
  withoutHolder: WithoutHolder | undefined

  constructor(system: KvSystem, remedies: Remedies, isOnlyForHearsay: (codecId: string) => boolean) {
    this.#isOnlyForHearsay = isOnlyForHearsay
    this.#remedies = remedies
    this.#system = system
  }

  /** @internal */
  assertInvariants(): void {
    invariant(this.#waits.size === 0 || this.#disarm !== undefined, 'the next round is scheduled while there is a wait')
    invariant(
      this.#waits.size === sumOf([...this.#waitsByKey.values()], ({ size }) => size),
      'each wait is under its key',
    )
  }

  /**
   * Returns an id for the current process of a member. Call it when a message arrives, because the member may restart
   * before the message is merged.
   */
  processOf(member: string): string {
    return `${this.host?.incarnationOf?.(member) ?? 0} ${member}`
  }

  /** The inverse of {@link processOf}. */
  memberOf(process: string): string {
    return process.slice(process.indexOf(' ') + 1)
  }

  /** Resolves when enough members have confirmed the value. */
  async wait(wanted: Wanted, options: PropagationOptions): Promise<Propagation> {
    const { fraction = 1, minMembers, exchange = true, signal } = options
    if (minMembers !== undefined && (!Number.isInteger(minMembers) || minMembers < 0))
      throw new KvError('OPTION_INVALID', `minMembers: must be an integer of at least 0, not ${shown(minMembers)}`)
    if (!(fraction > 0 && fraction <= 1))
      throw new KvError('OPTION_INVALID', `fraction: must be greater than 0 and at most 1, not ${fraction}`)
    if (this.host?.memberNames === undefined)
      throw new KvError(
        'NO_HOST',
        `the store is not attached to a membership layer that lists the members. ${this.#remedies.attach}`,
      )
    return new Promise((resolve, reject) => {
      const ofKey = this.#waitsByKey.get(wanted.key) ?? new Set<Wait>()
      const end = (): void => {
        if (this.#waits.delete(wait) && ofKey.delete(wait) && ofKey.size === 0) this.#waitsByKey.delete(wanted.key)
        stopListening?.()
      }
      const wait: Wait = {
        wanted,
        fraction,
        minMembers,
        isOnlyForHearsay: this.#isOnlyForHearsay(wanted.type.codecId),
        exchange,
        proven: new Set(),
        replied: new Set(),
        received: new Map(),
        retryAtRound: new Map(),
        rounds: 0,
        isSaving: false,
        resolve: (reached) => {
          end()
          resolve(reached)
        },
        abort: (cause, reason) => {
          end()
          const reached = this.#reached(wait)
          const { proven, unproven } = reached
          const isCutOff = minMembers === undefined && proven.length + unproven.length === 0
          const cutOff = isCutOff ? ': this member has not reached its seeds, or is cut off' : ''
          const minimum = proven.length < (minMembers ?? 0) ? `, and minMembers is ${minMembers}` : cutOff
          const counts = `${proven.length} of ${proven.length + unproven.length} members${reason === undefined ? minimum : `: ${reason}`}`
          reject(
            new KvError(
              'NOT_PROPAGATED',
              `${JSON.stringify(wanted.key)}: propagation was confirmed by only ${counts}`,
              { cause, reached },
            ),
          )
        },
      }
      const stopListening = signal?.aborted ? undefined : signal && whenAborted(signal, () => wait.abort(signal.reason))
      this.#waits.add(wait)
      this.#waitsByKey.set(wanted.key, ofKey.add(wait))
      if (signal?.aborted) wait.abort(signal.reason)
      else if (!this.#settle(wait)) {
        this.#requestConfirmations(wait)
        this.#arm()
      }
    })
  }

  /** Whether a propagation wait is pending for a key. */
  isWaitedFor(key: string): boolean {
    return this.#waitsByKey.has(key)
  }

  /** Rejects the pending waits for a key. */
  abort(key: string, cause: unknown): void {
    for (const wait of [...(this.#waitsByKey.get(key) ?? [])]) wait.abort(cause)
  }

  /** Checks whether a member's state of a key confirms the pending waits for that key. */
  check(report: MemberReport): void {
    for (const wait of [...(this.#waitsByKey.get(report.key) ?? [])]) {
      if (wait.proven.has(report.member)) continue
      if (proves(wait, report, this.#system.wallNow())) this.#prove(wait, report.member)
    }
  }

  /**
   * Records that a member has sent its full state. Returns a callback for the keys in that state, because the absence
   * of a key can confirm its deletion, or `undefined` if no wait is for a deletion. Waits that start while the state is
   * being read are not affected.
   */
  answered(member: string): ((keys: ReadonlySet<string>) => void) | undefined {
    const requested = this.#requested.get(member)
    if (requested && member === this.#awaited) {
      const answerRounds = this.#round - requested.round
      this.#nextRequestRound = Math.min(this.#nextRequestRound, this.#round + answerRounds)
      this.#awaited = undefined
    }
    const waits = [...this.#waits].filter(({ wanted }) => wanted.deleted)
    if (waits.length === 0) return undefined
    return (keys) => {
      for (const wait of waits) {
        if (this.#waits.has(wait) && !keys.has(wait.wanted.key) && this.#isAbsenceProof(member, wait))
          this.#prove(wait, member)
        wait.replied.add(member)
      }
    }
  }

  /** Rejects all waits. */
  close(cause: unknown): void {
    for (const wait of [...this.#waits]) wait.abort(cause)
    this.#disarm?.()
    this.#disarm = undefined
  }

  /**
   * Whether the absence of a key from a process's state confirms its deletion. A member replies before it merges the
   * request, so only after its first reply does its deletion log keep the old content from arriving later.
   */
  #isAbsenceProof(process: string, { wanted, replied }: Wait): boolean {
    const hasLog = this.#runsHearsay(this.memberOf(process)) && rulesOf(wanted.type).logs !== 'nothing'
    return !hasLog || replied.has(process)
  }

  #runsHearsay(member: string): boolean {
    return runsHearsay(this.host?.incarnationOf?.(member) ?? 0)
  }

  #counts(member: string, { isOnlyForHearsay }: Wait): boolean {
    return !isOnlyForHearsay || this.#runsHearsay(member)
  }

  #prove(wait: Wait, member: string): void {
    if (!this.#waits.has(wait)) return
    wait.proven.add(member)
    wait.received.delete(member)
    const requested = this.#requested.get(member)
    if (requested) requested.pauseRounds = 1
    this.#isEnough(wait)
  }

  #reached(wait: Wait): Propagation {
    const { proven } = wait
    const names = (this.host?.memberNames?.() ?? []).filter((name) => this.#counts(name, wait))
    const isProven = (name: string): boolean => proven.has(this.processOf(name))
    return { proven: names.filter(isProven), unproven: names.filter((name) => !isProven(name)) }
  }

  /** Settles a wait, and returns true, if enough members have confirmed, or none has and none will. */
  #settle(wait: Wait): boolean {
    if (this.#isEnough(wait)) return true
    const isListing = (this.host?.memberCount() ?? 1) > 1
    const mayDialListed = wait.rounds >= ROUNDS_BEFORE_DIALLING
    // These tests save a scan of the members for each wait. The last member's departure ends `isListing`.
    const isInProgress = isListing && !wait.isOnlyForHearsay && (!mayDialListed || wait.proven.size > 0)
    if (isInProgress || wait.minMembers !== undefined || wait.isSaving) return false
    const reached = this.#reached(wait)
    if (reached.proven.length > 0) return false
    const confirmation = this.withoutHolder?.confirmation(wait.isOnlyForHearsay, mayDialListed) ?? 'needless'
    if (confirmation === 'possible' || (confirmation === 'needless' && reached.unproven.length > 0)) return false
    const saving = this.withoutHolder?.save(wait.wanted)
    wait.isSaving = saving !== undefined
    void saving?.then((isSaved) =>
      isSaved
        ? wait.resolve(reached)
        : wait.abort(
            undefined,
            'nobody else has the value, and it could not be saved. Check that the dataDir is writable and has free space',
          ),
    )
    if (saving) return false
    if (confirmation === 'needless') wait.resolve(reached)
    else
      wait.abort(
        undefined,
        'every peer refuses connections, so only this member has the value. Retry when a peer is running',
      )
    return true
  }

  /** Resolves a wait, and returns true, if enough of the current members have confirmed. */
  #isEnough(wait: Wait): boolean {
    // `proven` may include departed members, so its size is an upper bound. Checking it first usually avoids a scan of
    // all members.
    const memberCount = (this.host?.memberCount() ?? 1) - 1
    if (!wait.isOnlyForHearsay && isTooFew(wait.proven.size, memberCount, wait)) return false
    const reached = this.#reached(wait)
    const { proven, unproven } = reached
    if (isTooFew(proven.length, proven.length + unproven.length, wait)) return false
    if (proven.length < (wait.minMembers ?? 1)) return false
    wait.resolve(reached)
    return true
  }

  #arm(): void {
    this.#disarm ??= this.#system.arm(PROOF_ROUND_MS, () => this.#nextRound(), true)
  }

  #nextRound(): void {
    this.#disarm = undefined
    this.#round++
    const requesting: Wait[] = []
    for (const wait of [...this.#waits]) {
      wait.rounds++
      if (this.#settle(wait)) continue
      this.#requestConfirmations(wait)
      if (wait.exchange && wait.rounds > ROUNDS_BEFORE_REQUESTING) requesting.push(wait)
    }
    if (this.#round >= this.#nextRequestRound) this.#requestState(requesting)
    if (this.#waits.size > 0) this.#arm()
    else this.#requested.clear()
  }

  /** Starts a sync with the unconfirmed members that have connections. */
  #requestConfirmations(wait: Wait): void {
    const { peers } = this
    if (peers === undefined) return
    const requested = (this.host?.memberNames?.() ?? []).filter((name) => {
      const process = this.processOf(name)
      const isDue = (wait.retryAtRound.get(process) ?? 0) <= this.#round
      return isDue && !wait.proven.has(process) && this.#counts(name, wait) && peers.isConnectable(name)
    })
    for (const name of requested.slice(0, MAX_ASKED_PEERS)) {
      // A member may restart before its reply is handled.
      const process = this.processOf(name)
      const retryAfter = (rounds: number): void => void wait.retryAtRound.set(process, this.#round + rounds)
      retryAfter(Number.POSITIVE_INFINITY)
      peers.sync(name, wait.wanted).then(
        (refused) => (refused.length > 0 ? retryAfter(MAX_PAUSE_ROUNDS) : this.#prove(wait, process)),
        () => retryAfter(1),
      )
    }
  }

  /** Starts a full-state exchange with the unconfirmed member whose state was requested least recently. */
  #requestState(waits: readonly Wait[]): void {
    const others = (this.host?.memberNames?.() ?? []).filter((name) => !this.peers?.isConnectable(name))
    const names = new Map(others.map((name) => [this.processOf(name), name]))
    for (const process of this.#requested.keys()) if (!names.has(process)) this.#requested.delete(process)
    let next: string | undefined
    let nextRequested: StateRequest | undefined
    for (const [process, name] of names) {
      const requested = this.#requested.get(process)
      if (requested && this.#round < requested.round + requested.pauseRounds) continue
      if (next !== undefined && (requested?.round ?? 0) >= (nextRequested?.round ?? 0)) continue
      if (waits.every((wait) => wait.proven.has(process) || !this.#counts(name, wait))) continue
      next = process
      nextRequested = requested
    }
    if (next === undefined) return
    const pauseRounds = nextRequested ? Math.min(2 * nextRequested.pauseRounds, MAX_PAUSE_ROUNDS) : 1
    this.#requested.set(next, { round: this.#round, pauseRounds })
    this.#awaited = next
    this.#nextRequestRound = this.#round + MAX_ANSWER_ROUNDS
    this.host?.exchangeWith?.(names.get(next)!)
  }
}

const isTooFew = (provenCount: number, memberCount: number, { fraction }: Wait): boolean =>
  provenCount < fraction * memberCount // mutant: enough-proof

/** Whether the values received from a member, merged together, include the awaited value or a newer one. */
function proves({ wanted, received }: Wait, report: MemberReport, wallNow: UnixMs): boolean {
  const { member, state, isWhole, deletedAt } = report
  const { type } = wanted
  if (wanted.deletedAt !== undefined && (deletedAt === undefined || deletedAt < wanted.deletedAt)) return false
  try {
    // Entries removed by a later deletion need no confirmation.
    const needed = deletedAt && type.writtenAfter ? type.writtenAfter(wanted.state, deletedAt, wallNow) : wanted.state
    if (type !== report.type) return deletedAt !== undefined && type.names(needed).length === 0
    const before = received.get(member)
    const known = isWhole || before === undefined ? state : type.merge(before, state, wallNow).state
    if (type.merge(known, needed, wallNow).change === undefined) return true
    received.set(member, known)
  } catch {
    // If the type throws, the report does not count as a confirmation.
  }
  return false
}
