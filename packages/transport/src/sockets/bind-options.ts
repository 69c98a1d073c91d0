/** The options that determine where a socket-based transport listens, and whom it admits. */
import { type Checks, callable, checkedLater, count, each } from '@hearsay/runtime/internal'
import type { PortRange } from '../transport.ts'

/** Options common to all socket-based transports. */
export interface BindOptions {
  /**
   * IP addresses to listen on, all with the same port. `::` means all interfaces of both families, or only IPv6 if an
   * IPv4 address is also listed. Default: `127.0.0.1` for a member without a key, mutual TLS, or `allowedCidrs` and a
   * `label`. Otherwise `0.0.0.0` (all IPv4 interfaces), or `::` if the advertised address is IPv6 or the host has only
   * IPv6.
   */
  readonly bindAddress?: string | readonly string[] | undefined
  /** Port to listen on. Default 7946; 0 picks a free one. */
  readonly bindPort?: number | undefined
  /**
   * Replaces `bindPort` when several processes share a host. The member listens on the first free port of the range (at
   * most 256 ports), and joins the members on all ports of the range, on its own host and on its seeds' hosts. Default:
   * none.
   */
  readonly bindPortRange?: PortRange | undefined
  /**
   * IP address that peers should use. An interface name (`eth1`) or a network (`10.0.1.0/24`, `fd00::/64`) selects the
   * one address that this host has there; of an interface with both IP versions, the IPv4 address. Default: the first
   * bound address, the source address of the route to the seeds, or an interface address.
   */
  readonly advertiseAddress?: string | undefined
  /** Port that peers should use. Default: the bound port, which 0 also selects. */
  readonly advertisePort?: number | undefined
  /**
   * Maximum number of inbound connections. Above it, the oldest connection of the host with the most connections is
   * closed and counted as `too-many-connections`. Persistent connections between hearsay members have a separate limit
   * of 8192. Default 1024.
   */
  readonly maxInboundConnections?: number | undefined
  /**
   * Returns whether to accept packets and connections from an IP address, given in canonical form without a zone.
   * Rejected traffic is dropped and counted as `not-allowed`. Must not throw. Default: all are accepted.
   */
  readonly allows?: ((ip: string) => boolean) | undefined
  /**
   * Returns the IP addresses of the seeds. Called only when the advertised address must be chosen automatically.
   * Default: none.
   */
  readonly seedIps?: (() => Promise<readonly string[]>) | undefined
}

export const bindChecks: Checks<BindOptions> = {
  ...each(['bindAddress', 'bindPort', 'bindPortRange', 'advertiseAddress', 'advertisePort'], checkedLater),
  maxInboundConnections: count(1),
  allows: callable,
  seedIps: callable,
}

/** memberlist's default port. */
export const defaultPort = 7946
