/**
 * Who may join a member. One that reaches beyond loopback must say so with a key, with mutual TLS, or with trusted
 * networks and a label. The rule applies to the transports that open sockets.
 */
import type { OptionProblem } from '@hearsay/runtime'
import type { Exposure } from '@hearsay/transport/internal'
import { CidrList, type Encryption, parseAddress } from '@hearsay/wire'
import { parseIp } from '@hearsay/wire/internal'
import { isLoopback } from '../status/local-member.ts'

/** The networks that are not routed on the Internet, and that clusters use for their hosts and pods. */
const PRIVATE_NETWORKS = [
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '240.0.0.0/4',
  '::1/128',
  'fc00::/7',
]

/** The ways to open a member to other hosts, in the options of a node and of a standalone `Memberlist`. */
export const admissionRemedies = {
  node: "set encryptionKeys to a key that all members share (openssl rand -base64 32), or set allowedCidrs to the trusted networks and label to the cluster's label ('' if it has none). TLS counts if it has a CA",
  standalone:
    "set encryption to { keyring } with a key that all members share, or set allowedCidrs to the trusted networks and label to the cluster's label ('' if it has none). TLS counts if it has a CA",
}

interface AdmissionOptions {
  readonly encryption: Omit<Encryption, 'version'>
  readonly allowedCidrs?: readonly string[] | undefined
  readonly label?: string | undefined
  readonly trustsPrivateNetworks?: boolean | undefined
  readonly isPartOfNode?: boolean | undefined
}

/** Decides which addresses a member may listen on, accept traffic from, and send its state to. */
export class Admission {
  /** The networks from which traffic and members are accepted. */
  readonly allowed: CidrList
  readonly isLoopbackOnly: boolean
  /** Whether the transport opens sockets, and so filters by the true source address. */
  readonly isOnSockets: boolean
  readonly #options: AdmissionOptions
  readonly #exposure: Exposure | undefined
  readonly #isAuthenticated: boolean

  /** `exposure` is `undefined` for a transport that opens no sockets. */
  constructor(options: AdmissionOptions, exposure?: Exposure) {
    const { encryption, allowedCidrs = [], label, trustsPrivateNetworks = false } = options
    const { keyring, verifyIncoming, verifyOutgoing } = encryption
    this.#options = options
    this.#exposure = exposure
    this.isOnSockets = exposure !== undefined
    this.#isAuthenticated =
      (keyring.size > 0 && verifyIncoming !== false && verifyOutgoing !== false) || exposure?.isMutualTls === true
    const isOpen = this.isOnSockets && !this.#isAuthenticated
    const hasNetworks = allowedCidrs.length > 0
    this.allowed = new CidrList(isOpen && trustsPrivateNetworks && !hasNetworks ? PRIVATE_NETWORKS : allowedCidrs)
    this.isLoopbackOnly = isOpen && !trustsPrivateNetworks && !(hasNetworks && label !== undefined)
  }

  /** Returns whether an `ip:port` is in the allowed networks. */
  allows(address: string): boolean {
    if (this.allowed.isEmpty) return true
    const parsed = parseAddress(address)
    return parsed !== undefined && this.allowed.contains(parsed.ip)
  }

  /** Reports the bind addresses and the advertised address that the member may not use. */
  addressProblems(): readonly OptionProblem[] {
    if (!this.isLoopbackOnly) return []
    const { bindIps, advertisedIp } = this.#exposure!
    const isBeyond = (ip: string): boolean => !isLoopbackIp(ip)
    return [
      ...this.#problem('bindAddress', bindIps.find(isBeyond)),
      ...this.#problem('advertiseAddress', [advertisedIp ?? []].flat().find(isBeyond)),
    ]
  }

  /**
   * Reports a seed whose host the member may not join. A name is not looked up, since it may have no address yet: it is
   * accepted only if loopback was asked for, and its addresses are then subject to {@link seedRefusal}.
   */
  hostProblems(path: string, seed: string, host: string): readonly OptionProblem[] {
    if (!this.isLoopbackOnly) return []
    const isLocal = parseIp(host)
      ? isLoopbackIp(host)
      : this.#exposure!.bindIps.length > 0 || /(^|\.)localhost\.?$/i.test(host)
    return isLocal ? [] : this.#problem(path, seed)
  }

  /** Returns why the `ip:port` of a seed must not be sent this member's state, if so. */
  seedRefusal(address: string): string | undefined {
    const ip = parseAddress(address)?.ip
    if (this.isLoopbackOnly && !(ip && isLoopback(ip))) return this.#explain(address)
    // A load balancer in front of the members may be outside their networks, which is safe if they authenticate.
    if (this.#isAuthenticated || this.allows(address)) return undefined
    return this.refusal(`${address} was not contacted`)
  }

  /** Completes a sentence about an address that is outside the allowed networks with the cause and the remedy. */
  refusal(what: string): string {
    const networks = this.#options.allowedCidrs?.length ? 'the allowed networks' : 'the private networks'
    return `${what}, because it is outside ${networks}; if it is trusted, list it in allowedCidrs (-memberlist.allowed-cidr)`
  }

  #problem(path: string, address: string | undefined): readonly OptionProblem[] {
    return address === undefined ? [] : [{ path, message: this.#explain(address) }]
  }

  #explain(address: string): string {
    const { encryption, isPartOfNode } = this.#options
    const note =
      encryption.keyring.size > 0 ? ' (a key counts only while incoming and outgoing gossip are both verified)' : ''
    const remedy = admissionRemedies[isPartOfNode ? 'node' : 'standalone']
    return `${address} is beyond loopback, where anyone could join, read and write${note}: ${remedy}`
  }
}

function isLoopbackIp(text: string): boolean {
  const ip = parseIp(text)
  return ip !== undefined && isLoopback(ip)
}
