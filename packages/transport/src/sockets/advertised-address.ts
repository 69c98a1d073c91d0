/** Chooses the address that this member advertises to its peers. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { BlockList, isIP, isIPv4, isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { listInterfaces } from '@hearsay/runtime/internal'
import { TransportError } from '../errors.ts'
import { canonicalIp } from '../transport.ts'
import { type InterfaceAddress, type InterfaceTable, selectAddress } from './interface-address.ts'

export interface AdvertiseChoice {
  /** The configured IP address, interface name or network. Default: chosen automatically. */
  readonly advertiseAddress?: string | undefined
  /** The bound IP addresses in canonical form. `0.0.0.0` and `::` mean every interface. */
  readonly bindAddress: string | readonly string[]
  readonly interfaces: InterfaceTable
  /** See {@link hostDefaultRouteIp}. */
  readonly defaultRouteIp?: string | undefined
  /** The local source addresses of the routes to the seeds; see {@link hostIpTowards}. */
  readonly seedRouteIps?: readonly string[] | undefined
}

/**
 * Chooses the IP address to advertise. In order of preference:
 *
 * 1. The configured address, or the one that the configured interface or network selects.
 * 2. The first bound address, unless all interfaces are bound.
 * 3. The source address of the route to the first seed.
 * 4. A private address of a bound interface, preferring the default route, then IPv4, then the larger network.
 * 5. The source address of the default route.
 * 6. Any other address of a bound interface, with container bridges last.
 * 7. Loopback, if the host has no network.
 *
 * Throws a {@link TransportError} with code `INVALID_ADDRESS` if the configured address is unusable, or
 * `NO_ADVERTISABLE_ADDRESS` if there is no candidate.
 */
export function chooseAdvertiseIp(choice: AdvertiseChoice): string {
  const { advertiseAddress, bindAddress, interfaces, defaultRouteIp, seedRouteIps = [] } = choice
  const bound = typeof bindAddress === 'string' ? [bindAddress] : bindAddress
  if (advertiseAddress) return configuredIp(advertiseAddress, bound, interfaces)
  const first = bound[0] ?? '0.0.0.0'
  if (!isWildcard(first)) return first
  const reachable = (ip: string) => isCovered(ip, bound)
  const candidates = rank(interfaces, defaultRouteIp).filter((candidate) => reachable(candidate.ip))
  const route = defaultRouteIp === undefined ? undefined : canonicalIp(defaultRouteIp)
  const towardsSeeds = seedRouteIps.flatMap((ip) => canonicalIp(ip) ?? [])
  const chosen =
    towardsSeeds.find((ip) => reachable(ip) && !contains(hostOnly, ip)) ??
    candidates.find(({ ip, isBridge }) => !isBridge && contains(privateRanges, ip))?.ip ??
    (route !== undefined && reachable(route) && !contains(hostOnly, route) ? route : undefined) ??
    candidates[0]?.ip
  if (chosen !== undefined) return chosen
  // Without a list of interfaces, only a route shows that the host has a network.
  const isRouted =
    Object.keys(interfaces).length === 0 && [route, ...towardsSeeds].some((ip) => ip && !contains(hostOnly, ip))
  if (!isRouted && !hasNetwork(interfaces)) return reachable('127.0.0.1') ? '127.0.0.1' : '::1'
  if (isRouted || rank(interfaces, undefined).length > 0)
    throw new TransportError(
      'NO_ADVERTISABLE_ADDRESS',
      `This host has no address of the same IP version as ${bound.join(', ')}: set bindAddress to ::, which covers both versions.`,
    )
  throw new TransportError(
    'NO_ADVERTISABLE_ADDRESS',
    `No interface has an address that peers could use while ${bound.join(', ')} is bound: set advertiseAddress, or bind a specific address.`,
  )
}

/** Returns whether sockets bound to these addresses receive what is sent to `ip`. */
function isCovered(ip: string, bound: readonly string[]): boolean {
  if (bound.includes(ip)) return true
  if (!isIPv4(ip)) return bound.includes('::')
  // `::` covers both address families, unless an IPv4 address is also bound.
  return bound.includes('0.0.0.0') || (bound.includes('::') && !bound.some((each) => isIPv4(each)))
}

/** Returns whether a bind address means all interfaces. */
export const isWildcard = (ip: string): boolean => ip === '0.0.0.0' || ip === '::'

/** Returns the interfaces of this host, or none if they cannot be listed. */
export const hostInterfaces = (): InterfaceTable => listInterfaces(networkInterfaces, {})

/** Whether an interface other than loopback has an address that is valid outside of its link. */
const hasNetwork = (interfaces: InterfaceTable): boolean =>
  Object.values(interfaces).some((addresses) =>
    addresses?.some(({ address, internal }) => {
      const ip = canonicalIp(address)
      return !internal && ip !== undefined && !contains(hostOnly, ip)
    }),
  )

/**
 * Returns the default bind address: `0.0.0.0`, or the dual-stack `::` if an IPv6 address is advertised or the host has
 * only IPv6. A host without IPv6 cannot bind `::`.
 */
export function defaultBindIp(advertiseAddress: string | undefined, interfaces: InterfaceTable): '0.0.0.0' | '::' {
  const all = Object.values(interfaces).flatMap((addresses) => addresses ?? [])
  if (all.length > 0 && all.every(({ address }) => isIPv4(address))) return '0.0.0.0'
  if (advertiseAddress)
    return isIPv6(canonicalIp(advertiseAddress) ?? selectAddress(advertiseAddress, interfaces).ip ?? '')
      ? '::'
      : '0.0.0.0'
  const candidates = rank(interfaces, undefined)
  return candidates.length > 0 && candidates.every(({ ip }) => !isIPv4(ip)) && !all.some(isOutsideIpv4)
    ? '::'
    : '0.0.0.0'
}

const isOutsideIpv4 = ({ address, internal }: InterfaceAddress): boolean => !internal && isIPv4(address)

/**
 * Validates a user-supplied IP address. Returns a message to append to the option's name, or `undefined` if the address
 * is valid.
 */
export function ipProblem(text: string): string | undefined {
  if (isIP(text) > 0) return undefined
  const bare = bareIp(text)
  return `must be an IP address, not ${JSON.stringify(text)}${bare === undefined ? '' : `; write ${bare}`}`
}

/** Returns the IP address in a text that adds brackets or a port to one. */
function bareIp(text: string): string | undefined {
  const bare = /^\[(.*)\](?::\d+)?$/.exec(text)?.[1] ?? /^([\d.]+):\d+$/.exec(text)?.[1]
  return bare !== undefined && isIP(bare) > 0 ? bare : undefined
}

/** Like {@link ipProblem}, but for an advertised address, which must not be a wildcard. */
export const toldIpProblem = (text: string): string | undefined =>
  ipProblem(text) ??
  (isWildcard(canonicalIp(text) ?? '')
    ? `must be an address that others can connect to, and ${text} is a wildcard that is only valid for listening; omit it, or use an address of this host`
    : undefined)

/**
 * Like {@link toldIpProblem}, but also accepts an interface name or a network that selects exactly one address of this
 * host.
 */
export const advertiseAddressProblem = (text: string): string | undefined =>
  isIP(text) > 0 || bareIp(text) !== undefined ? toldIpProblem(text) : selectAddress(text, hostInterfaces()).problem

/**
 * Returns the source address of this host's default route, if any. It connects a UDP socket to an address reserved for
 * documentation, which sends no packet.
 */
export const hostDefaultRouteIp = async (): Promise<string | undefined> =>
  (await hostIpTowards('203.0.113.1')) ?? (await hostIpTowards('2001:db8::1'))

/**
 * Returns the local source address of the route to `ip`, if there is a route. It connects a UDP socket, which sends no
 * packet.
 */
export async function hostIpTowards(ip: string): Promise<string | undefined> {
  const socket = createSocket(isIPv4(ip) ? 'udp4' : 'udp6').on('error', () => {})
  try {
    const connected = once(socket, 'connect')
    socket.connect(9, ip)
    await connected
    return socket.address().address
  } catch {
    return undefined
  } finally {
    socket.close()
  }
}

function configuredIp(text: string, bound: readonly string[], interfaces: InterfaceTable): string {
  const invalid = (problem: string) => new TransportError('INVALID_ADDRESS', `advertiseAddress ${problem}.`, text)
  const quoted = JSON.stringify(text)
  const literal = canonicalIp(text)
  if (literal !== undefined) {
    if (!isWildcard(literal)) return literal
    throw invalid(`must be the IP address that peers use to reach this host, and ${quoted} is not one`)
  }
  const { ip, problem } = selectAddress(text, interfaces)
  if (ip === undefined) throw invalid(problem)
  // A literal address may belong to a router that forwards the port, but a selected one belongs to this host.
  if (isCovered(ip, bound)) return ip
  throw invalid(`${quoted} selects ${ip}, but only ${bound.join(', ')} is bound; omit bindAddress, or add ${ip} to it`)
}

interface Candidate {
  readonly ip: string
  readonly onDefaultRoute: boolean
  readonly prefixBits: number
  /** Whether the address belongs to a host-internal network of containers or virtual machines. */
  readonly isBridge: boolean
}

/** Names that container engines and hypervisors give to their bridges, on Linux, macOS and Windows. */
const bridgeNames =
  /^(docker|podman|nerdctl|br-|virbr|lxcbr|lxdbr|incusbr|cni|cbr|kube-|flannel|cali|cilium|weave|veth|vnet|vmnet|vboxnet|bridge\d|vEthernet \((WSL|Default Switch|nat\))|VMware Network Adapter|VirtualBox Host-Only)/

function rank(interfaces: InterfaceTable, defaultRouteIp: string | undefined): Candidate[] {
  const candidates: Candidate[] = []
  for (const [name, addresses] of Object.entries(interfaces)) {
    const onDefaultRoute = addresses?.some(({ address }) => address === defaultRouteIp) ?? false
    const isBridge = !onDefaultRoute && bridgeNames.test(name)
    for (const { address, internal, cidr } of addresses ?? []) {
      const ip = canonicalIp(address)
      if (ip === undefined || internal || contains(notForwardable, ip)) continue
      candidates.push({ ip, onDefaultRoute, prefixBits: Number(cidr?.split('/')[1] ?? 128), isBridge })
    }
  }
  return candidates.sort(
    (a, b) =>
      Number(b.onDefaultRoute) - Number(a.onDefaultRoute) ||
      Number(a.isBridge) - Number(b.isBridge) ||
      Number(isIPv4(b.ip)) - Number(isIPv4(a.ip)) ||
      a.prefixBits - b.prefixBits,
  )
}

function ranges(cidrs: string): BlockList {
  const list = new BlockList()
  for (const cidr of cidrs.split(' ')) {
    const [net = '', bits] = cidr.split('/')
    list.addSubnet(net, Number(bits), isIPv4(net) ? 'ipv4' : 'ipv6')
  }
  return list
}

const contains = (list: BlockList, ip: string): boolean =>
  list.check(ip.split('%')[0] ?? ip, isIPv4(ip) ? 'ipv4' : 'ipv6')

/** Address ranges that are valid only on this host or link. */
const LOCAL = '0.0.0.0/8 127.0.0.0/8 169.254.0.0/16 ::/128 ::1/128 fe80::/10'
const hostOnly = ranges(LOCAL)

/** Address ranges that routers do not forward, and that peers in other networks therefore cannot reach. */
const notForwardable = ranges(
  `${LOCAL} 192.0.0.0/24 192.0.2.0/24 198.51.100.0/24 203.0.113.0/24 240.0.0.0/4 2001:db8::/32 2001:10::/28`,
)

/** Private address ranges, per RFC 6890. */
const privateRanges = ranges(
  '10.0.0.0/8 100.64.0.0/10 172.16.0.0/12 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 64:ff9b::/96 2002::/16 fc00::/7',
)
