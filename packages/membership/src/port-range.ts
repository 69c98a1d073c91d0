/** Joining members that have each taken a free port of a range. Any port may be unused, so an address in the range stands for its whole host. */
import { droppable, unlessAborted } from '@hearsay/runtime'
import { pause } from '@hearsay/runtime/internal'
import type { PortRange } from '@hearsay/transport'
import { MemberlistError } from './errors.ts'
import type { NodeSystem } from './io/system.ts'
import type { SeedOutcome } from './protocol/inputs-effects.ts'
import { type JoiningHost, type JoinResult, joinSeeds } from './seeds.ts'

/** How long a port may be silent before the next one is contacted as well. Firewalls drop connections to unused ports without an answer. */
const STAGGER_MS = 20
/** How long a join waits for a first answer from a host that it does not depend on. Another program may hold a port and never answer. */
const OPTIONAL_HOST_WAIT_MS = 1000
/**
 * Pending connection attempts to the ports of a range. Above the limit, the remaining ports of a host are skipped once
 * a member is found on it.
 */
export const MAX_PENDING_RANGE_CONTACTS = 256
/** Distinct failure reasons reported for one host. */
const MAX_NAMED_REASONS = 3

/** The local member, as {@link PortRangeJoiner} needs it. */
export interface RangeMember {
  /** The advertised `ip:port`. */
  readonly address: string
  isOwnEndpoint(address: string): boolean
  /** Whether another live member has an address. */
  isLivePeer(address: string): boolean
  /** Exchanges states with one address. Rejects when the member has left or is closed. */
  contact(address: string): Promise<SeedOutcome>
}

/**
 * A member listens before it contacts the range. So of any two that start together on one host, the later one finds the earlier one.
 * Unused ports are not remembered and not reported.
 */
export class PortRangeJoiner {
  readonly range: PortRange
  readonly #member: RangeMember
  readonly #system: NodeSystem
  /** Scans that have no outcome yet, by host. */
  readonly #scans = new Map<string, Promise<SeedOutcome>>()
  #pendingContacts = 0

  constructor(range: PortRange, member: RangeMember, system: NodeSystem) {
    this.range = range
    this.#member = member
    this.#system = system
  }

  /** As {@link joinSeeds}, with the range on the host of each seed and on the own host. The rest of a range is contacted in the background. */
  async join(seeds: readonly string[], host: JoiningHost, signal: AbortSignal | undefined): Promise<JoinResult> {
    const reached = new Set<string>()
    let includesSelf = false
    const contactHost = async (address: string): Promise<SeedOutcome> => {
      const isInRange = this.#isInRange(address)
      const outcome = await (isInRange ? this.#joinHost(address) : this.#joinOutsideRange(address, host))
      if (outcome.ok) for (const each of [outcome.address, ...this.peersAt(address)]) reached.add(each)
      includesSelf ||= isInRange && this.#isOwnHost(address)
      return outcome
    }
    const ownHost = droppable(untilAborted(this.#joinHost(this.#member.address), signal))
    const contact = (address: string): Promise<SeedOutcome> => untilAborted(contactHost(address), signal)
    const result = await joinSeeds(seeds, { ...host, contact }, signal)
    await ownHost.catch((error: unknown) => {
      if (!signal?.aborted) throw error
    })
    return { ...result, reachedCount: reached.size, ...(includesSelf ? { includesSelf } : {}) }
  }

  /** The other live members that the address of a seed stands for. */
  peersAt(address: string): readonly string[] {
    const addresses = this.#isInRange(address) ? this.#rangeAt(address) : [address]
    return addresses.filter((each) => this.#member.isLivePeer(each))
  }

  /** Whether the address of a seed stands for a live member, which may be the local one. */
  isLive(address: string): boolean {
    if (this.#isInRange(address) ? this.#isOwnHost(address) : this.#member.isOwnEndpoint(address)) return true
    return this.peersAt(address).length > 0
  }

  /** The addresses to retry for those of the seeds: the whole range of each host without a live member. */
  retryAddresses(addresses: readonly string[]): readonly string[] {
    const missing = addresses.filter((address) => this.#isInRange(address) && !this.isLive(address))
    // Only the first addresses are kept, and low ports are the most likely to be taken.
    const ranges = [...new Set(missing.flatMap((address) => this.#rangeAt(address)))].sort(
      (a, b) => portOf(a) - portOf(b),
    )
    return [...addresses.filter((address) => !this.#isInRange(address)), ...ranges]
  }

  #joinHost(address: string): Promise<SeedOutcome> {
    return this.#isOwnHost(address) ? this.#joinOwnHost() : this.#scan(address)
  }

  /** Being alone on the own host is no failure. */
  async #joinOwnHost(): Promise<SeedOutcome> {
    const { address } = this.#member
    const outcome = await this.#unlessSilent(address, this.#scan(address))
    if (outcome && isFromMember(outcome)) return outcome
    return { address, ok: false, reason: `${address} is this member itself`, isSelf: true }
  }

  /** A seed with a port of its own keeps its own outcome. */
  async #joinOutsideRange(address: string, host: JoiningHost): Promise<SeedOutcome> {
    const scan = droppable(this.#scan(address))
    const outcome = await host.contact(address)
    if (!outcome.ok) await this.#unlessSilent(address, scan)
    return outcome
  }

  /** The outcome of a scan; `undefined` if it takes long and no member has shown up on the host. */
  async #unlessSilent(address: string, scan: Promise<SeedOutcome>): Promise<SeedOutcome | undefined> {
    await this.#waitAtMost(OPTIONAL_HOST_WAIT_MS, scan)
    // A member that has answered may need long for its state.
    const isSilent =
      this.#scans.get(this.#hostOf(address)) === scan && !this.#rangeAt(address).some(this.#member.isLivePeer)
    return isSilent ? undefined : scan
  }

  /** Resolves with the first answer of a member on the host of an address, or else when all ports have failed. */
  #scan(address: string): Promise<SeedOutcome> {
    const host = this.#hostOf(address)
    const running = this.#scans.get(host)
    if (running) return running
    const scan = new Promise<SeedOutcome>((resolve, reject) => {
      this.#contactAll(this.#rangeAt(address), resolve).then((reasons) => {
        const { first, last } = this.range
        resolve({
          address,
          ok: false,
          reason: `${address}: could not join a member on ports ${first} to ${last}: ${reasons.join('; ')}`,
        })
      }, reject)
    }).finally(() => this.#scans.delete(host))
    this.#scans.set(host, scan)
    return scan
  }

  /** Contacts the addresses in order. Resolves with the different reasons of those that failed. */
  async #contactAll(addresses: readonly string[], onMember: (outcome: SeedOutcome) => void): Promise<string[]> {
    const reasons = new Map<string, string>()
    const contacts: Promise<void>[] = []
    let isFound = false
    const contact = async (address: string): Promise<void> => {
      this.#pendingContacts++
      const outcome = await this.#member.contact(address).finally(() => this.#pendingContacts--)
      if (isFromMember(outcome)) {
        isFound = true
        onMember(outcome)
      } else if (!outcome.ok) {
        const kind = outcome.reason.replaceAll(address, '')
        if (!reasons.has(kind) && reasons.size < MAX_NAMED_REASONS) reasons.set(kind, outcome.reason)
      }
    }
    for (const address of addresses) {
      if (isFound && (this.#member.isLivePeer(address) || this.#pendingContacts >= MAX_PENDING_RANGE_CONTACTS)) continue
      const contacted = droppable(contact(address))
      contacts.push(contacted)
      await this.#waitAtMost(STAGGER_MS, contacted)
    }
    await Promise.all(contacts)
    return [...reasons.values()]
  }

  async #waitAtMost(timeoutMs: number, work: Promise<unknown>): Promise<void> {
    const done = new AbortController()
    await Promise.race([work, pause(this.#system, timeoutMs, done.signal)]).finally(() => done.abort())
  }

  #isInRange(address: string): boolean {
    return portOf(address) >= this.range.first && portOf(address) <= this.range.last
  }

  #isOwnHost(address: string): boolean {
    return this.#member.isOwnEndpoint(`${ipOf(address)}:${portOf(this.#member.address)}`)
  }

  /** Every address of the own host becomes the advertised one, under which its members are listed. */
  #hostOf(address: string): string {
    return ipOf(this.#isOwnHost(address) ? this.#member.address : address)
  }

  #rangeAt(address: string): string[] {
    const { first, last } = this.range
    const host = this.#hostOf(address)
    return Array.from({ length: last - first + 1 }, (_, index) => `${host}:${first + index}`)
  }
}

/** An IPv6 address keeps its brackets. */
const ipOf = (address: string): string => address.slice(0, address.lastIndexOf(':'))
const portOf = (address: string): number => Number(address.slice(address.lastIndexOf(':') + 1))

/** Whether a member has answered: it was joined, or it knows another one with the local member's name. */
const isFromMember = (outcome: SeedOutcome): boolean => outcome.ok || outcome.nameHolder !== undefined

/** Rejects with `ABORTED` when `signal` aborts. The work goes on. */
function untilAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return work
  return unlessAborted(droppable(work), signal).catch((error: unknown) => {
    throw signal.aborted ? new MemberlistError('ABORTED', 'the operation was aborted') : error
  })
}
