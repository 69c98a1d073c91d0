/** Remembers the seeds of earlier joins, and which of their addresses have never been reached. */

import { MAX_REMEMBERED_SEEDS, MAX_SEED_ADDRESSES } from '../contract/tuning.ts'
import type { Counters } from '../io/metrics.ts'
import type { MemberlistSettings } from '../io/options.ts'
import { SOON_FOR_MS, SOON_MS } from '../joining/retries.ts'
import type { ResolvedSeed } from './seeds.ts'

/**
 * Fraction by which lookups are randomly advanced, so that members that lost contact at the same time do not query DNS
 * together.
 */
const JITTER = 0.2

/** A remembered seed. */
interface RememberedSeed {
  addresses: readonly string[]
  /** The time since which the seed has had no addresses, or an address without a live member. */
  missingSinceMs: number | undefined
  nextLookupAt: number
  /** Whether a lookup is in flight, so that an unresponsive resolver is not queried again. */
  isInFlight: boolean
}

/** The member operations that {@link SeedMemory} depends on. */
interface SeedMemoryHost {
  /** Whether a live member has this address. */
  isLive(address: string): boolean
  lookUp(seed: string): Promise<ResolvedSeed>
  /** Receives the current addresses of all seeds. */
  onAddresses(addresses: readonly string[]): void
}

/**
 * Remembers the seeds of earlier joins in order to rejoin the cluster. DNS records change, so each seed is resolved
 * periodically, more often while members are missing, and the addresses are passed to the state machine.
 */
export class SeedMemory {
  readonly #settings: Pick<MemberlistSettings, 'system' | 'tuning'>
  readonly #counters: Counters
  readonly #host: SeedMemoryHost
  readonly #seeds = new Map<string, RememberedSeed>()
  #disarm: (() => void) | undefined
  #stopped = false

  constructor(settings: Pick<MemberlistSettings, 'system' | 'tuning'>, counters: Counters, host: SeedMemoryHost) {
    this.#settings = settings
    this.#counters = counters
    this.#host = host
  }

  /** Remembers the seeds of a join. The latest {@link MAX_REMEMBERED_SEEDS} are kept. */
  remember(seeds: readonly string[]): void {
    const { system, tuning } = this.#settings
    if (tuning.rejoin.intervalMs === 0 || this.#stopped) return
    for (const seed of seeds) {
      const nextLookupAt = system.now() + this.#pauseMs(0)
      const known = this.#seeds.get(seed)
      this.#seeds.delete(seed)
      const fresh = { addresses: [], missingSinceMs: undefined, nextLookupAt, isInFlight: false }
      this.#seeds.set(seed, known ?? fresh)
    }
    for (const oldest of this.#seeds.keys()) {
      if (this.#seeds.size <= MAX_REMEMBERED_SEEDS) break
      this.#seeds.delete(oldest)
    }
    if (this.#seeds.size > 0 && !this.#disarm) this.#arm()
  }

  /** Records the resolved addresses of a seed. An empty result keeps the previous addresses. */
  resolved(seed: string, addresses: readonly string[]): void {
    const known = this.#seeds.get(seed)
    if (!known || addresses.length === 0) return
    known.addresses = addresses
    const all = [...new Set([...this.#seeds.values()].flatMap((each) => each.addresses))]
    this.#host.onAddresses(all.slice(0, MAX_SEED_ADDRESSES))
  }

  /** Resolves each seed again. A failed lookup yields the last known addresses. */
  lookUpAll(): Promise<readonly string[]>[] {
    return Array.from(this.#seeds, async ([text, known]) => {
      const { addresses } = await this.#host.lookUp(text)
      return addresses.length > 0 ? addresses : known.addresses
    })
  }

  /** The last known addresses of a seed. */
  addressesOf(seed: string): readonly string[] {
    return this.#seeds.get(seed)?.addresses ?? []
  }

  stop(): void {
    this.#stopped = true
    this.#disarm?.()
    this.#seeds.clear()
  }

  #arm(): void {
    const { system, tuning } = this.#settings
    this.#disarm = system.arm(Math.min(SOON_MS, tuning.rejoin.intervalMs) / 2, () => {
      this.#arm()
      for (const [text, seed] of this.#seeds) this.#check(text, seed)
    })
  }

  #check(text: string, seed: RememberedSeed): void {
    const now = this.#settings.system.now()
    const isMissing = seed.addresses.length === 0 || !seed.addresses.every(this.#host.isLive)
    if (!isMissing) seed.missingSinceMs = undefined
    else if (seed.missingSinceMs === undefined) {
      seed.missingSinceMs = now
      seed.nextLookupAt = Math.min(seed.nextLookupAt, now + this.#pauseMs(0))
    }
    if (now < seed.nextLookupAt) return
    seed.nextLookupAt = now + this.#pauseMs(isMissing ? now - seed.missingSinceMs! : SOON_FOR_MS)
    if (!seed.isInFlight) this.#lookUp(text, seed)
  }

  #pauseMs(missingForMs: number): number {
    const { system, tuning } = this.#settings
    const { intervalMs } = tuning.rejoin
    return (missingForMs < SOON_FOR_MS ? Math.min(SOON_MS, intervalMs) : intervalMs) * (1 - JITTER * system.random())
  }

  #lookUp(text: string, seed: RememberedSeed): void {
    seed.isInFlight = true
    this.#counters.seedLookups++
    void this.#host.lookUp(text).then(({ addresses }) => {
      seed.isInFlight = false
      if (addresses.length === 0) this.#counters.seedLookupFailures++
      // A failed lookup keeps the previous addresses, since the name server itself may be down.
      this.resolved(text, addresses)
    })
  }
}
