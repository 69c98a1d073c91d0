/** Parses the system's name resolution files, `/etc/hosts` and `/etc/resolv.conf`, and their overrides. */

import { isIP } from 'node:net'

/** DNS search domains tried for a name. Further ones are ignored. */
export const MAX_SEARCH_DOMAINS = 32

/** Name servers taken from resolv.conf while `LOCALDOMAIN` or `RES_OPTIONS` is set. glibc has the same limit. */
const MAX_NAME_SERVERS = 3

/** The environment variables that override resolv.conf. */
export interface ResolverVariables {
  /** Replaces the search domains, even if it is empty. */
  readonly LOCALDOMAIN?: string | undefined
  /** Options that apply after those of the file. */
  readonly RES_OPTIONS?: string | undefined
}

const lines = (text: string): string[][] => text.split(/[\r\n]/).map((line) => line.split(/\s+/).filter(Boolean))

/** As in Go and glibc, only whole lines of resolv.conf are comments: the words after a later `#` still count. */
const settings = (text: string): string[][] => lines(text.replace(/^[ \t]*[#;].*|[#;]\S*/gm, ''))

/** Returns the last value of a numeric option in resolv.conf and `RES_OPTIONS`. */
function option(text: string, name: string, { RES_OPTIONS = '' }: ResolverVariables): number | undefined {
  const inFile = settings(text).flatMap(([key, ...values]) => (key === 'options' ? values : []))
  // glibc skips blanks before a number.
  const inVariable = RES_OPTIONS.replace(/:\s+(?=\d)/g, ':').split(/[ \t]/)
  const last = [...inFile, ...inVariable].findLast((value) => value.startsWith(`${name}:`))
  return last === undefined ? undefined : Number.parseInt(last.slice(name.length + 1), 10) || 0
}

const canonical = (name: string): string => name.toLowerCase().replace(/\.$/, '')

/** Returns the path of the system's hosts file. */
export const hostsFile = ({ platform, env }: Pick<NodeJS.Process, 'platform' | 'env'>): string =>
  platform === 'win32' ? `${env.SystemRoot ?? 'C:\\Windows'}\\System32\\drivers\\etc\\hosts` : '/etc/hosts'

/** Addresses of a host in the text of `/etc/hosts`. */
export function addressesInHosts(text: string, host: string): readonly string[] {
  const wanted = canonical(host)
  const found = lines(text.replace(/[#;].*/g, '')).flatMap(([address, ...names]) =>
    names.some((name) => canonical(name) === wanted) && isIP(address!) ? [address!] : [],
  )
  return [...new Set(found)]
}

/** Returns the addresses of the name servers in the text of resolv.conf. */
export const nameServersIn = (text: string): readonly string[] =>
  settings(text)
    .flatMap(([key, address = '']) => (key === 'nameserver' && isIP(address) ? address : []))
    .slice(0, MAX_NAME_SERVERS)

/** Returns the `timeout` option of resolv.conf, kept between its default and its maximum in resolv.conf(5). */
export const queryTimeoutMs = (text: string, variables: ResolverVariables = {}): number =>
  1000 * Math.min(30, Math.max(5, option(text, 'timeout', variables) ?? 0))

/**
 * Returns the fully qualified candidates for a name in lookup order, given the text of `/etc/resolv.conf`. As in Go and
 * glibc, a name with fewer dots than `ndots` is tried with the search domains first, which default to the domain of
 * the local `hostname`. A name that already ends in a search domain is tried as written first, as memberlist does.
 */
export function fullNames(
  text: string,
  name: string,
  hostname = '',
  variables: ResolverVariables = {},
): readonly string[] {
  if (name.endsWith('.')) return [name]
  const line = settings(text).findLast(([key, first]) => (key === 'search' || key === 'domain') && first)
  // As in glibc, a line break ends the variable, and an empty first word stands for the root domain.
  const listed = variables.LOCALDOMAIN?.replace(/\n.*/s, '').split(/[ \t]+/) ?? line?.slice(1)
  const domains = listed?.slice(0, MAX_SEARCH_DOMAINS) ?? [hostname.replace(/^[^.]*/, '')]
  const ndots = Math.min(15, option(text, 'ndots', variables) ?? 1)
  const searched = domains.map((domain) => `${name}.${domain.replace(/^\.|\.$/g, '')}`.replace(/\.$/, ''))
  const isFull = domains.some((domain) => canonical(name).endsWith(`.${canonical(domain)}`))
  const all = isFull || name.split('.').length - 1 >= ndots ? [name, ...searched] : [...searched, name]
  return [...new Set(all)]
}
