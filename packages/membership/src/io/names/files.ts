/** Parses the system's name resolution files, `/etc/hosts` and `/etc/resolv.conf`. */

import { isIP } from 'node:net'

/** DNS search domains tried for a name. Further ones are ignored. */
export const MAX_SEARCH_DOMAINS = 32

const lines = (text: string): string[][] => text.split(/[\r\n]/).map((line) => line.split(/\s+/).filter(Boolean))

/** As in Go and glibc, only whole lines of resolv.conf are comments: the words after a later `#` still count. */
const settings = (text: string): string[][] => lines(text.replace(/^[ \t]*[#;].*|[#;]\S*/gm, ''))

/** Returns the last value of a numeric option of resolv.conf. */
function option(text: string, name: string): number | undefined {
  const all = settings(text).flatMap(([key, ...values]) => (key === 'options' ? values : []))
  const last = all.findLast((value) => value.startsWith(`${name}:`))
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

/** Returns the `timeout` option of resolv.conf, kept between its default and its maximum in resolv.conf(5). */
export const queryTimeoutMs = (text: string): number => 1000 * Math.min(30, Math.max(5, option(text, 'timeout') ?? 0))

/**
 * Returns the fully qualified candidates for a name in lookup order, given the text of `/etc/resolv.conf`. As in Go and
 * glibc, a name with fewer dots than `ndots` is tried with the search domains first, which default to the domain of
 * the local `hostname`. A name that already ends in a search domain is tried as written first, as memberlist does.
 */
export function fullNames(text: string, name: string, hostname = ''): readonly string[] {
  if (name.endsWith('.')) return [name]
  const line = settings(text).findLast(([key, first]) => (key === 'search' || key === 'domain') && first)
  const domains = line?.slice(1, 1 + MAX_SEARCH_DOMAINS) ?? [hostname.replace(/^[^.]*/, '')]
  const ndots = Math.min(15, option(text, 'ndots') ?? 1)
  const searched = domains.map((domain) => `${name}.${domain.replace(/^\.|\.$/g, '')}`.replace(/\.$/, ''))
  const isFull = domains.some((domain) => canonical(name).endsWith(`.${canonical(domain)}`))
  const all = isFull || name.split('.').length - 1 >= ndots ? [name, ...searched] : [...searched, name]
  return [...new Set(all)]
}
