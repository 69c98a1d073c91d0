/** IP addresses as bytes and as strings, and lists of networks in CIDR notation. */

import { isIPv4 } from 'node:net'
import { assertBytes } from './byte-arguments.ts'

/** Returns whether `ip` is an IPv4-mapped IPv6 address, such as `::ffff:10.0.0.1`. */
const isMapped = (ip: Uint8Array): boolean =>
  ip.length === 16 && ip[10] === 0xff && ip[11] === 0xff && ip.subarray(0, 10).every((byte) => byte === 0)

/** Returns the 4-byte form of an IPv4 or IPv4-mapped address. IPv6 addresses are returned unchanged. */
export const canonicalIp = (ip: Uint8Array): Uint8Array => (isMapped(ip) ? ip.subarray(12) : ip)

/** Returns the 16-byte IPv4-mapped form of an IPv4 address, as Go often uses. IPv6 addresses are returned unchanged. */
export const mappedIp = (ip: Uint8Array): Uint8Array =>
  ip.length === 4 ? Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, ...ip) : ip

/** Formats an address as `10.0.0.1:7946` or `[2001:db8::1]:7946`. An `ip` of any other length is shown in hex. */
export function formatAddress(ip: Uint8Array, port: number): string {
  assertBytes(ip, 'ip')
  const canonical = canonicalIp(ip)
  if (canonical.length === 4) return `${canonical[0]}.${canonical[1]}.${canonical[2]}.${canonical[3]}:${port}`
  if (canonical.length === 16) return `${formatIpv6(canonical)}:${port}`
  return `?${canonical.toHex()}:${port}`
}

/**
 * Returns whether `text` equals the result of {@link formatAddress}. It runs for every ping, so IPv4 addresses are
 * compared without allocating a string.
 */
export function isAddressText(text: string, ip: Uint8Array, port: number): boolean {
  if (ip.length !== 4) return text === formatAddress(ip, port)
  let at = 0
  for (let index = 0; index < 4; index++) {
    at = pastDigits(text, at, ip[index]!)
    if (text.charCodeAt(at++) !== (index < 3 ? DOT : COLON)) return false
  }
  return pastDigits(text, at, port) === text.length
}

const DOT = 46
const COLON = 58
const ZERO = 48

/**
 * Returns the offset after the decimal number at `at`, or an offset beyond the string if that number is not `value`.
 */
function pastDigits(text: string, at: number, value: number): number {
  let end = at
  let read = 0
  for (; end < text.length; end++) {
    const digit = text.charCodeAt(end) - ZERO
    if (digit < 0 || digit > 9) break
    read = read * 10 + digit
  }
  const isPadded = end > at + 1 && text.charCodeAt(at) === ZERO
  return read === value && end > at && !isPadded ? end : text.length + 1
}

/** The inverse of {@link formatAddress}. Returns `undefined` unless `text` is an IP address with a port. */
export function parseAddress(text: string): { readonly ip: Uint8Array; readonly port: number } | undefined {
  const match = /^(?:\[([0-9a-f:.]+)\]|([0-9.]+)):(\d{1,5})$/i.exec(text)
  if (!match) return undefined
  const ip = match[1] === undefined ? parseIpv4(match[2]!) : parseIpv6(match[1])
  const port = Number(match[3])
  return ip === undefined || port > 65_535 ? undefined : { ip: canonicalIp(ip), port }
}

/** Parses an IP address without brackets or port. Returns `undefined` if it is invalid. */
export function parseIp(text: string): Uint8Array | undefined {
  const ip = text.includes(':') ? parseIpv6(text) : parseIpv4(text)
  return ip && canonicalIp(ip)
}

const parseIpv4 = (text: string): Uint8Array | undefined =>
  isIPv4(text) ? new Uint8Array(text.split('.').map(Number)) : undefined

/**
 * Returns an IPv6 address in brackets and in the form of RFC 5952, or `undefined` if it is invalid. The URL parser also
 * rewrites a trailing IPv4 part as two groups, and `net.isIPv6` would cost each start milliseconds to compile.
 */
const normalizeIpv6 = (text: string): string | undefined =>
  /^[\da-f:.]+$/i.test(text) ? URL.parse(`http://[${text}]`)?.hostname : undefined

function parseIpv6(text: string): Uint8Array | undefined {
  const halves = normalizeIpv6(text)?.slice(1, -1).split('::')
  if (!halves) return undefined
  const [head = [], tail = []] = halves.map((half) => half.match(/\w+/g) ?? [])
  const ip = new Uint8Array(16)
  const zeros = Array<string>(8 - head.length - tail.length).fill('0')
  for (const [index, group] of [...head, ...zeros, ...tail].entries()) {
    const value = Number.parseInt(group, 16)
    ip[2 * index] = value >> 8
    ip[2 * index + 1] = value & 0xff
  }
  return ip
}

/** Formats an IPv6 address in brackets. */
function formatIpv6(ip: Uint8Array): string {
  const groups: string[] = []
  for (let at = 0; at < 16; at += 2) groups.push(((ip[at]! << 8) | ip[at + 1]!).toString(16))
  return normalizeIpv6(groups.join(':'))!
}

interface Network {
  readonly ip: Uint8Array
  readonly prefixBits: number
}

/** An allowlist of networks. An empty list contains every address. */
export class CidrList {
  readonly #networks: readonly Network[]

  /**
   * Accepts CIDR notation such as `10.0.0.0/8` or `2001:db8::/32`. Throws a `RangeError` for anything else; see
   * {@link cidrProblem}.
   */
  constructor(networks: readonly string[]) {
    this.#networks = networks.map((text) => {
      const network = parseCidr(text)
      if (typeof network === 'string') throw new RangeError(network)
      return network
    })
  }

  get isEmpty(): boolean {
    return this.#networks.length === 0
  }

  /** Returns whether any of the networks contains this 4-byte or 16-byte address. */
  contains(ip: Uint8Array): boolean {
    if (this.#networks.length === 0) return true
    const address = canonicalIp(ip)
    return this.#networks.some((network) => covers(network, address))
  }

  /** Like {@link contains}, for an address string without a port. Returns false if it is not an IP address. */
  containsText(ip: string): boolean {
    const address = parseIp(ip)
    return address !== undefined && this.contains(address)
  }
}

/** Validates a network in CIDR notation. Returns an error message, or `undefined` if it is valid. */
export function cidrProblem(text: string): string | undefined {
  const network = parseCidr(text)
  return typeof network === 'string' ? network : undefined
}

function parseCidr(text: string): Network | string {
  const [address = '', prefix, ...rest] = text.split('/')
  const ip = parseIp(address)
  if (ip === undefined)
    return `${JSON.stringify(text)} is not a network; use CIDR notation, such as 10.0.0.0/8 or 2001:db8::/32`
  if (prefix === undefined)
    return `${JSON.stringify(text)} has no prefix length; for one address write ${text}/${8 * ip.length}`
  const bits = Number(prefix)
  if (rest.length > 0 || !/^\d{1,3}$/.test(prefix) || bits > 8 * ip.length)
    return `${JSON.stringify(text)} must end with a prefix length from 0 to ${8 * ip.length}`
  return { ip, prefixBits: bits }
}

/**
 * Runs for each packet. `net.BlockList` takes many times as long, and unlike Go it finds
 * IPv4 addresses in IPv6 networks such as `::/0`.
 */
function covers({ ip, prefixBits }: Network, address: Uint8Array): boolean {
  if (address.length !== ip.length) return false
  const wholeBytes = prefixBits >> 3
  for (let index = 0; index < wholeBytes; index++) if (address[index] !== ip[index]) return false
  const restBits = prefixBits & 7
  return restBits === 0 || (address[wholeBytes]! ^ ip[wholeBytes]!) >> (8 - restBits) === 0
}
