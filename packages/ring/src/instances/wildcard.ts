/** Wildcard addresses, on which a server can listen but to which no other host can connect. */

/** Also matches `:::80`, which results from joining the address and the port of a listening server. */
const WILDCARD = /^(?:0\.0\.0\.0|::|\[(?:::0?|0(?::0){7})\])(:\d+)?$/

export const isWildcard = (address: string): boolean => WILDCARD.test(address)

/** Replaces a wildcard host with the host of `hostAndPort`, and keeps the port. */
export function withoutWildcard(address: string, hostAndPort: string): string {
  const match = WILDCARD.exec(address)
  return match ? hostAndPort.slice(0, hostAndPort.lastIndexOf(':')) + (match[1] ?? '') : address
}
