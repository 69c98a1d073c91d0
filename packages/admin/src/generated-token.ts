/**
 * The token that a daemon generates if none is configured, and the private file through which commands of the same user
 * find it. A token ends with its process, so a file that a crash leaves behind opens nothing.
 */
import { createHash, randomBytes } from 'node:crypto'
import { lstatSync, mkdirSync, rmSync, type Stats, writeFileSync } from 'node:fs'
import { isIPv4 } from 'node:net'
import { homedir, hostname, networkInterfaces, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { readAtMost } from '@hearsay/runtime/internal/files'

/** Maximum size of the file of a generated API token. */
const MAX_GENERATED_TOKEN_BYTES = 256

/** The `RuntimeDirectory` of the systemd unit. Only root can create it. */
const SERVICE_DIRECTORY = '/run/hearsay'

/** The header of a 401 response in which a daemon identifies its generated token. */
export const TOKEN_ID_HEADER = 'hearsay-token-id'

export const generateToken = (): string => randomBytes(32).toString('hex')

/** Identifies a generated token without revealing it. */
export const tokenId = (token: string): string => createHash('sha256').update(token).digest('hex').slice(0, 32)

/** Returns the directories for token files, best first. A container with a read-only root still has `/dev/shm`. */
function tokenDirectories(): readonly string[] {
  const home = attempt(() => join(homedir(), '.hearsay'))
  const uid = attempt(() => process.getuid?.())
  // Without user IDs, as on Windows, only the user's profile is known to be private.
  if (typeof uid !== 'number') return home === undefined ? [] : [home]
  // `sudo` may keep the HOME of another user.
  const isOwnHome = home !== undefined && attempt(() => lstatSync(`${dirname(home)}/`).uid) === uid
  const shared = [attempt(tmpdir) ?? '/tmp', '/dev/shm'].map((parent) => join(parent, `hearsay-${uid}`))
  return [SERVICE_DIRECTORY, ...(isOwnHome ? [home] : []), ...shared]
}

/** Saves the token of the daemon that listens at `url`. Returns the file, or `undefined` if no directory is usable. */
export function saveToken(url: string, token: string, directories = tokenDirectories()): string | undefined {
  const { hostname: address, port } = new URL(url)
  for (const directory of directories) {
    const saved = attempt(() => {
      if (directory !== SERVICE_DIRECTORY) attempt(() => mkdirSync(directory, { mode: 0o700 }))
      if (!isPrivate(lstatSync(directory), 'directory')) return undefined
      const file = join(directory, fileName(address, port))
      rmSync(file, { force: true })
      writeFileSync(file, `${token}\n`, { flag: 'wx', mode: 0o600 })
      return file
    })
    if (saved !== undefined) return saved
  }
  return undefined
}

/** Removes a saved token. Call it before the port is released, because the next daemon uses the same file. */
export function removeToken(file: string): void {
  attempt(() => rmSync(file))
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
      .flatMap((bound) => directories.flatMap((directory) => readToken(directory, bound, port) ?? []))
      .map((token) => ({ token, origin: new URL(`http://${address}:${port}`).origin }))
  })
}

function readToken(directory: string, address: string, port: string): string | undefined {
  return attempt(() => {
    const file = join(directory, fileName(address, port))
    const stats = lstatSync(directory)
    // The service has a user of its own, whom only root can act for.
    const owner = directory === SERVICE_DIRECTORY ? stats.uid : undefined
    if (!isPrivate(stats, 'directory', owner) || !isPrivate(lstatSync(file), 'file', owner)) return undefined
    return String(readAtMost(file, MAX_GENERATED_TOKEN_BYTES)).trim()
  })
}

/** The name includes the host, because machines may share a home directory. */
const fileName = (address: string, port: string): string =>
  `${hostname()}-${address}-${port || 80}.token`.replace(/[^\w.-]/g, '_')

/** Whether a path is of the given kind, is no link, and is accessible only to its owner. */
function isPrivate(stats: Stats, kind: 'file' | 'directory', owner = process.getuid?.()): boolean {
  if (!(kind === 'file' ? stats.isFile() : stats.isDirectory())) return false
  return typeof owner !== 'number' || (stats.uid === owner && (stats.mode & 0o077) === 0)
}

function isLocal(address: string): boolean {
  if (address === '[::1]' || (isIPv4(address) && address.startsWith('127.'))) return true
  const own = Object.values(attempt(networkInterfaces) ?? {}).flat()
  return own.some((each) => each?.address === address.replace(/^\[|\]$/g, ''))
}

/** Returns `undefined` if `work` throws: a place may be missing, read-only, or denied by the runtime. */
function attempt<T>(work: () => T): T | undefined {
  try {
    return work()
  } catch {
    return undefined
  }
}
