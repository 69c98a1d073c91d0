/** What is wrong with this member as others see it, and what to do: they do not reach its address, or another one has its name. */
import { type ProblemFields, type ProblemLogger, ThrottledLogger } from '@hearsay/runtime'
import { parseAddress, parseIp } from '@hearsay/wire'
import type { NodeSystem } from './io/system.ts'
import { isLoopback, isOfHost } from './protocol/local-member.ts'
import type { Member } from './protocol/members.ts'
import type { Reach } from './protocol/reachability.ts'

/** A problem with this member that needs an operator's attention. It is also logged. */
export interface MemberProblem {
  /** The warning code, as logged. See `docs/reference/errors.md`. */
  readonly code: ProblemFields['code']
  /** Describes the problem and its remedy. */
  readonly message: string
}

/** Two living members have one name. */
export const nameInUse: Pick<MemberProblem, 'code'> = { code: 'HEARSAY_NAME_IN_USE' }

/** So long after the last proof that another living member has the name, that is still a problem. Proofs come with push/pulls. */
const NAME_PROBLEM_MS = 5 * 60_000

/** Remembers which other member has the name of this one. */
export class OwnName {
  readonly #clock: Pick<NodeSystem, 'now'>
  #other: { readonly message: string; readonly untilMs: number } | undefined

  constructor(clock: Pick<NodeSystem, 'now'>) {
    this.#clock = clock
  }

  /** Another member with this name has answered at `claimedBy`. */
  shared({ name, address, claimedBy }: Pick<Member, 'name' | 'address'> & { readonly claimedBy: string }): void {
    const message =
      `the name ${name} is also used by the live member at ${claimedBy}, so some members reject this one at ${address}; ` +
      'give each member a unique name'
    this.#other = { message, untilMs: this.#clock.now() + NAME_PROBLEM_MS }
  }

  get problem(): MemberProblem | undefined {
    if (!this.#other || this.#clock.now() > this.#other.untilMs) return undefined
    return { ...nameInUse, message: this.#other.message }
  }
}

/** How the application sets up its transport: through the options of `createNode`, or by creating it for a `Memberlist`. */
const transportRemedies = {
  node: {
    advertise: 'advertiseAddress, -memberlist.advertise-addr',
    useTcp: "set transport: 'tcp' (-memberlist.transport=tcp)",
  },
  standalone: { advertise: 'advertiseAddress of the transport', useTcp: 'use tcpTransport()' },
}

/** Knows whether others can reach the address that this member advertises. */
export class AdvertisedAddress {
  readonly #advertised: string
  readonly #ip: Uint8Array
  readonly #hostAddresses: (() => readonly string[]) | undefined
  readonly #warnings: ThrottledLogger
  readonly #remedies: typeof transportRemedies.node
  /** Whether the host had the address at the start. Otherwise it belongs to a router or a load balancer. */
  readonly #wasOfHost: boolean
  /** Whether the host had an address at the start that others may reach. */
  readonly #hadNetwork: boolean
  #reach: Reach = 'reached'
  /** A member on another host that has connected, while this one advertises loopback. */
  #remote: string | undefined
  #warnedOf: MemberProblem['code'] | undefined

  /** `advertised`: `ip:port`. */
  constructor(
    advertised: string,
    system: Pick<NodeSystem, 'now' | 'hostAddresses'>,
    logger: ProblemLogger | undefined,
    isPartOfNode: boolean,
  ) {
    this.#advertised = advertised
    this.#remedies = transportRemedies[isPartOfNode ? 'node' : 'standalone']
    this.#ip = parseAddress(advertised)!.ip
    this.#hostAddresses = system.hostAddresses
    this.#warnings = new ThrottledLogger(system, logger)
    this.#wasOfHost = isOfHost(this.#ip, this.#hostAddresses?.() ?? [])
    this.#hadNetwork = this.#outerAddresses.length > 0
  }

  /**
   * Whether a member at an endpoint could not reach this one: it is on another host, and this one advertises loopback. Always false when the
   * addresses of this host are unknown.
   */
  isOutOfReachFrom(endpoint: string): boolean {
    if (!isLoopback(this.#ip) || !this.#hostAddresses) return false
    const other = parseAddress(endpoint)
    return other !== undefined && !isLoopback(other.ip) && !isOfHost(other.ip, this.#hostAddresses())
  }

  /** Why members on other hosts are not joined. */
  get loopbackProblem(): string {
    if (!this.#hadNetwork)
      return `this member advertises ${this.#advertised} because the machine had no network at startup; restart this process once the network is up`
    return (
      `this member advertises ${this.#advertised}, which other hosts cannot reach; set the advertised address ` +
      `(${this.#remedies.advertise}) to a reachable one, and listen on it`
    )
  }

  /** Somebody has connected. On another host, they hear of an address that leads each of them to its own host. */
  connectedFrom(endpoint: string): void {
    if (this.#remote !== undefined || !this.isOutOfReachFrom(endpoint)) return
    this.#remote = endpoint
    this.check()
  }

  /** What the machine has found out. */
  changed(reach: Reach): void {
    this.#reach = reach
    this.check()
  }

  /** Warns if something is wrong that was not before. To be called when members do not answer: this machine may be the reason. */
  check(): void {
    const problem = this.problem
    const from = this.#remote && { from: this.#remote }
    if (problem && problem.code !== this.#warnedOf)
      this.#warnings.warn(problem.code, problem.message, { code: problem.code, ...from })
    this.#warnedOf = problem?.code
  }

  /** What is wrong now. */
  get problem(): MemberProblem | undefined {
    const advertised = this.#advertised
    if (this.#isGone)
      return {
        code: 'HEARSAY_ADDRESS_GONE',
        message:
          `this machine no longer has the advertised address ${advertised.replace(/:\d+$/, '')}${this.#others}; ` +
          'restart this process, and update the advertised address if it is configured explicitly',
      }
    if (this.#reach === 'no-packets')
      return {
        code: 'HEARSAY_PACKETS_BLOCKED',
        message:
          `other members connect to this one at ${advertised}, but their packets do not arrive; open the port for UDP too, ` +
          `or ${this.#remedies.useTcp} on all members, which needs no UDP`,
      }
    if (this.#reach === 'unknown')
      return {
        code: 'HEARSAY_MEMBER_NOT_ACCEPTED',
        message:
          `other members reply to this one but do not admit it to their cluster; their allowed networks (allowedCidrs, -memberlist.allowed-cidr) may exclude ` +
          `${advertised}, or their application rejects it`,
      }
    if (this.#remote !== undefined)
      return {
        code: 'HEARSAY_ADVERTISED_ADDRESS_LOCAL',
        message: `a member on another host has connected, but ${this.loopbackProblem}`,
      }
    if (this.#reach === 'reached') return undefined
    return {
      code: 'HEARSAY_MEMBER_UNREACHABLE',
      message:
        `other members cannot reach this one at ${advertised} and declare it dead${this.#others}; set the advertised address ` +
        `(${this.#remedies.advertise}) to one that they can reach, and open its port for UDP and TCP`,
    }
  }

  get #isGone(): boolean {
    return this.#wasOfHost && !isOfHost(this.#ip, this.#hostAddresses?.() ?? [])
  }

  /** The addresses of this machine that others may reach. */
  get #outerAddresses(): readonly string[] {
    return (this.#hostAddresses?.() ?? []).filter((address) => {
      const ip = parseIp(address)
      return ip && !isLoopback(ip) && !/^fe[89ab]/i.test(address)
    })
  }

  /** The ones that it could advertise instead. */
  get #others(): string {
    const found = this.#outerAddresses.filter((address) => !isOfHost(this.#ip, [address]))
    return found.length > 0 ? ` (this machine has ${found.slice(0, MAX_NAMED_ADDRESSES).join(', ')})` : ''
  }
}

/** Local addresses listed in a warning. */
const MAX_NAMED_ADDRESSES = 4
