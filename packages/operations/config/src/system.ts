/** Host access for the configuration: the host's name and addresses, random numbers and files. */
import { randomBytes } from 'node:crypto'
import {
  accessSync,
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  lstatSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { BlockList, isIPv6 } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { dirname } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { listInterfaces } from '@hearsay/runtime/internal'

export const hostName = (): string => hostname()

/** Whether this machine can listen on an address. */
export function isLocalAddress(address: string): boolean {
  if (/^(localhost|0\.0\.0\.0|::1?|127(\.\d+){3})$/i.test(address)) return true
  const familyOf = (ip: string): 'ipv4' | 'ipv6' => (isIPv6(ip) ? 'ipv6' : 'ipv4')
  const addresses = Object.values(listInterfaces(networkInterfaces, {})).flat()
  // Some sandboxes hide the interfaces. Listening then reports a wrong address.
  if (addresses.length === 0) return true
  const local = new BlockList()
  for (const each of addresses) if (each) local.addAddress(each.address, familyOf(each.address))
  return local.check(address, familyOf(address))
}

/** Returns eight random hex digits, like the suffix that dskit adds to member names. */
export const randomSuffix = (): string => randomBytes(4).toString('hex')

/** Decompresses gzip data. Throws a `RangeError` if the result exceeds `maxBytes`. */
export const gunzipAtMost = (bytes: Uint8Array, maxBytes: number): Buffer =>
  gunzipSync(bytes, { maxOutputLength: maxBytes })

/** Whether a path is a regular file. Throws if the path does not exist. */
export const isRegularFile = (path: string): boolean => statSync(path).isFile()

/** Returns why a file must not be replaced, as a phrase that follows its name. Throws if it may not be written. */
export function whyNotReplaceable(file: string): string | undefined {
  const stats = lstatSync(file)
  // Whatever made the link, such as Kubernetes for a Secret, would restore it.
  if (stats.isSymbolicLink()) return 'is a symbolic link'
  // A rename ignores the permissions of the file that it replaces, and so does root.
  if ((stats.mode & 0o222) === 0) return 'is read-only'
  accessSync(file, constants.W_OK)
  return undefined
}

/**
 * Replaces a file atomically, keeping its mode and owner. Returns false if it no longer holds `before`. The content is
 * first written to `lock`, so a concurrent writer fails with `EEXIST`.
 */
export function replaceUnchanged(file: string, lock: string, before: Buffer, after: Buffer): boolean {
  const descriptor = openSync(lock, 'wx', 0o600)
  let isReplaced = false
  try {
    try {
      const { mode, uid, gid } = statSync(file)
      const own = fstatSync(descriptor)
      if (own.uid !== uid || own.gid !== gid) fchownSync(descriptor, uid, gid)
      fchmodSync(descriptor, mode & 0o777)
      writeFileSync(descriptor, after)
      fsyncSync(descriptor)
    } finally {
      closeSync(descriptor)
    }
    if (!readFileSync(file).equals(before)) return false
    renameSync(lock, file)
    isReplaced = true
  } finally {
    if (!isReplaced) rmSync(lock, { force: true })
  }
  syncDirectory(dirname(file))
  return true
}

/** Makes a rename survive a power failure. */
function syncDirectory(path: string): void {
  let descriptor: number | undefined
  try {
    descriptor = openSync(path, 'r')
    fsyncSync(descriptor)
  } catch {
    // Windows and some network file systems cannot sync a directory. The file has been replaced regardless.
  } finally {
    if (descriptor !== undefined) closeSync(descriptor)
  }
}
