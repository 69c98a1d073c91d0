/** Host access for the configuration: the host's name and addresses, random numbers and files. */
import { randomBytes } from 'node:crypto'
import { statSync } from 'node:fs'
import { BlockList, isIPv6 } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { gunzipSync } from 'node:zlib'
import { codeOf, listInterfaces, readFailure } from '@hearsay/runtime/internal'
import { NotTextError } from '@hearsay/runtime/internal/files'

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

/** Describes an error of `readAtMost` or `decodeText`. */
export function whyUnreadable(error: unknown, file: string): string {
  if (error instanceof RangeError || error instanceof NotTextError) return `${file} ${error.message}`
  return codeOf(error) === 'ENOENT' ? `there is no file ${file}` : `cannot read ${file} (${readFailure(error, file)})`
}

/** Decompresses gzip data. Throws a `RangeError` if the result exceeds `maxBytes`. */
export const gunzipAtMost = (bytes: Uint8Array, maxBytes: number): Buffer =>
  gunzipSync(bytes, { maxOutputLength: maxBytes })

/** Whether a path is a regular file. Throws if the path does not exist. */
export const isRegularFile = (path: string): boolean => statSync(path).isFile()
