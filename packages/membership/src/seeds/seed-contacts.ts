/** Looks up and contacts seeds on behalf of `Seeds`, once the member listens. It has no timer of its own. */
import { startedAtMs } from '@hearsay/runtime/internal'
import type { Listening } from '@hearsay/transport'
import { parseAddress } from '@hearsay/wire'
import { livePeerAt } from '../io/live-peers.ts'
import type { Counters } from '../io/metrics.ts'
import type { Mismatch } from '../io/seed-answers.ts'
import type { Streams } from '../io/streams.ts'
import type { Machine } from '../machine/machine.ts'
import type { Admission } from '../options/admission.ts'
import { MemberlistConfigError, type MemberlistSettings } from '../options/options.ts'
import { isOfHost, ownEndpoints } from '../status/local-member.ts'
import { NEVER } from '../table/deadlines.ts'
import type { Input, JoinCommand, SeedOutcome } from '../types/inputs-effects.ts'
import type { Member } from '../types/members.ts'
import { MAX_SEED_ADDRESSES } from '../types/tuning.ts'
import { AwaitedSeeds } from './awaited-seeds.ts'
import { type JoinResult, joinSeeds, type KnownMembers, type SilentAddresses } from './join-seeds.ts'
import { PortRangeJoiner } from './port-range.ts'
import { RememberedSeeds } from './remembered-seeds.ts'
import { type ResolvedSeed, refusedSeeds, resolveSeed, SharedLookups } from './resolve-seed.ts'
import { SeedAddresses } from './seed-addresses.ts'
import { isList } from './seed-lists.ts'

type JoinReason = Pick<JoinCommand, 'purpose' | 'history'>

/** The parts of a listening member that its seeds depend on. */
export interface ListeningMember {
  readonly machine: Machine
  readonly listening: Listening
  readonly streams: Pick<Streams, 'answers' | 'isDialling' | 'isJoining' | 'isTransferringState' | 'unansweredSinceMs'>
  readonly admission: Admission
  readonly counters: Counters
  input(input: Input): void
  /** Submits a join with one address. */
  join(address: string, signal: AbortSignal | undefined, reason: JoinReason): Promise<SeedOutcome>
  ping(name: string, signal: AbortSignal | undefined): Promise<unknown>
  /** Returns why this member's configuration rules out an address, if it does. */
  exclusionOf(address: string): string | undefined
  needsState(): boolean
}

export interface JoinOptions {
  readonly signal: AbortSignal | undefined
  /** Set for a join that must not connect groups of dskit members that should stay apart. */
  readonly purpose?: 'round' | undefined
  /** Whether the failure of a retry since the previous join counts as this join's, so that it is not dialled twice. */
  readonly sharesRetries?: boolean
  /** Whether the join may end without the addresses that accept no connection. */
  readonly areEnough?: SilentAddresses['areEnough'] | undefined
  /** Whether the join skips known members once `areEnough` holds. */
  readonly skipsKnown?: boolean
}

export class SeedContacts {
  readonly addresses: SeedAddresses
  readonly awaited: AwaitedSeeds
  /** Whether a join has ever found another live member with this member's name. */
  hasMetNameHolder: boolean = false
  /** The failure reason, if the latest join found one. That may be in the local port range, which is no seed. */
  nameConflict: string | undefined
  readonly #system: MemberlistSettings['system']
  readonly #member: ListeningMember
  readonly #isOwnEndpoint: (address: string) => boolean
  readonly #resolver: SharedLookups
  /** The port of seeds that do not specify one. */
  readonly #defaultPort: number
  readonly #remembered: RememberedSeeds
  readonly #range: PortRangeJoiner | undefined
  #hasTriedLast = false

  /** `changed` is called when {@link runDue} may have something to do. */
  constructor({ system, seedPort, tuning }: MemberlistSettings, member: ListeningMember, changed: () => void) {
    const { machine, listening, counters } = member
    const { portRange, advertised: address, bound } = listening
    const { intervalMs } = tuning.rejoin
    const random = (): number => system.random()
    const isOwnEndpoint = ownEndpoints(listening, system.hostAddresses)
    this.#system = system
    this.#member = member
    this.#isOwnEndpoint = isOwnEndpoint
    this.#resolver = new SharedLookups(system.resolver)
    this.#defaultPort = seedPort ?? portRange?.first ?? parseAddress(bound)!.port
    const contact = (to: string): Promise<SeedOutcome> => this.#contact(to, { signal: undefined })
    const isLivePeer = this.#isLivePeer
    this.#range = portRange && new PortRangeJoiner(portRange, { address, isOwnEndpoint, isLivePeer, contact }, system)
    this.addresses = new SeedAddresses({
      table: machine.table,
      intervalMs,
      random,
      isJoining: (to) => member.streams.isJoining(to),
      retry: (to, history, onOutcome) =>
        void member
          .join(to, undefined, { purpose: 'retry', history })
          // The member has left or closed meanwhile.
          .then(onOutcome, () => onOutcome({ address: to, ok: false, reason: `${to} was not contacted` })),
    })
    this.awaited = new AwaitedSeeds({
      answers: member.streams.answers,
      unansweredSinceMs: (to) => member.streams.unansweredSinceMs(to),
      isLivePeer,
      ask: async (to) => {
        if (member.streams.isJoining(to)) return
        // The member may have left or closed meanwhile.
        await this.#contact(to, { signal: undefined, purpose: 'round' }).then(changed, () => {})
      },
    })
    this.#remembered = new RememberedSeeds({
      counters,
      intervalMs,
      random,
      resolve: (seed) => this.#resolve(seed),
      isLive: (to) => this.#range?.isLive(to) ?? (isLivePeer(to) || isOwnEndpoint(to)),
      changed: () => {
        this.addresses.set(this.#retried(this.#remembered.addresses), system.now())
        changed()
      },
    })
  }

  /** Whether a joined member has sent its store. */
  get isSupplied(): boolean {
    return this.#member.machine.isSupplied
  }

  /** Whether an older member had not joined when it arrived, and so has not brought the store. */
  isUnjoinedElder(name: string): boolean {
    return this.#member.machine.isUnjoinedElder(name)
  }

  /** Returns the addresses of seeds, except this member's own. A port range on a host with a live member has none. */
  othersAmong(seeds: Iterable<string>): string[] {
    const addresses = new Set([...seeds].flatMap((seed) => this.#remembered.addressesOf(seed)))
    return [...addresses].filter((address) => !(this.#range?.isLiveHost(address) || this.#isOwnEndpoint(address)))
  }

  /**
   * Returns the answers with another key or certificate, if they show that this member is the one that is wrong: they
   * come from over half of the seeds' addresses, or from several that outnumber its peers while it lacks the store.
   */
  mismatches(seeds: ReadonlySet<string>): Mismatch[] {
    const answers = this.othersAmong(seeds).map((address) => this.#member.streams.answers.get(address))
    const mismatches = answers.flatMap((answer) => answer?.mismatch ?? [])
    // A name without an address may be that of a member that has yet to start.
    const isUnlisted = (seed: string): boolean =>
      this.#remembered.addressesOf(seed).length === 0 || (this.#range !== undefined && this.isSeedAlive(seed))
    const count = answers.filter((answer) => !answer?.isSelf).length + [...seeds].filter(isUnlisted).length
    const { machine } = this.#member
    // A single answer may come from a reused address, while the good seeds have yet to start.
    const isOutnumbered = mismatches.length > Math.max(1, machine.memberCount() - 1)
    const lacksStore = !machine.isSupplied && !machine.isFetchingState
    return mismatches.length > count / 2 || (isOutnumbered && lacksStore) ? mismatches : []
  }

  /** Throws `CONFIG_INVALID` if a seed is beyond loopback, and no option says who may join. */
  assertAdmitted(seeds: readonly string[]): void {
    const problems = refusedSeeds(this.#member.admission, 'join', seeds)
    if (problems.length > 0) throw new MemberlistConfigError(problems)
  }

  /** Resolves those of the seeds that have a lookup prefix, such as `dns+`. */
  lookUpLists(seeds: Iterable<string>): Promise<ResolvedSeed[]> {
    return Promise.all([...seeds].filter(isList).map((seed) => this.#resolve(seed)))
  }

  /** Contacts every address of the seeds, and remembers them. */
  join(seeds: readonly string[], options: JoinOptions): Promise<JoinResult> {
    const { signal, areEnough, skipsKnown } = options
    const { streams } = this.#member
    this.nameConflict = undefined
    this.#remembered.add(seeds, this.#system.now())
    // A seed that has accepted the connection may be the only one with the store, until a joined member supplies it.
    const isSilent = (to: string): boolean =>
      streams.isDialling(to) ||
      (skipsKnown === true && this.isSupplied && !streams.answers.get(to) && streams.unansweredSinceMs(to) !== NEVER)
    const host = {
      resolver: this.#resolver,
      defaultPort: this.#defaultPort,
      resolved: (seed: string, addresses: readonly string[]) => this.#remembered.resolved(seed, addresses),
      contact: (address: string) => this.#contact(address, options),
      isTransferringState: (address: string) => streams.isTransferringState(address),
      silent: areEnough && { timers: this.#system, isSilent, areEnough },
      known: skipsKnown && areEnough ? this.#knownMembers(areEnough, signal) : undefined,
    }
    return this.#range?.join(seeds, host, signal) ?? joinSeeds(seeds, host, signal)
  }

  /**
   * The final attempt to find a peer, by a member that is about to leave, and has lost all its peers or all its seeds.
   * Resolves when one address has been joined, or all have failed.
   */
  async joinLast(signal: AbortSignal): Promise<void> {
    const isAlone = this.#member.machine.memberCount() === 1
    const lost = this.addresses.justLost(this.#system.now())
    if (!this.addresses.isEnabled || !(isAlone || lost.size > 0)) return
    // Peers that leave at the same time would make this member a lone one, whose retries join whatever answers.
    this.#hasTriedLast = true
    const contacted = new Set<string>()
    return new Promise((resolve) => {
      const tryAddress = async (address: string): Promise<void> => {
        const history = lost.get(address)
        if (!(isAlone || history) || contacted.has(address) || contacted.size >= MAX_SEED_ADDRESSES) return
        contacted.add(address)
        if ((await this.#member.join(address, signal, { purpose: 'last', history })).ok) resolve()
      }
      const trySeed = async (seed: string): Promise<unknown> => {
        const { addresses } = await this.#resolve(seed)
        const known = addresses.length > 0 ? addresses : this.#remembered.addressesOf(seed)
        return Promise.allSettled(this.#retried(known).map(tryAddress))
      }
      void Promise.allSettled(this.#remembered.seeds.map(trySeed)).then(() => resolve())
    })
  }

  /** Starts the retries and lookups that are due, and returns when the next ones are. */
  runDue(now: number): number {
    const { addresses } = this
    if (!addresses.isEnabled || this.#hasTriedLast) return NEVER
    // A host's ports are retried only while it has no live member.
    if (this.#range) addresses.set(this.#retried(this.#remembered.addresses), now)
    return Math.min(addresses.retryDue(now), this.#remembered.lookUpDue(addresses.lastLossMs, now))
  }

  isSeedAlive(seed: string): boolean {
    const addresses = this.#remembered.addressesOf(seed).flatMap((address) => this.#range?.peersAt(address) ?? address)
    return addresses.some((address) => this.#isLivePeer(address) && !this.#isOwnEndpoint(address))
  }

  /** Whether a seed leads to a live member, or a retry has joined a cluster through it. */
  hasReached(seed: string): boolean {
    return this.isSeedAlive(seed) || this.#remembered.addressesOf(seed).some((to) => this.addresses.hasJoined(to))
  }

  /** Whether the latest lookup of a seed has returned no address but this member's. */
  listsOnlySelf(seed: string): boolean {
    const addresses = this.#remembered.addressesOf(seed)
    return addresses.length > 0 && addresses.every(this.#isOwnEndpoint)
  }

  /** Whether a seed leads to this member through a loopback alias that it does not advertise. */
  isLoopbackAlias(seed: string): boolean {
    const { advertised } = this.#member.listening
    const aliases = this.#system.loopbackAliases?.() ?? []
    const isAlias = (address: string): boolean =>
      address !== advertised && this.#isOwnEndpoint(address) && isOfHost(parseAddress(address)!.ip, aliases)
    return this.#remembered.addressesOf(seed).some(isAlias)
  }

  cancelLookups(): void {
    this.#resolver.cancel()
  }

  async #contact(address: string, { signal, purpose, sharesRetries }: JoinOptions): Promise<SeedOutcome> {
    const reason = this.#member.exclusionOf(address)
    if (reason !== undefined) return { address, ok: false, reason, isRejected: true }
    const failure = this.addresses.takeFailure(address)
    if (failure && sharesRetries) return failure
    this.addresses.postpone(address, this.#system.now())
    const outcome = await this.#member.join(address, signal, { purpose })
    if (!outcome.ok && outcome.nameHolder !== undefined) {
      this.hasMetNameHolder = true
      this.nameConflict = outcome.reason
    }
    return outcome
  }

  readonly #isLivePeer = (address: string): boolean => livePeerAt(this.#member.machine.table, address) !== undefined

  #resolve(seed: string): Promise<ResolvedSeed> {
    return resolveSeed(seed, this.#defaultPort, this.#resolver)
  }

  /** Returns the addresses to retry for those of seeds. */
  #retried(addresses: readonly string[]): readonly string[] {
    return (this.#range?.retryAddresses(addresses) ?? addresses)
      .filter((address) => !this.#isOwnEndpoint(address) && this.#member.exclusionOf(address) === undefined)
      .slice(0, MAX_SEED_ADDRESSES)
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
}
