/** Joins the addresses of seeds, and reports the result for each. */

import type { Timers } from '@hearsay/runtime/internal'
import { pause, unlessAborted } from '@hearsay/runtime/internal'
import type { Resolver } from '../dns/system.ts'
import { aborted, MemberlistError } from '../errors.ts'
import type { SeedOutcome } from '../types/inputs-effects.ts'
import { JOIN_CONCURRENCY, MAX_JOIN_BATCH } from '../types/tuning.ts'
import { resolveSeed, seedProblem } from './resolve-seed.ts'

/*
 * A join contacts each address once. Many addresses are contacted in batches, and the names are looked up again before
 * each batch.
 */

/** The result of a join for one seed. */
export type JoinedSeed =
  /** `confirmed`: at least one of the addresses was seen to list this member as alive. */
  | { readonly seed: string; readonly ok: true; readonly addresses: readonly string[]; readonly confirmed: boolean }
  | {
      readonly seed: string
      readonly ok: false
      readonly reason: string
      /** Set if the seed resolves only to this member. */
      readonly isSelf?: true
      /** Set if the seed has an address, such as that of a load balancer, whose connections led back to this member. */
      readonly reachedSelf?: true
      /** @internal Set if the seed is not merely yet to start: it is invalid or excluded, or its reply is unusable. */
      readonly isRejected?: true
      /** Set if the seed has answered, and its state is still being transferred. */
      readonly isTransferring?: true
      /** The address of another live member with this member's name, if that caused the failure. */
      readonly nameHolder?: string
    }

/** The result of a join. */
export interface JoinResult {
  readonly seeds: readonly JoinedSeed[]
  /** Number of seeds with at least one address that completed a push/pull. */
  readonly joinedCount: number
  /**
   * Number of addresses that completed a push/pull. A seed may resolve to several addresses, and several seeds to the
   * same one.
   */
  readonly reachedCount: number
  /** Set if this member's own address is among the resolved ones. It is not counted in `reachedCount`. */
  readonly includesSelf?: true
}

/** The member operations that a join depends on. */
export interface JoiningHost {
  readonly resolver: Resolver
  /** The default port for seeds that do not specify one. */
  readonly defaultPort: number
  /** Called with the addresses of a seed after each lookup. */
  resolved(seed: string, addresses: readonly string[]): void
  /** Performs a push/pull with one `ip:port`. Rejects with `ABORTED`, `CLOSED` or `NOT_STARTED`. */
  contact(address: string): Promise<SeedOutcome>
  /** Whether a large state is in flight to or from an address. */
  isTransferringState?(address: string): boolean
  /** If set, addresses that accept no connection, such as those of deleted hosts, do not hold up the join. */
  readonly silent?: SilentAddresses | undefined
  /** Set at startup, where a join with more than {@link JOIN_CONCURRENCY} addresses skips those of known members. */
  readonly known?: KnownMembers | undefined
}

export interface KnownMembers {
  /** Whether an address is that of an alive member, and needs no push/pull after these outcomes. */
  maySkip(address: string, outcomes: readonly SeedOutcome[]): boolean
  /** Sends the local member's alive message to an address. */
  introduce(address: string): void
  /** Pings the member at an address with a packet. Rejects unless it answers. */
  ping(address: string): Promise<unknown>
  /** When the member at an address started. Go members do not reveal that. */
  startedAtMs(address: string): number | undefined
}

export interface SilentAddresses {
  readonly timers: Timers
  /** Whether the contact with an address has shown no progress that the join has to wait for. */
  isSilent(address: string): boolean
  /** Whether these outcomes are enough to end the join. */
  areEnough(outcomes: readonly SeedOutcome[]): boolean
}

/** Time after which a dial in flight stops counting towards {@link JOIN_CONCURRENCY}. */
const DIAL_HEAD_START_MS = 250
/** How long a join that has reached enough members waits for further dials. It outlasts one retransmitted SYN. */
const DIAL_GRACE_MS = 1500

const UNKNOWN_START = Number.POSITIVE_INFINITY

/** A seed, every address that it has resolved to during the join, and the reason if the latest lookup found none. */
interface FoundSeed {
  readonly seed: string
  readonly addresses: Set<string>
  reason: string | undefined
}

/**
 * Resolves with the outcome of each seed. Rejects with `ABORTED` if `signal` aborts before any response, or with an
 * error from `contact`.
 */
export async function joinSeeds(
  seeds: readonly string[],
  host: JoiningHost,
  signal: AbortSignal | undefined,
): Promise<JoinResult> {
  const found = new Map(
    seeds.map((seed): [string, FoundSeed] => [seed, { seed, addresses: new Set(), reason: undefined }]),
  )
  const contacts = new Contacts(host, signal)
  // A seed that is slow to look up does not delay the others.
  const trySeed = async (it: FoundSeed): Promise<void> => {
    const resolving = resolveSeed(it.seed, host.defaultPort, host.resolver)
    const lookup = await (signal ? unlessAborted(resolving, signal) : resolving).catch((error: unknown) => {
      if (signal?.aborted) return undefined
      throw error
    })
    if (lookup) {
      host.resolved(it.seed, lookup.addresses)
      it.reason = lookup.reason
      for (const address of lookup.addresses) it.addresses.add(address)
    }
    await Promise.all([...it.addresses].map((address) => contacts.make(address)))
  }
  do await Promise.all([...found.values()].map(trySeed))
  while (contacts.nextBatch() && !signal?.aborted)
  if (contacts.skipped.size > 0) await contacts.reachSkipped()
  failAllIfNameInUse(contacts)
  const results = seeds.map((seed) => resultOf(found.get(seed)!, contacts))
  const joinedCount = results.filter((result) => result.ok).length
  const isAnswered = contacts.outcomes.size > 0 || [...found.values()].some(({ reason }) => reason !== undefined)
  if (!isAnswered && signal?.aborted) throw aborted()
  const reachedCount = [...contacts.outcomes.values()].filter(({ ok }) => ok).length
  const includesSelf = [...contacts.outcomes.values()].some((outcome) => !outcome.ok && outcome.isSelf)
  return { seeds: results, joinedCount, reachedCount, ...(includesSelf && { includesSelf }) }
}

/**
 * Marks every address as failed if one of them reports a name conflict, since the others just have not detected it yet.
 */
function failAllIfNameInUse({ outcomes, skipped }: Contacts): void {
  const inUse = [...outcomes.values()].find((outcome) => !outcome.ok && outcome.nameHolder !== undefined)
  if (!inUse) return
  for (const [address, { ok }] of outcomes) if (ok) outcomes.set(address, { ...inUse, address })
  for (const address of skipped) outcomes.set(address, { ...inUse, address })
  skipped.clear()
}

/** The failure reason for a seed that did not respond before the timeout. */
export const noAnswer = (seed: string): string =>
  `${seed} did not answer in time; start that member, or open its port for TCP`

const stillTransferring = (address: string): string =>
  `${address} answered, but the state is still being transferred; raise joinTimeoutMs to wait for it`

function resultOf({ seed, addresses, reason }: FoundSeed, { outcomes, skipped }: Contacts): JoinedSeed {
  const answers = [...addresses].flatMap((address) => outcomes.get(address) ?? [])
  const joined = answers.filter((answer) => answer.ok)
  // A skipped address belongs to the cluster that was joined, but is not listed as reached.
  if (joined.length > 0 || [...addresses].some((address) => skipped.has(address))) {
    const confirmed = joined.some((answer) => answer.confirmed)
    return { seed, ok: true, addresses: joined.map(({ address }) => address), confirmed }
  }
  if (answers.length === 0) {
    const isInvalid = seedProblem(seed) !== undefined
    return {
      seed,
      ok: false,
      reason: (reason ?? noAnswer(seed)) + portHint(seed),
      ...(isInvalid && { isRejected: true }),
    }
  }
  const inUse = answers.find((answer) => !answer.ok && answer.nameHolder !== undefined)
  if (inUse && !inUse.ok) return { seed, ok: false, reason: inUse.reason, nameHolder: inUse.nameHolder! }
  // A name may resolve to this member and to others. Only the others count as failures.
  const failures = answers.flatMap((answer) => (answer.ok || answer.isSelf ? [] : answer.reason))
  if (failures.length === 0) return { seed, ok: false, reason: `${seed} is this member itself`, isSelf: true }
  const reasons = failures.join('; ')
  // Each reason begins with the address, so the seed is not repeated if it is that address.
  const [first] = addresses
  const reachedSelf = answers.some((answer) => !answer.ok && answer.reachedSelf)
  const isTransferring = answers.some((answer) => !answer.ok && answer.isTransferring)
  const isRejected = answers.some((answer) => !answer.ok && answer.isRejected)
  const explanation = (first === seed ? reasons : `${seed}: ${reasons}`) + portHint(seed)
  return {
    seed,
    ok: false,
    reason: explanation,
    ...(reachedSelf && { reachedSelf }),
    ...(isTransferring && { isTransferring }),
    ...(isRejected && { isRejected }),
  }
}

/**
 * Returns a hint for a seed such as `::1:7946`, which parses as an IPv6 address but was most likely meant to include a
 * port.
 */
function portHint(seed: string): string {
  const [, host, port] = /^([\da-f:]*:[\da-f:]*):(\d{4,5})$/i.exec(seed) ?? []
  return port === undefined ? '' : `; if ${port} is its port, write [${host}]:${port}`
}

/** Contacts each address once, {@link JOIN_CONCURRENCY} at a time, {@link MAX_JOIN_BATCH} in a batch. */
class Contacts {
  /** The outcome for each address. Addresses that had not responded when the join was aborted may have no entry. */
  readonly outcomes = new Map<string, SeedOutcome>()
  /** The addresses of known members that got no push/pull. They have no outcome. */
  readonly skipped = new Set<string>()
  readonly #host: JoiningHost
  readonly #signal: AbortSignal | undefined
  readonly #startedAtMs: number | undefined
  readonly #made = new Map<string, Promise<void>>()
  readonly #waiting: (() => void)[] = []
  // Invariant: at most `JOIN_CONCURRENCY`.
  #running = 0
  #limit = MAX_JOIN_BATCH
  #isCut = false

  constructor(host: JoiningHost, signal: AbortSignal | undefined) {
    this.#host = host
    this.#signal = signal
    this.#startedAtMs = host.silent?.timers.now()
  }

  /** Contacts an address and resolves when it has an outcome, or immediately if it is deferred to a later batch. */
  async make(address: string): Promise<void> {
    if (!this.#made.has(address)) {
      if (this.#made.size >= this.#limit) {
        this.#isCut = true
        return
      }
      this.#made.set(address, this.#contact(address, this.#made.size >= JOIN_CONCURRENCY))
    }
    return this.#made.get(address)
  }

  /** Starts the next batch, and returns whether any addresses were deferred to it. */
  nextBatch(): boolean {
    const isCut = this.#isCut
    this.#isCut = false
    this.#limit += MAX_JOIN_BATCH
    return isCut
  }

  /** Contacts the skipped members that are still needed: the oldest, or all if packets do not reach them. */
  async reachSkipped(): Promise<void> {
    // The skipped members may have crashed, and a reached address may be a load balancer's, so both kinds are pinged.
    const reached = [...this.outcomes.values()].flatMap(({ ok, address }) => (ok ? address : []))
    const sample = [reached, [...this.skipped]].flatMap((addresses) => addresses.slice(0, JOIN_CONCURRENCY / 2))
    const isAnswered = Promise.any(sample.map((address) => this.#host.known?.ping(address))).then(
      () => true,
      () => false,
    )
    await this.#reachOldest()
    if (this.skipped.size === 0 || (await isAnswered) || this.#signal?.aborted) return
    await this.#contactSkipped([...this.skipped])
  }

  /**
   * Contacts the oldest of the skipped members, and one of unknown age unless such a member was reached. The others
   * may all be starting too, and list the cluster without having its state yet. The exchange also gives the alive
   * messages time to arrive before the application starts.
   */
  async #reachOldest(): Promise<void> {
    const startOf = (address: string): number => this.#host.known?.startedAtMs(address) ?? UNKNOWN_START
    // The batches grow and share the join's grace period, so that an unreachable zone costs only one timeout.
    for (let count = 1; !this.#signal?.aborted; count *= JOIN_CONCURRENCY) {
      const reached = [...this.outcomes.values()].flatMap(({ ok, address }) => (ok ? startOf(address) : []))
      const oldestMs = count === 1 ? UNKNOWN_START : Math.min(...reached)
      const older = [...this.skipped].filter((each) => startOf(each) < oldestMs).sort((a, b) => startOf(a) - startOf(b))
      const unknown = [...this.skipped].filter((each) => startOf(each) === UNKNOWN_START)
      const next = [...older.slice(0, count), ...unknown.slice(0, reached.includes(UNKNOWN_START) ? 0 : count)]
      if (next.length === 0) return
      await this.#contactSkipped(next)
    }
  }

  async #contactSkipped(addresses: readonly string[]): Promise<void> {
    for (const address of addresses) this.skipped.delete(address)
    await Promise.all(addresses.map((address) => this.#contact(address, false, this.#startedAtMs)))
  }

  /** Skips the address of a known member once another one has accepted the local member. Returns whether it did. */
  #skipIfKnown(address: string): boolean {
    const { known } = this.#host
    if (!known) return false
    const outcomes = [...this.outcomes.values()]
    if (!outcomes.some((each) => each.ok && each.confirmed) || !known.maySkip(address, outcomes)) return false
    this.skipped.add(address)
    // Gossip takes several rounds and may miss a member, whose broadcasts would omit this one meanwhile.
    known.introduce(address)
    return true
  }

  async #contact(address: string, isOptional: boolean, graceFromMs?: number): Promise<void> {
    if (this.#running === JOIN_CONCURRENCY) await new Promise<void>((free) => this.#waiting.push(free))
    else this.#running++
    let holdsSlot = true
    const freeSlot = (): void => {
      if (!holdsSlot) return
      holdsSlot = false
      const next = this.#waiting.shift()
      if (next) next()
      else this.#running--
    }
    const ended = new AbortController()
    try {
      if (this.#signal?.aborted || (isOptional && this.#skipIfKnown(address))) return
      const { silent } = this.#host
      const contact = this.#host.contact(address)
      const skipped = silent && this.#skipIfSilent(address, silent, freeSlot, ended.signal, graceFromMs)
      this.outcomes.set(address, await (skipped ? Promise.race([contact, skipped]) : contact))
    } catch (error) {
      const isCancelled = error instanceof MemberlistError && error.code === 'ABORTED'
      if (!isCancelled) throw error
      if (this.#host.isTransferringState?.(address))
        this.outcomes.set(address, { address, ok: false, reason: stillTransferring(address), isTransferring: true })
    } finally {
      ended.abort()
      freeSlot()
    }
  }

  /** Resolves once the join no longer waits for a dial. The contact continues in the background. */
  async #skipIfSilent(
    address: string,
    { timers, isSilent, areEnough }: SilentAddresses,
    freeSlot: () => void,
    ended: AbortSignal,
    graceFromMs: number = timers.now(),
  ): Promise<SeedOutcome> {
    const untilMs = graceFromMs + DIAL_GRACE_MS
    while (!ended.aborted) {
      await pause(timers, DIAL_HEAD_START_MS, ended)
      if (!isSilent(address)) continue
      freeSlot()
      if (timers.now() >= untilMs && areEnough([...this.outcomes.values()])) break
    }
    return { address, ok: false, reason: noAnswer(address) }
  }
}
