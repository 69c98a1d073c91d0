/** Parses the system's name resolution files, `/etc/hosts` and `/etc/resolv.conf`. */

/** DNS search domains tried for a name. Further ones are ignored. */
export const MAX_SEARCH_DOMAINS = 32

const lines = (text: string): string[][] =>
  text.split('\n').map((line) =>
    line
      .replace(/[#;].*/, '')
      .split(/\s+/)
      .filter(Boolean),
  )

/** Returns the path of the system's hosts file. */
export const hostsFile = ({ platform, env }: Pick<NodeJS.Process, 'platform' | 'env'>): string =>
  platform === 'win32' ? `${env.SystemRoot ?? 'C:\\Windows'}\\System32\\drivers\\etc\\hosts` : '/etc/hosts'

/** Addresses of a host in the text of `/etc/hosts`. */
export function addressesInHosts(text: string, host: string): readonly string[] {
  const wanted = host.toLowerCase().replace(/\.$/, '')
  const found = lines(text).flatMap(([address, ...names]) =>
    names.some((name) => name.toLowerCase() === wanted) ? [address!] : [],
  )
  return [...new Set(found)]
}

/**
 * Returns the fully qualified candidates for a name in lookup order, given the text of `/etc/resolv.conf`. As in Go and
 * glibc, a name with fewer dots than `ndots` is tried with the search domains first.
 */
export function fullNames(text: string, name: string): readonly string[] {
  if (name.endsWith('.')) return [name]
  let domains: readonly string[] = []
  let ndots = 1
  for (const [key, ...values] of lines(text)) {
    if (key === 'search' || key === 'domain') domains = values.slice(0, MAX_SEARCH_DOMAINS)
    if (key !== 'options') continue
    const dots = values.findLast((value) => /^ndots:\d+$/.test(value))
    if (dots) ndots = Math.min(15, Number(dots.slice('ndots:'.length)))
  }
  const searched = domains.map((domain) => `${name}.${domain.replace(/^\.|\.$/g, '')}`.replace(/\.$/, ''))
  const all = name.split('.').length - 1 >= ndots ? [name, ...searched] : [...searched, name]
  return [...new Set(all)]
}
