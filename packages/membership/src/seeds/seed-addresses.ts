/**
 * Tracks which seed addresses lack a live member, and when each is due for a retry. It has no timer and does no I/O.
 */
import { runsHearsay } from '@hearsay/runtime/internal'
import { JITTER, retryPauseMs, SHARED_BY, SOON_FOR_MS, SOON_MS } from '../joining/retry-pause.ts'
import { NEVER } from '../table/deadlines.ts'
import type { SeedHistory, SeedOutcome } from '../types/inputs-effects.ts'
import { isLivePeer, NO_PEER, type PeerTable } from '../types/members.ts'

/** How long a seed may keep answering after it has announced its leave. */
const LEAVING_MS = 10_000

/** What {@link SeedAddresses} depends on. */
export interface RetryingMember {
  readonly table: PeerTable
  /** `tuning.rejoin.intervalMs`. 0 disables retries. */
  readonly intervalMs: number
  random(): number
  isJoining(address: string): boolean
  /** Submits a join with the purpose `retry`. */
  retry(address: string, history: SeedHistory, onOutcome: (outcome: SeedOutcome) => void): void
}

/** The time since the status of an address last changed. */
interface Phase {
  readonly status: 'alive' | 'suspect' | 'missing'
  readonly sinceMs: number
  nextAt: number
  /** The delay with which `nextAt` was scheduled. */
  pauseMs: number
  isInFlight?: boolean
  /** Whether the address responded to the last attempt although no member advertises it, as with a load balancer. */
  hasAnswered?: boolean
  /** The outcome of the latest attempt if that failed, until a join handles the address. */
  failure?: SeedOutcome | undefined
}

interface SeedAddress {
  readonly address: string
  phase: Phase
  /** The name of the last member that had this address. */
  name?: string
  /** Whether that member was a hearsay process. */
  isOfHearsay?: boolean
  /** Whether a retry has ever joined a cluster through this address. */
  hasJoined?: boolean
  /** Whether a retry has ever led back to the local member. */
  hasReachedSelf?: boolean
}

const idle = (status: Phase['status'], sinceMs: number): Phase => ({ status, sinceMs, nextAt: NEVER, pauseMs: 0 })

/**
 * A seed that left, failed or moved may return under any name and with no known peers, so only members that list it as
 * a seed can bring it back. A suspect seed is tried too, because another process may have replaced it.
 */
export class SeedAddresses {
  /** The shortest pause between two retries of an address. */
  minPauseMs: number = 0
  readonly #member: RetryingMember
  #seeds: ReadonlyMap<string, SeedAddress> = new Map()

  constructor(member: RetryingMember) {
    this.#member = member
  }

  /** When the latest of the missing addresses went missing. */
  get lastLossMs(): number {
    const missing = [...this.#seeds.values()].filter(({ phase }) => phase.status === 'missing')
    return Math.max(...missing.map(({ phase }) => phase.sinceMs))
  }

  get isEnabled(): boolean {
    const { table, intervalMs } = this.#member
    return intervalMs > 0 && table.status(table.selfIndex) === 'alive'
  }

  /** Replaces the addresses, none of which may be the local member's. */
  set(addresses: readonly string[], now: number): void {
    const seedAt = (address: string): SeedAddress => this.#seeds.get(address) ?? { address, phase: idle('alive', now) }
    this.#seeds = new Map(addresses.map((address) => [address, seedAt(address)]))
  }

  /** Tries the addresses that are due, and returns when the next one is. Call it after each change of the members. */
  retryDue(now: number): number {
    if (!this.isEnabled) return NEVER
    const seeds = this.#observe(now)
    const count = Math.max(this.#member.table.liveCount, seeds.filter(({ phase }) => phase.status === 'missing').length)
    for (const seed of seeds) {
      const { phase } = seed
      if (phase.status !== 'missing') {
        if (phase.nextAt > now) continue
        phase.nextAt = now + SOON_MS
        this.findSuccessor(seed.address, now)
      } else if (phase.nextAt === NEVER) this.#schedule(seed, count, 0.5, now)
      else if (phase.nextAt <= now) {
        this.#schedule(seed, count, JITTER, now)
        this.#retry(seed, now)
      }
    }
    return Math.min(...seeds.map(({ phase }) => phase.nextAt))
  }

  /** Looks for the process that has replaced a hearsay seed which is still listed as live. */
  findSuccessor(address: string, now: number): void {
    const { table, random } = this.#member
    const seed = this.#seeds.get(address)
    if (!seed || !this.isEnabled || this.#update(seed, now).status === 'missing' || !seed.isOfHearsay) return
    // All members notice at about the same time, and a few joins are enough.
    if (table.liveCount <= SHARED_BY || random() * table.liveCount <= SHARED_BY) this.#retry(seed, now)
  }

  /** Returns the failure of a retry since the previous call, if there was one. */
  takeFailure(address: string): SeedOutcome | undefined {
    const phase = this.#seeds.get(address)?.phase
    if (phase?.status !== 'missing') return undefined
    const { failure } = phase
    phase.failure = undefined
    return failure
  }

  /** Postpones the retry of an address that a join dials. */
  postpone(address: string, now: number): void {
    const phase = this.#seeds.get(address)?.phase
    if (phase?.status === 'missing') phase.nextAt = Math.max(phase.nextAt, now + phase.pauseMs)
  }

  /** Returns the hearsay seeds that were just lost. There are none while another is alive, since they can join that. */
  justLost(now: number): ReadonlyMap<string, SeedHistory> {
    const seeds = this.#observe(now)
    if (seeds.some(({ phase }) => phase.status === 'alive')) return new Map()
    const lost = seeds.filter(({ isOfHearsay, phase }) => isOfHearsay && now - phase.sinceMs < SOON_FOR_MS)
    return new Map(lost.map((seed) => [seed.address, historyOf(seed)]))
  }

  /** Returns whether a retry has joined a cluster through this address. */
  hasJoined(address: string): boolean {
    return this.#seeds.get(address)?.hasJoined ?? false
  }

  #observe(now: number): readonly SeedAddress[] {
    const seeds = [...this.#seeds.values()]
    for (const seed of seeds) this.#update(seed, now)
    return seeds
  }

  /** Reads the address's member from the table, and begins a new phase if its status has changed. */
  #update(seed: SeedAddress, now: number): Phase {
    const { table } = this.#member
    const peer = table.findEndpoint(seed.address)
    if (peer !== NO_PEER) {
      seed.name = table.name(peer)
      seed.isOfHearsay = runsHearsay(table.incarnation(peer))
    }
    const isLive = peer !== NO_PEER && isLivePeer(table, peer)
    const status = !isLive ? 'missing' : table.status(peer) === 'suspect' ? 'suspect' : 'alive'
    if (status === seed.phase.status) return seed.phase
    seed.phase = idle(status, now)
    if (status === 'suspect' && seed.isOfHearsay) seed.phase.nextAt = now
    return seed.phase
  }

  /** Schedules the next attempt up to `jitter` of the pause early, but not before the minimum pause. */
  #schedule({ name, phase }: SeedAddress, count: number, jitter: number, now: number): void {
    const { intervalMs } = this.#member
    const random = this.#member.random()
    const missingForMs = now - phase.sinceMs
    const pauseMs = phase.hasAnswered ? intervalMs : retryPauseMs(intervalMs, missingForMs, count)
    // A seed that was a member a moment ago is probably restarting, so its pauses grow to the minimum gradually.
    const minPauseMs = name === undefined ? this.minPauseMs : Math.min(this.minPauseMs, 2 * missingForMs)
    phase.pauseMs = Math.max(pauseMs * (1 - jitter * random), minPauseMs * (1 + JITTER * random))
    phase.nextAt = now + phase.pauseMs
  }

  #retry(seed: SeedAddress, now: number): void {
    const { phase } = seed
    // A second join would only copy the same state again.
    if (phase.isInFlight || this.#member.isJoining(seed.address)) return
    phase.isInFlight = true
    // A seed still answers for a moment after it has announced its leave, and its successor must be found promptly.
    const mayBeLeaving = seed.name !== undefined && now - phase.sinceMs < LEAVING_MS
    const { nextAt } = phase
    this.#member.retry(seed.address, historyOf(seed), (outcome) => {
      const isDeclined = !outcome.ok && outcome.isDeclined === true
      phase.isInFlight = false
      phase.hasAnswered = (outcome.ok && !mayBeLeaving) || isDeclined
      seed.hasJoined ||= outcome.ok
      seed.hasReachedSelf ||= !outcome.ok && outcome.reachedSelf === true
      // A failure is out of date if another attempt has become due meanwhile. Behind a load balancer it is chance.
      const isConclusive = !outcome.ok && !isDeclined && phase.nextAt === nextAt && !seed.hasReachedSelf
      phase.failure = isConclusive ? outcome : undefined
    })
  }
}

const historyOf = ({ name, hasReachedSelf, phase }: SeedAddress): SeedHistory => ({
  name,
  hasReachedSelf,
  missingSinceMs: phase.status === 'missing' ? phase.sinceMs : undefined,
})
