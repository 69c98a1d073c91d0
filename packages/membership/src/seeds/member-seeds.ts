/** Joins and remembers the seeds of a running member. The state machine decides when they are retried or looked up. */
import { startedAtMs } from '@hearsay/runtime/internal'
import type { Listening } from '@hearsay/transport'
import { parseAddress } from '@hearsay/wire'
import type { Input, JoinPurpose, SeedOutcome } from '../contract/inputs-effects.ts'
import type { Member } from '../contract/members.ts'
import { MAX_REMEMBERED_SEEDS, MAX_SEED_ADDRESSES } from '../contract/tuning.ts'
import { livePeerAt } from '../io/live-peers.ts'
import type { Counters } from '../io/metrics.ts'
import type { MemberlistSettings } from '../io/options.ts'
import type { Streams } from '../io/streams.ts'
import { MAX_REJOIN_SEEDS } from '../joining/retries.ts'
import type { Machine } from '../machine/machine.ts'
import { isOfHost, ownEndpoints } from '../status/local-member.ts'
import { type JoinResult, joinSeeds, type KnownMembers, type SilentAddresses } from './join-seeds.ts'
import { PortRangeJoiner } from './port-range.ts'
import { resolveSeed, SharedLookups } from './resolve-seed.ts'

/** The parts of the local member that {@link MemberSeeds} depends on. */
interface JoiningMember {
  readonly machine: Pick<Machine, 'table' | 'member' | 'hasJoined' | 'hasLostSeed' | 'hasRejoined'>
  readonly listening: Listening
  readonly streams: Pick<Streams, 'isDialling' | 'isTransferringState'>
  input(input: Input): void
  contact(address: string, signal?: AbortSignal, purpose?: JoinPurpose): Promise<SeedOutcome>
  ping(name: string, signal: AbortSignal | undefined): Promise<unknown>
  isOutOfReachFrom(address: string): boolean
  needsState(): boolean
  minSeedPauseMs(): number
}

export class MemberSeeds {
  readonly #system: MemberlistSettings['system']
  readonly #member: JoiningMember
  readonly #isOwnEndpoint: (address: string) => boolean
  readonly #resolver: SharedLookups
  /** The port of seeds that do not specify one. */
  readonly #defaultPort: number
  readonly #counters: Counters
  // Invariant: there are at most `MAX_REMEMBERED_SEEDS`.
  /**
   * The seeds of earlier joins, oldest first. `isLookingUp` keeps an unresponsive resolver from being queried again.
   */
  readonly #remembered = new Map<string, { addresses: readonly string[]; isLookingUp: boolean }>()
  readonly #isRetrying: boolean
  readonly #range: PortRangeJoiner | undefined

  constructor(settings: MemberlistSettings, counters: Counters, member: JoiningMember) {
    const { listening, contact } = member
    const { portRange, advertised: address, bound } = listening
    const isOwnEndpoint = ownEndpoints(listening, settings.system.hostAddresses)
    const isLivePeer = (address: string): boolean => livePeerAt(member.machine.table, address) !== undefined
    this.#system = settings.system
    this.#member = member
    this.#isOwnEndpoint = isOwnEndpoint
    this.#resolver = new SharedLookups(settings.system.resolver)
    this.#defaultPort = settings.seedPort ?? portRange?.first ?? parseAddress(bound)!.port
    this.#range =
      portRange && new PortRangeJoiner(portRange, { address, isOwnEndpoint, isLivePeer, contact }, this.#system)
    this.#counters = counters
    this.#isRetrying = settings.tuning.rejoin.intervalMs > 0
  }

  /** See {@link Memberlist.join}. */
  join(
    seeds: readonly string[],
    signal: AbortSignal | undefined,
    purpose: JoinPurpose | undefined,
    areEnough: SilentAddresses['areEnough'] | undefined,
    isStartup = false,
  ): Promise<JoinResult> {
    const { streams, contact } = this.#member
    const isDialling = (address: string): boolean => streams.isDialling(address)
    if (this.#isRetrying) this.#remember(seeds)
    const host = {
      resolver: this.#resolver,
      defaultPort: this.#defaultPort,
      resolved: (seed: string, addresses: readonly string[]) => this.#resolved(seed, addresses),
      contact: (address: string) => contact(address, signal, purpose),
      isTransferringState: (address: string) => streams.isTransferringState(address),
      silent: areEnough && { timers: this.#system, isDialling, areEnough },
      known: isStartup && areEnough ? this.#knownMembers(areEnough, signal) : undefined,
    }
    return this.#range?.join(seeds, host, signal) ?? joinSeeds(seeds, host, signal)
  }

  /** The final attempt to find a peer, by a member that is about to leave. */
  async joinLast(signal: AbortSignal, evenIfNeverJoined: boolean): Promise<void> {
    const { machine, contact } = this.#member
    if (!machine.hasJoined && !evenIfNeverJoined) return
    if (machine.table.liveCount !== 1 && !machine.hasLostSeed(this.#system.now())) return
    const lookups = Array.from(this.#remembered, async ([seed, known]) => {
      const { addresses } = await resolveSeed(seed, this.#defaultPort, this.#resolver)
      return this.#retryAddresses(addresses.length > 0 ? addresses : known.addresses)
    })
    await joinAny(lookups, (address) => contact(address, signal, 'last'))
  }

  /** Resolves the remembered seeds again, and passes their addresses to the state machine. */
  lookUp(onlyMissing: boolean): void {
    const isLive = (address: string): boolean => this.#range?.isLive(address) ?? this.isLive(address)
    for (const [seed, known] of this.#remembered) {
      if (known.isLookingUp || (onlyMissing && known.addresses.length > 0 && known.addresses.every(isLive))) continue
      known.isLookingUp = true
      this.#counters.seedLookups++
      void resolveSeed(seed, this.#defaultPort, this.#resolver).then(({ addresses }) => {
        known.isLookingUp = false
        if (addresses.length === 0) this.#counters.seedLookupFailures++
        this.#resolved(seed, addresses)
      })
    }
  }

  isSeedAlive(seed: string): boolean {
    const addresses = this.#addressesOf(seed).flatMap((address) => this.#range?.peersAt(address) ?? address)
    return addresses.some((address) => this.isLive(address) && !this.#isOwnEndpoint(address))
  }

  hasJoinedSeed(seed: string): boolean {
    const { machine } = this.#member
    if (!machine.hasJoined) return false
    return this.isSeedAlive(seed) || this.#addressesOf(seed).some((address) => machine.hasRejoined(address))
  }

  isLoopbackAlias(seed: string): boolean {
    const { advertised } = this.#member.listening
    const aliases = this.#system.loopbackAliases?.() ?? []
    const isAlias = (address: string): boolean =>
      address !== advertised && this.#isOwnEndpoint(address) && isOfHost(parseAddress(address)!.ip, aliases)
    return this.#addressesOf(seed).some(isAlias)
  }

  /** Returns whether an address belongs to a live peer or to the local member. */
  isLive(address: string): boolean {
    return livePeerAt(this.#member.machine.table, address) !== undefined || this.#isOwnEndpoint(address)
  }

  stop(): void {
    this.#remembered.clear()
    this.#resolver.cancel()
  }

  /** Keeps the latest {@link MAX_REMEMBERED_SEEDS} seeds. */
  #remember(seeds: readonly string[]): void {
    for (const seed of seeds) {
      const known = this.#remembered.get(seed)
      this.#remembered.delete(seed)
      this.#remembered.set(seed, known ?? { addresses: [], isLookingUp: false })
    }
    for (const oldest of [...this.#remembered.keys()].slice(0, -MAX_REMEMBERED_SEEDS)) this.#remembered.delete(oldest)
    this.#setSeeds()
  }

  #resolved(seed: string, addresses: readonly string[]): void {
    const known = this.#remembered.get(seed)
    // A failed lookup keeps the previous addresses, since the name server itself may be down.
    if (!known || addresses.length === 0) return
    known.addresses = addresses
    this.#setSeeds()
  }

  #setSeeds(): void {
    const bySeed = Array.from(this.#remembered.values(), ({ addresses }) => addresses)
    this.#member.input({
      kind: 'set-seeds',
      addresses: this.#retryAddresses([...new Set(bySeed.flat())].slice(0, MAX_SEED_ADDRESSES)),
      minPauseMs: this.#member.minSeedPauseMs(),
      unresolvedCount: bySeed.filter((addresses) => addresses.length === 0).length,
    })
  }

  #addressesOf(seed: string): readonly string[] {
    return this.#remembered.get(seed)?.addresses ?? []
  }

  #knownMembers(areEnough: SilentAddresses['areEnough'], signal: AbortSignal | undefined): KnownMembers {
    const { machine, needsState, input, ping } = this.#member
    const memberAt = (address: string): Member | undefined => {
      const name = livePeerAt(machine.table, address)
      return name === undefined ? undefined : machine.member(name)
    }
    return {
      maySkip: (address, outcomes) =>
        !this.#isOwnEndpoint(address) && memberAt(address)?.status === 'alive' && areEnough(outcomes) && !needsState(),
      introduce: (to) => input({ kind: 'introduce', to }),
      ping: (address) => ping(memberAt(address)?.name ?? '', signal),
      startedAtMs: (address) => startedAtMs(memberAt(address)?.incarnation ?? 0),
    }
  }

  #retryAddresses(addresses: readonly string[]): readonly string[] {
    const retried = this.#range?.retryAddresses(addresses) ?? addresses
    return retried.filter((address) => !this.#member.isOutOfReachFrom(address))
  }
}

/** Contacts each address once, as soon as its lookup ends. Resolves when one has been joined, or all have failed. */
function joinAny(
  lookups: readonly Promise<readonly string[]>[],
  contact: (address: string) => Promise<{ readonly ok: boolean }>,
): Promise<void> {
  const contacted = new Set<string>()
  return new Promise((resolve) => {
    const tryAddress = async (address: string): Promise<void> => {
      if (contacted.has(address) || contacted.size >= MAX_REJOIN_SEEDS) return
      contacted.add(address)
      if ((await contact(address)).ok) resolve()
    }
    const attempts = lookups.map(async (lookup) => Promise.allSettled((await lookup).map(tryAddress)))
    void Promise.allSettled(attempts).then(() => resolve())
  })
}
