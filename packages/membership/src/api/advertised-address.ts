/** Diagnoses why peers cannot reach the address that this member advertises, and suggests remedies. */
import { type ProblemLogger, ThrottledLogger } from '@hearsay/runtime'
import { parseAddress } from '@hearsay/wire'
import { parseIp } from '@hearsay/wire/internal'
import type { NodeSystem } from '../options/system.ts'
import { isLoopback, isOfHost } from '../status/local-member.ts'
import type { Reach } from '../types/inputs-effects.ts'
import type { MemberProblem } from '../types/problems.ts'

/**
 * Remedy texts, depending on whether the transport is configured through `createNode` or created for a standalone
 * `Memberlist`.
 */
const transportRemedies = {
  node: {
    advertise: 'advertiseAddress, -memberlist.advertise-addr',
    useTcp: "set transport: 'tcp' (-memberlist.transport=tcp)",
  },
  standalone: { advertise: 'advertiseAddress of the transport', useTcp: 'use tcpTransport()' },
}

/** Tracks whether peers can reach the address that this member advertises. */
export class AdvertisedAddress {
  readonly #advertised: string
  readonly #ip: Uint8Array
  readonly #hostAddresses: (() => readonly string[]) | undefined
  readonly #warnings: ThrottledLogger
  readonly #remedies: typeof transportRemedies.node
  /** Whether the address was local to this host at startup. If not, it belongs to a router or a load balancer. */
  readonly #wasLocal: boolean
  /** Whether the host had an externally reachable address at startup. */
  readonly #hadNetwork: boolean
  #reach: Reach = 'reached'
  /** The endpoint of a member on another host that connected while this member advertises loopback. */
  #remote: string | undefined
  #warnedOf: MemberProblem['code'] | undefined

  /** `advertised` is the advertised address, as `ip:port`. */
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
    this.#wasLocal = isOfHost(this.#ip, this.#hostAddresses?.() ?? [])
    // A list without even loopback means that the interfaces are hidden.
    this.#hadNetwork = this.#externalAddresses.length > 0 || this.#hostAddresses?.().length === 0
  }

  /**
   * Returns whether `endpoint` is on another host while this member advertises loopback, so that it cannot reach this
   * member. Always false if the addresses of this host are unknown.
   */
  isOutOfReachFrom(endpoint: string): boolean {
    if (!isLoopback(this.#ip) || !this.#hostAddresses) return false
    const other = parseAddress(endpoint)
    return other !== undefined && !isLoopback(other.ip) && !isOfHost(other.ip, this.#hostAddresses())
  }

  /** The message that explains why members on other hosts are not joined. */
  get loopbackProblem(): string {
    if (!this.#hadNetwork)
      return `this member advertises ${this.#advertised} because the machine had no network at startup; restart this process once the network is up`
    return (
      `this member advertises ${this.#advertised}, which other hosts cannot reach; set the advertised address ` +
      `(${this.#remedies.advertise}) to a reachable one, and listen on it`
    )
  }

  /**
   * Records an inbound connection. A peer on another host would receive a loopback address, which leads back to its own
   * host.
   */
  connectedFrom(endpoint: string): void {
    if (this.#remote !== undefined || !this.isOutOfReachFrom(endpoint)) return
    this.#remote = endpoint
    this.check()
  }

  /** Records the reachability reported by the state machine. */
  changed(reach: Reach): void {
    this.#reach = reach
    this.check()
  }

  /** Logs a warning if a new problem has appeared. Call it when a probe fails, since the cause may be on this host. */
  check(): void {
    const problem = this.problem
    const from = this.#remote && { from: this.#remote }
    if (problem && problem.code !== this.#warnedOf)
      this.#warnings.warn(problem.code, problem.message, { code: problem.code, ...from })
    this.#warnedOf = problem?.code
  }

  /** The current problem with the advertised address, if any. */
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
        `(${this.#remedies.advertise}) to one that they can reach, or to its interface name or network, ` +
        'such as eth0 or 10.0.1.0/24, and open its port for UDP and TCP',
    }
  }

  get #isGone(): boolean {
    return this.#wasLocal && !isOfHost(this.#ip, this.#hostAddresses?.() ?? [])
  }

  /** The addresses of this host, excluding loopback and IPv6 link-local ones. */
  get #externalAddresses(): readonly string[] {
    return (this.#hostAddresses?.() ?? []).filter((address) => {
      const ip = parseIp(address)
      return ip && !isLoopback(ip) && !/^fe[89ab]/i.test(address)
    })
  }

  /** A message fragment that lists the addresses this member could advertise instead. */
  get #others(): string {
    const found = this.#externalAddresses.filter((address) => !isOfHost(this.#ip, [address]))
    return found.length > 0 ? ` (this machine has ${found.slice(0, MAX_NAMED_ADDRESSES).join(', ')})` : ''
  }
}

/** Local addresses listed in a warning. */
const MAX_NAMED_ADDRESSES = 4
