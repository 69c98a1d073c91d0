/**
 * The seeds that keep a member from counting as joined until a joined member has supplied the store: those that are
 * silent, and those that say that they are waiting themselves. They are asked again until that changes or
 * expires.
 */
import type { SeedAnswers } from '../io/seed-answers.ts'
import { NEVER } from '../table/deadlines.ts'
import { JOIN_CONCURRENCY } from '../types/tuning.ts'

/** Why a member has not joined. A push/pull's `unjoined` is a cause, plus {@link HOP} each time it was passed on. */
export const Cause = {
  /** A seed has accepted a connection, and has not replied. */
  silent: 1,
  /** A join is in flight. */
  starting: 2,
  /** No seed has supplied the store, and none is about to. */
  stranded: 3,
} as const

const HOP = 4
/** Members that list only each other pass a cause round in a circle, which ends after this many hops. */
const MAX_HOPS = 4
/**
 * The `unjoined` of a stranded member that holds up nobody. It is not 0, which would also end the wait of a member
 * whose own seed is silent.
 */
export const STANDS_IN = Cause.stranded + HOP * MAX_HOPS

/** How long a seed's silence, or a reply that is not renewed, holds up a member. */
const EXPIRY_MS = 300_000

/** How long a connection may lack a reply before it counts as silent. */
const OVERDUE_MS = 1000
/** How long a load balancer counts as silent after a timeout, although other backends reply. */
const SILENT_BACKEND_MS = 30_000
/** The pause between two requests is this share of the wait so far. */
const PAUSE_SHARE = 0.25
const MIN_PAUSE_MS = 20
const MIN_STRANDED_PAUSE_MS = 1000

/** What {@link AwaitedSeeds} depends on. */
export interface AwaitingMember {
  readonly answers: SeedAnswers
  /** Returns since when the oldest connection of a join to an address has lacked a reply, or `NEVER`. */
  unansweredSinceMs(address: string): number
  isLivePeer(address: string): boolean
  /** Joins through an address. Never rejects. */
  ask(address: string): Promise<void>
}

export interface AwaitedSeed {
  readonly address: string
  /** What this member tells others while it waits for the address. */
  readonly unjoined: number
}

export const causeOf = ({ unjoined }: AwaitedSeed): number => unjoined % HOP

/** Whether the seed has said that it lacks the store, and is not about to get it. */
export const isStranded = (seed: AwaitedSeed): boolean => seed.unjoined > HOP && causeOf(seed) === Cause.stranded

export class AwaitedSeeds {
  readonly #member: AwaitingMember
  readonly #asking = new Set<string>()
  #sinceMs = NEVER
  #askAt = NEVER

  constructor(member: AwaitingMember) {
    this.#member = member
  }

  /**
   * Returns which of the addresses are awaited, the nearest cause first. A member that is a seed itself may found a
   * cluster with others that have not joined, so it waits only for silence.
   */
  among(addresses: readonly string[], isSeed: boolean, timeoutMs: number, now: number): AwaitedSeed[] {
    const { answers, isLivePeer, unansweredSinceMs } = this.#member
    const unjoinedFor = (address: string): number => {
      const answer = answers.get(address) ?? {}
      const { isJoined, isSelf, silentAtMs, silentSinceMs = now, unjoinedAtMs = now } = answer
      const unjoined = now < unjoinedAtMs + EXPIRY_MS ? (answer.unjoined ?? 0) : 0
      const hasReplied = unjoined > 0 || isJoined === true || isSelf === true
      const isMember = hasReplied && isLivePeer(address)
      const isOverdue = now - unansweredSinceMs(address) >= Math.min(OVERDUE_MS, timeoutMs / 2)
      const hasTimedOut = silentAtMs !== undefined && (!hasReplied || now < silentAtMs + SILENT_BACKEND_MS)
      if (!isMember && (isOverdue || hasTimedOut) && now < silentSinceMs + EXPIRY_MS) return Cause.silent
      const isPassedOn = unjoined > 0 && unjoined < HOP * MAX_HOPS && (!isSeed || unjoined % HOP === Cause.silent)
      if (isPassedOn) return unjoined + HOP
      return isJoined && isMember ? Cause.stranded : 0
    }
    return addresses
      .map((address) => ({ address, unjoined: unjoinedFor(address) }))
      .filter(({ unjoined }) => unjoined > 0)
      .sort((a, b) => a.unjoined - b.unjoined)
  }

  /**
   * Asks the silent addresses and the first few others again if that is due, and returns when it is next. The rest are
   * forgotten, because their answers would never be renewed.
   */
  askDue(awaited: readonly AwaitedSeed[], maxPauseMs: number, now: number): number {
    if (awaited.length === 0) {
      this.#askAt = NEVER
      return NEVER
    }
    if (this.#askAt !== NEVER && now < this.#askAt) return this.#askAt
    if (this.#askAt === NEVER) this.#sinceMs = now
    else
      for (const [index, { address, unjoined }] of awaited.entries())
        if (index < JOIN_CONCURRENCY || unjoined === Cause.silent) this.#ask(address)
        else this.#member.answers.forget(address)
    const minPauseMs = causeOf(awaited[0]!) === Cause.stranded ? MIN_STRANDED_PAUSE_MS : MIN_PAUSE_MS
    this.#askAt = now + Math.max(minPauseMs, Math.min(maxPauseMs, PAUSE_SHARE * (now - this.#sinceMs)))
    return this.#askAt
  }

  #ask(address: string): void {
    if (this.#asking.has(address)) return
    this.#asking.add(address)
    void this.#member.ask(address).then(() => this.#asking.delete(address))
  }
}
