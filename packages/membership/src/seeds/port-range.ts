/**
 * Joins members that each listen on a free port of a range. Any port may be unused, so an address in the range
 * represents its whole host.
 */
import { droppable, pause, unlessAborted } from '@hearsay/runtime/internal'
import type { PortRange } from '@hearsay/transport'
import { aborted } from '../errors.ts'
import type { NodeSystem } from '../options/system.ts'
import type { SeedOutcome } from '../types/inputs-effects.ts'
import { hostOf } from '../types/members.ts'
import { type JoiningHost, type JoinResult, joinSeeds } from './join-seeds.ts'

/**
 * How long to wait for a port before also contacting the next one. Firewalls may silently drop connections to unused
 * ports.
 */
const STAGGER_MS = 20
/**
 * How long a join waits for the first response from an optional host. Another program may hold a port and never
 * respond.
 */
const OPTIONAL_HOST_WAIT_MS = 1000
/**
 * Pending connection attempts to the ports of a range. Above the limit, the remaining ports of a host are skipped once
 * a member is found on it.
 */
export const MAX_PENDING_RANGE_CONTACTS = 256
/** Distinct failure reasons reported for one host. */
const MAX_NAMED_REASONS = 3

/** The local member's operations that {@link PortRangeJoiner} depends on. */
export interface RangeMember {
  /** The advertised `ip:port`. */
  readonly address: string
  isOwnEndpoint(address: string): boolean
  /** Returns whether a live peer has this address. */
  isLivePeer(address: string): boolean
  /** Performs a push/pull with one address. Rejects if the member has left or is closed. */
  contact(address: string): Promise<SeedOutcome>
}

/**
 * Joins members by scanning a port range. A member listens before it scans, so of any two that start together on one
 * host, the later one finds the earlier one. Unused ports are neither remembered nor reported.
 */
export class PortRangeJoiner {
  readonly range: PortRange
  readonly #member: RangeMember
  readonly #system: NodeSystem
  /** Scans in flight, by host. */
  readonly #scans = new Map<string, Promise<SeedOutcome>>()
  #pendingContacts = 0

  constructor(range: PortRange, member: RangeMember, system: NodeSystem) {
    this.range = range
    this.#member = member
    this.#system = system
  }

  /**
   * Like {@link joinSeeds}, but scans the port range on each seed's host and on the local host. Once a member responds,
   * the rest of its range is scanned in the background.
   */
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

  /** Returns the addresses of the live peers that a seed address represents. */
  peersAt(address: string): readonly string[] {
    const addresses = this.#isInRange(address) ? this.#rangeAt(address) : [address]
    return addresses.filter((each) => this.#member.isLivePeer(each))
  }

  /** Returns whether a seed address represents a live member, which may be the local one. */
  isLive(address: string): boolean {
    if (this.#isInRange(address) ? this.#isOwnHost(address) : this.#member.isOwnEndpoint(address)) return true
    return this.peersAt(address).length > 0
  }

  /** Returns whether an address is in the range, on a host with a live member, which may be the local one. */
  isLiveHost(address: string): boolean {
    return this.#isInRange(address) && this.isLive(address)
  }

  /** Expands seed addresses into the addresses to retry: the whole range on each host without a live member. */
  retryAddresses(addresses: readonly string[]): readonly string[] {
    const missing = addresses.filter((address) => this.#isInRange(address) && !this.isLive(address))
    // Sort by port, because the list may be truncated and low ports are the most likely to be in use.
    const ranges = [...new Set(missing.flatMap((address) => this.#rangeAt(address)))].sort(
      (a, b) => portOf(a) - portOf(b),
    )
    return [...addresses.filter((address) => !this.#isInRange(address)), ...ranges]
  }

  #joinHost(address: string): Promise<SeedOutcome> {
    return this.#isOwnHost(address) ? this.#joinOwnHost() : this.#scan(address)
  }

  /** Scans the local host. Finding no other member there is not a failure. */
  async #joinOwnHost(): Promise<SeedOutcome> {
    const { address } = this.#member
    const outcome = await this.#unlessSilent(address, this.#scan(address))
    if (outcome && isFromMember(outcome)) return outcome
    return { address, ok: false, reason: `${address} is this member itself`, isSelf: true }
  }

  /**
   * Contacts a seed whose port is outside the range, and scans its host too. Only the direct contact determines the
   * outcome.
   */
  async #joinOutsideRange(address: string, host: JoiningHost): Promise<SeedOutcome> {
    const scan = droppable(this.#scan(address))
    const outcome = await host.contact(address)
    if (!outcome.ok) await this.#unlessSilent(address, scan)
    return outcome
  }

  /** Returns the outcome of a scan, or `undefined` if the scan is slow and no member has appeared on the host. */
  async #unlessSilent(address: string, scan: Promise<SeedOutcome>): Promise<SeedOutcome | undefined> {
    await this.#waitAtMost(OPTIONAL_HOST_WAIT_MS, scan)
    // Keep waiting if a member has responded, since its state transfer may take a long time.
    const isSilent =
      this.#scans.get(this.#canonicalHost(address)) === scan && !this.#rangeAt(address).some(this.#member.isLivePeer)
    return isSilent ? undefined : scan
  }

  /**
   * Scans the range on an address's host. Resolves with the first response from a member, or with a failure once all
   * ports fail.
   */
  #scan(address: string): Promise<SeedOutcome> {
    const host = this.#canonicalHost(address)
    const running = this.#scans.get(host)
    if (running) return running
    const scan = new Promise<SeedOutcome>((resolve, reject) => {
      this.#contactAll(this.#rangeAt(address), resolve).then(({ reasons, isRejected }) => {
        const { first, last } = this.range
        resolve({
          address,
          ok: false,
          reason: `${address}: could not join a member on ports ${first} to ${last}: ${reasons.join('; ')}`,
          ...(isRejected && { isRejected }),
        })
      }, reject)
    }).finally(() => this.#scans.delete(host))
    this.#scans.set(host, scan)
    return scan
  }

  /** Contacts the addresses in order. Resolves with the distinct failure reasons, and whether any is a rejection. */
  async #contactAll(
    addresses: readonly string[],
    onMember: (outcome: SeedOutcome) => void,
  ): Promise<{ reasons: string[]; isRejected: boolean }> {
    let isRejected = false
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
        isRejected ||= outcome.isRejected === true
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
    return { reasons: [...reasons.values()], isRejected }
  }

  async #waitAtMost(timeoutMs: number, work: Promise<unknown>): Promise<void> {
    const done = new AbortController()
    await Promise.race([work, pause(this.#system, timeoutMs, done.signal)]).finally(() => done.abort())
  }

  #isInRange(address: string): boolean {
    return portOf(address) >= this.range.first && portOf(address) <= this.range.last
  }

  #isOwnHost(address: string): boolean {
    return this.#member.isOwnEndpoint(`${hostOf(address)}:${portOf(this.#member.address)}`)
  }

  /**
   * Returns the host of an address. Any local address maps to the advertised one, under which this host's members are
   * listed.
   */
  #canonicalHost(address: string): string {
    return hostOf(this.#isOwnHost(address) ? this.#member.address : address)
  }

  #rangeAt(address: string): string[] {
    const { first, last } = this.range
    const host = this.#canonicalHost(address)
    return Array.from({ length: last - first + 1 }, (_, index) => `${host}:${first + index}`)
  }
}

const portOf = (address: string): number => Number(address.slice(address.lastIndexOf(':') + 1))

/** Returns whether a member responded, either by accepting the join or by reporting a name conflict. */
const isFromMember = (outcome: SeedOutcome): boolean => outcome.ok || outcome.nameHolder !== undefined

/** Rejects with `ABORTED` when `signal` aborts, without cancelling `work`. */
function untilAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return work
  return unlessAborted(droppable(work), signal).catch((error: unknown) => {
    throw signal.aborted ? aborted() : error
  })
}
