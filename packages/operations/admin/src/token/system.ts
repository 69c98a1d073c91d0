/** Host access for generated tokens: private directories and files, and this machine's addresses. */
import { lstatSync, mkdirSync, readdirSync, rmSync, type Stats, writeFileSync } from 'node:fs'
import { homedir, hostname, networkInterfaces, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { readAtMost } from '@hearsay/runtime/internal/files'

/** Maximum size of the file of a generated API token. */
const MAX_GENERATED_TOKEN_BYTES = 256

/** The `RuntimeDirectory` of the systemd unit. Only root can create it. */
const SERVICE_DIRECTORY = '/run/hearsay'

/** Returns the directories for token files, best first. A container with a read-only root still has `/dev/shm`. */
export function tokenDirectories(): readonly string[] {
  const home = attempt(() => join(homedir(), '.hearsay'))
  const uid = attempt(() => process.getuid?.())
  // Without user IDs, as on Windows, only the user's profile is known to be private.
  if (typeof uid !== 'number') return home === undefined ? [] : [home]
  // `sudo` may keep the HOME of another user.
  const isOwnHome = home !== undefined && attempt(() => lstatSync(`${dirname(home)}/`).uid) === uid
  const shared = [attempt(tmpdir) ?? '/tmp', '/dev/shm'].map((parent) => join(parent, `hearsay-${uid}`))
  return [SERVICE_DIRECTORY, ...(isOwnHome ? [home] : []), ...shared]
}

/** Replaces a private file. Returns its path, or `undefined` if the directory is not private or not writable. */
export function writePrivate(directory: string, name: string, text: string): string | undefined {
  if (directory !== SERVICE_DIRECTORY) attempt(() => mkdirSync(directory, { mode: 0o700 }))
  return attempt(() => {
    if (!isPrivate(lstatSync(directory), 'directory')) return undefined
    const file = join(directory, name)
    rmSync(file, { force: true })
    writeFileSync(file, text, { flag: 'wx', mode: 0o600 })
    return file
  })
}

/** Reads a file. Returns `undefined` if it is missing, or if another user could have prepared it. */
export function readPrivate(directory: string, name: string): string | undefined {
  return attempt(() => {
    const file = join(directory, name)
    const stats = lstatSync(directory)
    // The service has a user of its own, whom only root can act for.
    const owner = directory === SERVICE_DIRECTORY ? stats.uid : undefined
    if (!isPrivate(stats, 'directory', owner) || !isPrivate(lstatSync(file), 'file', owner)) return undefined
    return String(readAtMost(file, MAX_GENERATED_TOKEN_BYTES))
  })
}

export const fileNamesIn = (directory: string): readonly string[] => attempt(() => readdirSync(directory)) ?? []

/** Removes a saved token. Call it before the port is released, because the next daemon uses the same file. */
export function removeToken(file: string): void {
  attempt(() => rmSync(file))
}

export const hostName = (): string => attempt(hostname) ?? ''

export const ownAddresses = (): readonly string[] =>
  Object.values(attempt(networkInterfaces) ?? {}).flatMap((addresses = []) => addresses.map(({ address }) => address))

/** Whether a path is of the given kind, is no link, and is accessible only to its owner. */
function isPrivate(stats: Stats, kind: 'file' | 'directory', owner = process.getuid?.()): boolean {
  if (!(kind === 'file' ? stats.isFile() : stats.isDirectory())) return false
  return typeof owner !== 'number' || (stats.uid === owner && (stats.mode & 0o077) === 0)
}

/** Returns `undefined` if `work` throws: a place may be missing, read-only, or denied by the runtime. */
function attempt<T>(work: () => T): T | undefined {
  try {
    return work()
  } catch {
    return undefined
  }
}
