/**
 * The token that a daemon generates if none is configured, and the private file through which commands of the same user
 * find it. A token ends with its process, so a file that a crash leaves behind opens nothing.
 */
import { createHash, randomBytes } from 'node:crypto'
import { isIPv4 } from 'node:net'
import { hostName, ownAddresses, readPrivate, tokenDirectories, writePrivate } from './system.ts'

/** The header of a 401 response in which a daemon identifies its generated token. */
export const TOKEN_ID_HEADER = 'hearsay-token-id'

export const generateToken = (): string => randomBytes(32).toString('hex')

/** Identifies a generated token without revealing it. */
export const tokenId = (token: string): string => createHash('sha256').update(token).digest('hex').slice(0, 32)

/** Saves the token of the daemon that listens at `url`. Returns the file, or `undefined` if no directory is usable. */
export function saveToken(url: string, token: string, directories = tokenDirectories()): string | undefined {
  const { hostname: address, port } = new URL(url)
  for (const directory of directories) {
    const saved = writePrivate(directory, fileName(address, port), `${token}\n`)
    if (saved !== undefined) return saved
  }
  return undefined
}

/** A saved token, and the only origin to which it may be sent. */
export interface SavedToken {
  readonly token: string
  readonly origin: string
}

/** Returns the tokens that this user's daemons on this machine have saved for `url`. Some may be stale. */
export function savedTokens(url: string, directories = tokenDirectories()): readonly SavedToken[] {
  const { protocol, hostname: host, port, pathname } = new URL(url)
  if (protocol !== 'http:' || pathname !== '/') return []
  // Another user may listen on the same port of the other loopback address, so the name is not used to connect.
  const addresses = host === 'localhost' ? ['127.0.0.1', '[::1]'] : [host]
  return addresses.flatMap((address) => {
    const wildcards = isLocal(address) ? ['[::]', ...(isIPv4(address) ? ['0.0.0.0'] : [])] : []
    return [address, ...wildcards]
      .flatMap((bound) =>
        directories.flatMap((directory) => readPrivate(directory, fileName(bound, port))?.trim() ?? []),
      )
      .map((token) => ({ token, origin: new URL(`http://${address}:${port}`).origin }))
  })
}

/** The name includes the host, because machines may share a home directory. */
const fileName = (address: string, port: string): string =>
  `${hostName()}-${address}-${port || 80}.token`.replace(/[^\w.-]/g, '_')

function isLocal(address: string): boolean {
  if (address === '[::1]' || (isIPv4(address) && address.startsWith('127.'))) return true
  return ownAddresses().includes(address.replace(/^\[|\]$/g, ''))
}
