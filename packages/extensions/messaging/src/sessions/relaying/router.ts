/** Opens and accepts the connections of one member: directly if possible, and otherwise through a relay. */
import type { BrokenLink } from '../../telemetry/metrics.ts'
import { isHello, isHopHello, newHopHello } from '../../wire/handshake.ts'
import { liveMember, type MemberConnection } from '../host.ts'
import { BrokenLinks } from './broken-links.ts'
import { DialWatch, JUDGE_DIAL_MS, type Verdict } from './dial-watch.ts'
import { type Hop, Hops, type RelayContext } from './hops.ts'
import { type PathResult, PathTests } from './path-tests.ts'
import { Relay } from './relay.ts'
import { type Found, MAX_RELAY_CANDIDATES, RelaySearch } from './relay-search.ts'
import { RelayedStream } from './relayed-stream.ts'

/** Maximum number of inbound relay streams (hops) with an incomplete handshake. Further ones are closed. */
export const MAX_OPENING_HOPS = 256
/** Handshake timeout of an inbound relay stream (hop). */
const HOP_HANDSHAKE_MS = 5000
/**
 * Delay before a relay is tried for a member that accepts connections but does not respond, and is probably just slow.
 * It is shorter than the 3 s for which calls wait after a lost connection.
 */
const SLOW_MEMBER_MS = 2500
/** Connect timeout for testing a direct link. A link is tested when a probe was answered only indirectly. */
const LINK_TEST_MS = 1500
/**
 * How long a connection attempt whose direct dial has failed waits for a relay search, measured from the start of the
 * search.
 */
const SEARCH_WAIT_MS = 1500
/**
 * Delays after consecutive searches that found no relay, as when the target is dead or paused. The last one repeats.
 */
const SEARCH_BACKOFF_MS = [500, 1000, 2000, 3000]
/** Relay candidates that a search tries after an earlier search has failed, as when the target is dead. */
const FEW_CANDIDATES = 8
/** Relay candidates that concurrent first searches share, so that a mass crash does not cause a flood of dials. */
const SHARED_CANDIDATES = 320

/** Describes how a connection was established. */
export interface Route {
  readonly isDialler: boolean
  readonly isRelayed: boolean
  /** The attempt that the connection completes. */
  readonly attempt: number | undefined
}

export interface RouterOptions extends RelayContext {
  newHello(): Uint8Array
  /** Must call `receive` on the stream, or destroy it. */
  opened(connection: MemberConnection, route: Route): void
  /** Whether a connection to a member is open. */
  isConnected(member: string): boolean
  /** Whether the session of a member writes to a direct connection. */
  isDirect(member: string): boolean
  /** Whether a member is known to be a hearsay process. */
  isHearsay(member: string): boolean
  /** Called when a member's handshake shows a protocol that this one does not speak. */
  onIncompatible(member: string): void
  onLinkChange(link: BrokenLink, isBroken: boolean): void
}

interface Attempt {
  /** The attempt's ID, or `undefined` if no session is waiting for it. */
  readonly id: number | undefined
  resolve(isSupported: boolean): void
  /** Rejects with the error of the direct dial, once that has failed. */
  fail?: () => void
}

/** A member that is being dialled, or whose last dial failed. */
interface Target {
  attempt?: Attempt | undefined
  /** Cancels the timer for the next step of the attempt. */
  disarm?: () => void
  search?: RelaySearch | undefined
  /** When the current search began, or the earliest time of the next one. */
  searchAtMs: number
  failedSearches: number
  /** The time since which dials to the member have been slow rather than blocked. */
  slowSinceMs?: number | undefined
  /** The number of candidates that earlier searches have tried. They come last in the next search. */
  triedCount: number
}

export class Router {
  readonly #options: RouterOptions
  readonly #hops: Hops
  readonly #relay: Relay
  readonly #links: BrokenLinks
  readonly #dials: DialWatch
  readonly #paths: PathTests
  /** The dial state by member name. Only live members and dials in flight have entries. */
  readonly #targets = new Map<string, Target>()
  /** The function that cancels the handshake timeout, for each inbound relay stream with an incomplete handshake. */
  readonly #opening = new Map<Hop, () => void>()
  /** The cancel function of each running link test, by member. */
  readonly #tests = new Map<string, () => void>()
  #isClosed = false

  constructor(options: RouterOptions) {
    const { host, system, newHello, onLinkChange } = options
    this.#options = options
    this.#hops = new Hops(options)
    this.#relay = new Relay(options, this.#hops)
    this.#dials = new DialWatch(system)
    const dialDirectly = (member: string, judged: (verdict: Verdict) => void): void =>
      void this.#dialDirectly(member, undefined, judged).catch(() => {})
    const onResult = (member: string, result: PathResult): void => this.#pathTested(member, result)
    this.#paths = new PathTests({ ...options, hops: this.#hops, onResult })
    const testPath = (member: string): void => this.#paths.start(member)
    this.#links = new BrokenLinks({ system, dialDirectly, testPath, onChange: onLinkChange })
    host.monitorLinks?.({
      answeredIndirectly: (member) => this.#testLink(member),
      established: (member) => {
        this.#dials.established(member)
        this.#tests.get(member)?.()
      },
      brokenLinks: () => this.#links.reported().map(({ member }) => member),
    })
    host.acceptMembers({
      answer: (member, hello) => {
        if (this.#isClosed) return undefined
        if (isHopHello(hello)) return host.member && newHopHello()
        return isHello(hello) ? newHello() : void options.onIncompatible(member)
      },
      opened: (connection) =>
        isHopHello(connection.hello) ? this.#acceptHop(connection) : this.#openedDirectly(connection, false, undefined),
    })
  }

  gauges(): { readonly relayedConnections: number; readonly brokenLinks: readonly BrokenLink[] } {
    return { relayedConnections: this.#relay.count, brokenLinks: this.#links.reported() }
  }

  /**
   * Resolves with true after a connection was passed to `opened`, and with false if the member speaks only memberlist's
   * protocol. Rejects with the error of the direct dial if no relay reaches the member either.
   */
  connect(member: string, id: number | undefined): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const attempt: Attempt = { id, resolve }
      const target = this.#target(member)
      this.#release(target)
      target.attempt = attempt
      if (this.#links.lastRelay(member) !== undefined) this.#advanceAfter(member, target, 0)
      const judged = (verdict: Verdict): void => {
        if (target.attempt !== attempt) return
        if (verdict === 'blocked') target.slowSinceMs = undefined
        else target.slowSinceMs ??= this.#options.system.now() - JUDGE_DIAL_MS
        this.#advanceAfter(member, target, 0)
      }
      this.#dialDirectly(member, id, judged).then(resolve, (error: unknown) => {
        attempt.fail = () => reject(error)
        if (target.attempt === attempt) this.#advance(member, target)
        else attempt.fail()
      })
    })
  }

  /** Tests the link to a member whose direct connection has stalled on a large write. */
  stalled(member: string): void {
    if (!this.#isClosed && liveMember(this.#options.host, member)) this.#paths.startIfDue(member)
  }

  /** Whether the session of a member uses a link that drops large packets, because no relay has been found. */
  usesBlackHole(member: string): boolean {
    return this.#links.isBlackHole(member) && this.#options.isDirect(member)
  }

  joined(member: string): void {
    this.#hops.joined(member)
  }

  gone(member: string): void {
    this.#forget(member)
    this.#links.forget(member)
    this.#paths.forget(member)
    this.#hops.gone(member)
  }

  close(): void {
    this.#isClosed = true
    for (const member of this.#targets.keys()) this.#forget(member)
    for (const disarm of this.#opening.values()) disarm()
    for (const stop of this.#tests.values()) stop()
    this.#dials.close()
    this.#links.close()
    this.#paths.close()
    this.#relay.close()
    this.#hops.close()
  }

  // Direct connections

  async #dialDirectly(
    member: string,
    attempt: number | undefined,
    judged: (verdict: Verdict) => void,
  ): Promise<boolean> {
    const { host, newHello } = this.#options
    const connection = await this.#dials.watch(member, () => host.dialMember(member, newHello()), judged)
    if (connection && isHello(connection.hello)) {
      this.#openedDirectly(connection, true, attempt)
      return true
    }
    if (connection) this.#options.onIncompatible(member)
    connection?.stream.destroy()
    this.#forget(member)
    this.#links.healed(member)
    return false
  }

  #openedDirectly(connection: MemberConnection, isDialler: boolean, attempt: number | undefined): void {
    const { member } = connection
    // Completes any pending attempt, because its dial would otherwise delay the next attempt.
    const overtaken = this.#targets.get(member)?.attempt
    overtaken?.resolve(true)
    this.#forget(member)
    this.#options.opened(connection, { isDialler, isRelayed: false, attempt: overtaken?.id ?? attempt })
    if (!this.#links.isBlackHole(member)) return this.#links.healed(member)
    if (isDialler) return this.#avoidBlackHole(member)
    // The member may have dialled because its own test has passed. If not, it searches for a relay itself.
    this.#paths.forget(member)
    this.#paths.start(member)
  }

  #pathTested(member: string, result: PathResult): void {
    if (result === 'passed') {
      if (this.#links.isBlackHole(member) && !this.#targets.get(member)?.attempt) this.#forget(member)
      return this.#links.clearBlackHole(member)
    }
    this.#links.markBlackHole(member, result === 'confirmed')
    this.#avoidBlackHole(member)
  }

  /** Searches for a relay. The direct connection stays in use until one is found, since small frames still pass. */
  #avoidBlackHole(member: string): void {
    if (this.#options.isDirect(member)) this.#advance(member, this.#target(member))
  }

  /**
   * Detects a broken link that carries no calls. The test opens a hop, which does not affect any session, because a
   * missed probe is usually just a lost packet.
   */
  #testLink(member: string): void {
    const { system, isHearsay } = this.#options
    const isKnown = (): boolean =>
      this.#isClosed ||
      this.#hops.hasDeclined(member) ||
      this.#targets.get(member)?.attempt !== undefined ||
      this.#links.lastRelay(member) !== undefined
    if (isKnown() || this.#tests.has(member) || !isHearsay(member)) return
    const stop = (): void => {
      this.#tests.delete(member)
      disarm()
      cancel()
    }
    const finish = (hop?: Hop): void => {
      stop()
      if (hop) hop.destroy()
      else if (!isKnown()) this.connect(member, undefined).catch(() => {})
    }
    const disarm = system.arm(LINK_TEST_MS, () => finish())
    const cancel = this.#hops.dial(member, finish)
    this.#tests.set(member, stop)
  }

  // Searching for a relay

  #target(member: string): Target {
    return this.#targets.getOrInsertComputed(member, () => ({
      searchAtMs: -Infinity,
      failedSearches: 0,
      triedCount: 0,
    }))
  }

  /**
   * Starts a relay search if one is due, and fails the attempt once both the direct dial and the search have failed or
   * timed out.
   */
  #advance(member: string, target: Target): void {
    const { host, system } = this.#options
    const now = system.now()
    const hasFailed = target.attempt?.fail !== undefined
    if (!liveMember(host, member)) return this.#forget(member)
    const dueAtMs = Math.max(target.searchAtMs, (target.slowSinceMs ?? -Infinity) + SLOW_MEMBER_MS)
    const isDue = dueAtMs <= now
    if (isDue && !target.search) this.#search(member, target)
    const waitMs = (target.search ? target.searchAtMs + SEARCH_WAIT_MS : Math.max(dueAtMs, target.searchAtMs)) - now
    if (hasFailed && (!target.search || waitMs <= 0)) this.#release(target)
    else if (hasFailed || (target.attempt && !target.search)) this.#advanceAfter(member, target, waitMs)
  }

  #advanceAfter(member: string, target: Target, delayMs: number): void {
    target.disarm?.()
    target.disarm = this.#options.system.arm(Math.ceil(delayMs), () => this.#advance(member, target))
  }

  #search(member: string, target: Target): void {
    const { system, isConnected, isDirect } = this.#options
    const candidates = this.#candidates(member, target.triedCount)
    const count = candidates.length
    const backOff = (): void => {
      const delayMs = SEARCH_BACKOFF_MS[Math.min(target.failedSearches++, SEARCH_BACKOFF_MS.length - 1)]!
      target.searchAtMs = system.now() + delayMs
      target.triedCount += count - candidates.length
    }
    if (count === 0) return backOff()
    const done = (found: Found | undefined): void => {
      target.search = undefined
      if (found) return this.#openedThroughRelay(member, found, true)
      backOff()
      if (target.attempt) this.#advance(member, target)
    }
    target.searchAtMs = system.now()
    // A relayed connection that is being replaced may have stalled because the relay's links drop large packets.
    const replacesRelay = target.failedSearches === 0 && isConnected(member) && !isDirect(member)
    const testsPath = replacesRelay || this.#links.isBlackHole(member)
    const search = { target: member, candidates, limit: this.#candidateLimit(target), testsPath, done }
    target.search = new RelaySearch({ ...this.#options, hops: this.#hops, ...search })
  }

  #candidateLimit({ slowSinceMs, failedSearches }: Target): number {
    // A slow member is slow for every relay, and each additional candidate adds to its load.
    if (slowSinceMs !== undefined) return 1
    // The first search is wide, because few members may reach both sides of a link between two zones.
    if (failedSearches > 0) return FEW_CANDIDATES
    const share = Math.floor(SHARED_CANDIDATES / this.#targets.size)
    return Math.max(FEW_CANDIDATES, Math.min(share, MAX_RELAY_CANDIDATES))
  }

  /**
   * Returns the candidate relays for `target`, best first. Those that probes have found always lead, because a probe
   * asks more members than a search. Of the others, the first `skipCount` are moved to the end.
   */
  #candidates(target: string, skipCount: number): string[] {
    const { host, isConnected } = this.#options
    const lastRelay = this.#links.lastRelay(target)
    // Links usually break between whole zones, so a relay to one member probably reaches the next.
    const working = this.#links.relays()
    const rank = (name: string): number => {
      if (this.#targets.has(name) || this.#links.lastRelay(name) !== undefined) return 4
      if (working.has(name)) return name === lastRelay ? 0 : 1
      return isConnected(name) ? 2 : 3
    }
    // Each pair of members has its own pseudorandom order, which spreads the load. Name order would also keep the
    // members of one host or zone together, and they usually fail together.
    const pair = [host.name, target].sort().join('\n')
    const orderOf = (name: string): number => hash(`${pair}\n${name}`)
    const ranked = (host.members?.() ?? [])
      .filter(({ name }) => name !== target && liveMember(host, name) && !this.#hops.hasDeclined(name))
      .map(({ name }) => ({ name, rank: rank(name), order: orderOf(name) }))
      .sort((a, b) => a.rank - b.rank || a.order - b.order)
      .map(({ name }) => name)
    const known = (host.knownRelays?.() ?? []).filter((name) => ranked.includes(name))
    return [...new Set([...known, ...rotated(ranked, skipCount)])]
  }

  /** Detaches the current attempt from the relay search, so that its direct dial alone decides the result. */
  #release(target: Target): void {
    target.disarm?.()
    target.attempt?.fail?.()
    target.attempt = undefined
  }

  #forget(member: string): void {
    const target = this.#targets.get(member)
    if (target === undefined) return
    this.#targets.delete(member)
    target.search?.cancel()
    this.#release(target)
  }

  // Relayed connections

  #acceptHop(connection: MemberConnection): void {
    const { host, system, newHello } = this.#options
    const hop = this.#hops.add(connection, false)
    if (this.#opening.size >= MAX_OPENING_HOPS) return hop.reject('relay-full')
    const disarm = system.arm(HOP_HANDSHAKE_MS, () => hop.reject('relay-timeout'))
    const settle = (): void => {
      disarm()
      this.#opening.delete(hop)
    }
    this.#opening.set(hop, disarm)
    let offer: (Found & { readonly origin: string }) | undefined
    let wasTested = false
    hop.handler = {
      onClose: settle,
      onFrame: (frame) => {
        if (frame.kind === 'echo' && !wasTested) {
          wasTested = true
          return hop.send(frame)
        }
        if (frame.kind === 'black-hole') {
          // Without this notice, the member would answer the relayed connection with a direct one.
          if (liveMember(host, hop.member)) this.#links.markBlackHole(hop.member, false)
          return hop.destroy()
        }
        if (offer && frame.kind === 'confirm') {
          settle()
          return this.#openedThroughRelay(offer.origin, offer, false)
        }
        if (offer || !('member' in frame) || !isHello(frame.hello)) return hop.reject('relay-malformed')
        if (frame.kind === 'connect') {
          settle()
          return this.#relay.connect(hop, frame.member, frame.hello, wasTested)
        }
        if (frame.member === hop.member || !liveMember(host, frame.member) || !liveMember(host, hop.member))
          return hop.reject('relay-unknown-member')
        offer = { hop, origin: frame.member, hello: frame.hello, ownHello: newHello() }
        hop.send({ kind: 'accept', hello: offer.ownHello })
      },
    }
  }

  #openedThroughRelay(member: string, { hop, hello, ownHello }: Found, isDialler: boolean): void {
    const { host, opened } = this.#options
    const address = liveMember(host, member)?.address
    const attempt = this.#targets.get(member)?.attempt
    if (address !== undefined) attempt?.resolve(true)
    this.#forget(member)
    if (address === undefined) return hop.reject('relay-unknown-member')
    const stream = new RelayedStream(hop, address, this.#links.relayed(member, hop))
    if (isDialler) hop.send({ kind: 'confirm' })
    // Each hop has authenticated the label of its own dialler, and the labels differ while a cluster changes its label.
    opened({ member, hello, ownHello, label: '', stream }, { isDialler, isRelayed: true, attempt: attempt?.id })
  }
}

/** A 32-bit hash in which similar texts have unrelated values. */
function hash(text: string): number {
  let state = 0
  for (let at = 0; at < text.length; at++) {
    state = Math.imul(state ^ text.charCodeAt(at), 0x9e3779b1)
    state ^= state >>> 15
  }
  return Math.imul(state, 0x9e3779b1) >>> 0
}

const rotated = <T>(items: readonly T[], by: number): T[] => {
  const at = by % Math.max(1, items.length)
  return [...items.slice(at), ...items.slice(0, at)]
}
