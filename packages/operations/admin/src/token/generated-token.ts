/**
 * The token that a daemon generates if none is configured, and the private file through which commands of the same user
 * find it. A token ends with its process, so a file that a crash leaves behind opens nothing.
 */
import { createHash, randomBytes } from 'node:crypto'
import { isIPv4 } from 'node:net'
import { fileNamesIn, hostName, ownAddresses, readPrivate, tokenDirectories, writePrivate } from './system.ts'

/** The header of a 401 response in which a daemon identifies its generated token. */
export const TOKEN_ID_HEADER = 'hearsay-token-id'

export const generateToken = (): string => randomBytes(32).toString('hex')

/** Returns this machine's name, as the names of token files contain it. */
export const tokenHost = (): string => safeName(hostName())

/**
 * Identifies a generated token without revealing it. `savedOn` is the {@link tokenHost} under which it was saved. If
 * that is not the current one, the machine was renamed, or the file is from another machine with the same home
 * directory. The ID then covers the current name, so that it matches only on the daemon's own machine.
 */
export function tokenId(token: string, savedOn: string): string {
  const host = tokenHost()
  const text = host === savedOn ? token : `${token} ${host}`
  return createHash('sha256').update(text).digest('hex').slice(0, 32)
}

/** Saves the token of the daemon that listens at `url`. Returns the file, or `undefined` if no directory is usable. */
export function saveToken(url: string, token: string, directories = tokenDirectories()): string | undefined {
  const { hostname: address, port } = new URL(url)
  for (const directory of directories) {
    const saved = writePrivate(directory, tokenHost() + fileSuffix(address, port), `${token}\n`)
    if (saved !== undefined) return saved
  }
  return undefined
}

/** A saved token, and the only origin to which it may be sent. */
export interface SavedToken {
  readonly token: string
  /** The {@link tokenId} with which its daemon responds. */
  readonly id: string
  readonly origin: string
}

/** Returns the tokens that this user's daemons have saved for `url`. Some may be stale, or from another machine. */
export function savedTokens(url: string, directories = tokenDirectories()): readonly SavedToken[] {
  const { protocol, hostname: host, port, pathname } = new URL(url)
  if (protocol !== 'http:' || pathname !== '/') return []
  // Another user may listen on the same port of the other loopback address, so the name is not used to connect.
  const addresses = host === 'localhost' ? ['127.0.0.1', '[::1]'] : [host]
  return addresses.flatMap((address) => {
    const wildcards = isLocal(address) ? ['[::]', ...(isIPv4(address) ? ['0.0.0.0'] : [])] : []
    return [address, ...wildcards]
      .flatMap((bound) => directories.flatMap((directory) => tokensIn(directory, fileSuffix(bound, port))))
      .map((saved) => ({ ...saved, origin: new URL(`http://${address}:${port}`).origin }))
  })
}

const tokensIn = (directory: string, suffix: string): readonly Omit<SavedToken, 'origin'>[] =>
  fileNamesIn(directory).flatMap((name) => {
    const token = name.endsWith(suffix) ? readPrivate(directory, name)?.trim() : undefined
    return token === undefined ? [] : { token, id: tokenId(token, name.slice(0, -suffix.length)) }
  })

/** The part of a file's name that follows the host. The host is included, because machines may share a home directory. */
const fileSuffix = (address: string, port: string): string => safeName(`-${address}-${port || 80}.token`)

const safeName = (text: string): string => text.replace(/[^\w.-]/g, '_')

function isLocal(address: string): boolean {
  if (address === '[::1]' || (isIPv4(address) && address.startsWith('127.'))) return true
  return ownAddresses().includes(address.replace(/^\[|\]$/g, ''))
}
