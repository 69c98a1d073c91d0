/** The seeds of earlier joins, with the addresses that their names last resolved to. */

import type { Counters } from '../io/metrics.ts'
import { JITTER, retryPauseMs, SOON_FOR_MS } from '../joining/retry-pause.ts'
import { NEVER } from '../table/deadlines.ts'
import { MAX_REMEMBERED_SEEDS, MAX_SEED_ADDRESSES } from '../types/tuning.ts'
import type { ResolvedSeed } from './resolve-seed.ts'

/** What {@link RememberedSeeds} depends on. */
interface LookupHost {
  readonly counters: Counters
  /** `tuning.rejoin.intervalMs`. */
  readonly intervalMs: number
  random(): number
  resolve(seed: string): Promise<ResolvedSeed>
  /** Whether an address stands for a live member, which may be the local one. */
  isLive(address: string): boolean
  /** Called when the addresses may have changed. */
  changed(): void
}

interface Row {
  readonly sinceMs: number
  addresses: readonly string[]
  /** Keeps an unresponsive resolver from being queried again. */
  isLookingUp?: boolean
}

export class RememberedSeeds {
  readonly #host: LookupHost
  // Invariant: there are at most `MAX_REMEMBERED_SEEDS`, oldest first.
  readonly #rows = new Map<string, Row>()
  #lookUpAllAt = NEVER
  #lookUpMissingAt = Number.NEGATIVE_INFINITY

  constructor(host: LookupHost) {
    this.#host = host
  }

  get seeds(): readonly string[] {
    return [...this.#rows.keys()]
  }

  get addresses(): readonly string[] {
    return [...new Set([...this.#rows.values()].flatMap(({ addresses }) => addresses))].slice(0, MAX_SEED_ADDRESSES)
  }

  addressesOf(seed: string): readonly string[] {
    return this.#rows.get(seed)?.addresses ?? []
  }

  add(seeds: readonly string[], now: number): void {
    const isNew = seeds.some((seed) => !this.#rows.has(seed))
    for (const seed of seeds) {
      const row = this.#rows.get(seed) ?? { sinceMs: now, addresses: [] }
      this.#rows.delete(seed)
      this.#rows.set(seed, row)
    }
    for (const oldest of this.seeds.slice(0, -MAX_REMEMBERED_SEEDS)) this.#rows.delete(oldest)
    if (!isNew) return
    // The name of a service that is starting gains addresses quickly, even if none of the known ones is missing.
    if (this.#lookUpMissingAt <= now) this.#lookUpMissingAt = this.#lookupTime(0, now)
    this.#lookUpAllAt = Math.min(this.#lookUpAllAt, this.#lookUpMissingAt)
    this.#host.changed()
  }

  resolved(seed: string, addresses: readonly string[]): void {
    const row = this.#rows.get(seed)
    // A failed lookup keeps the previous addresses, since the name server itself may be down.
    if (!row || addresses.length === 0) return
    row.addresses = addresses
    this.#host.changed()
  }

  /**
   * Starts the lookups that are due, because DNS records change, and returns when the next ones are. For a while after
   * `lastLossMs`, seeds that lack a live member are looked up as often as they are retried.
   */
  lookUpDue(lastLossMs: number, now: number): number {
    const unresolved = [...this.#rows.values()].filter(({ addresses }) => addresses.length === 0)
    const isSearching = now - Math.max(lastLossMs, ...unresolved.map(({ sinceMs }) => sinceMs)) < SOON_FOR_MS
    // A lookup of all seeds waits for that of the missing ones, so that none is resolved twice.
    const nextAt = (): number => (isSearching ? this.#lookUpMissingAt : this.#lookUpAllAt)
    if (now < nextAt()) return nextAt()
    const includesAll = now >= this.#lookUpAllAt
    if (includesAll) this.#lookUpAllAt = this.#lookupTime(SOON_FOR_MS, now)
    this.#lookUpMissingAt = this.#lookupTime(0, now)
    for (const [seed, row] of this.#rows)
      if (includesAll || row.addresses.length === 0 || !row.addresses.every(this.#host.isLive)) this.#lookUp(seed, row)
    return nextAt()
  }

  #lookUp(seed: string, row: Row): void {
    const { counters, resolve } = this.#host
    if (row.isLookingUp) return
    row.isLookingUp = true
    counters.seedLookups++
    void resolve(seed).then(({ addresses }) => {
      row.isLookingUp = false
      if (addresses.length === 0) counters.seedLookupFailures++
      // Each notification checks the addresses of all seeds, so those that have not changed share that of the last.
      const isSame = String(addresses) === String(row.addresses)
      if (!isSame || !this.#rows.values().some(({ isLookingUp }) => isLookingUp)) this.resolved(seed, addresses)
    })
  }

  #lookupTime(missingForMs: number, now: number): number {
    return now + retryPauseMs(this.#host.intervalMs, missingForMs, 1) * (1 - JITTER * this.#host.random())
  }
}
