/** Finds the address of this host that an interface name or a network in CIDR notation selects. */
import { BlockList, isIP, isIPv4 } from 'node:net'
import { canonicalIp } from '../transport.ts'

/** One address of an interface, as in `os.networkInterfaces()`. */
export interface InterfaceAddress {
  readonly address: string
  readonly internal: boolean
  /** `10.0.0.5/24`, or null if the netmask is not a prefix. */
  readonly cidr: string | null
}

/** The result of `os.networkInterfaces()`. */
export type InterfaceTable = Readonly<Record<string, readonly InterfaceAddress[] | undefined>>

/** The selected address, or a message to append to the option's name. */
export type Selection =
  { readonly ip: string; readonly problem?: undefined } | { readonly ip?: undefined; readonly problem: string }

interface LocalAddress {
  readonly name: string
  readonly ip: string
}

/** Maximum number of addresses listed in a message. */
const MAX_LISTED_ADDRESSES = 8

/**
 * Selects the only address that an interface has, or that this host has in a network. An interface with both IP
 * versions stands for its IPv4 address. Several matches are an error, because a wrong guess leaves the member
 * unreachable.
 */
export function selectAddress(selector: string, interfaces: InterfaceTable): Selection {
  const all = localAddresses(interfaces)
  const quoted = JSON.stringify(selector)
  if (Object.keys(interfaces).length === 0)
    return {
      problem: `must be an IP address, not ${quoted}, because this process cannot list any network interface; in a sandbox, allow AF_NETLINK sockets to select by interface or network`,
    }
  const isInterface = Object.hasOwn(interfaces, selector)
  const matches = isInterface ? ofInterface(selector, all) : inNetwork(selector, all)
  const available = `this host has ${listed(all) || 'no address'}`
  if (matches === undefined)
    return {
      problem: `must be an IP address, a network such as 10.0.1.0/24, or an interface that is up, not ${quoted}; ${available}`,
    }
  const [ip, ...others] = new Set(matches.map((match) => match.ip))
  if (ip === undefined) return { problem: `${quoted} matches no address that other members could use; ${available}` }
  if (others.length === 0) return { ip }
  return { problem: `${quoted} matches several addresses: ${listed(matches)}; use a network that contains only one` }
}

/** Omits IPv6 link-local addresses, which are unusable without a zone that only this host knows. */
const localAddresses = (interfaces: InterfaceTable): LocalAddress[] =>
  Object.entries(interfaces).flatMap(([name, addresses = []]) =>
    addresses.flatMap(({ address }) => {
      const ip = canonicalIp(address)
      return ip === undefined || /^fe[89ab].:/.test(ip) ? [] : { name, ip }
    }),
  )

function ofInterface(name: string, all: readonly LocalAddress[]): LocalAddress[] {
  const own = all.filter((address) => address.name === name)
  const ipv4 = own.filter(({ ip }) => isIPv4(ip))
  return ipv4.length > 0 ? ipv4 : own
}

/** Returns `undefined` if `cidr` is not a network. */
function inNetwork(cidr: string, all: readonly LocalAddress[]): LocalAddress[] | undefined {
  const [, prefix = '', bits] = /^([^%]+)\/(\d{1,3})$/.exec(cidr) ?? []
  const version = isIP(prefix)
  if (version === 0 || Number(bits) > (version === 4 ? 32 : 128)) return undefined
  const family = version === 4 ? 'ipv4' : 'ipv6'
  const network = new BlockList()
  network.addSubnet(prefix, Number(bits), family)
  return all.filter(({ ip }) => isIP(ip) === version && network.check(ip, family))
}

function listed(addresses: readonly LocalAddress[]): string {
  const shown = addresses.slice(0, MAX_LISTED_ADDRESSES).map(({ name, ip }) => `${ip} on ${name}`)
  const omitted = addresses.length - shown.length
  return shown.join(', ') + (omitted > 0 ? ` and ${omitted} more` : '')
}
