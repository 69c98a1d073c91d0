/** Host access for the configuration: the host's name and addresses, random numbers and files. */
import { randomBytes } from 'node:crypto'
import { closeSync, openSync, readSync, statSync, unwatchFile, watchFile } from 'node:fs'
import { BlockList, isIPv6 } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { gunzipSync } from 'node:zlib'
import { codeOf, isAccessDenied, listInterfaces, readFailure } from '@hearsay/runtime/internal'

export const hostName = (): string => hostname()

/** Whether this machine can listen on an address. */
export function isLocalAddress(address: string): boolean {
  if (/^(localhost|0\.0\.0\.0|::1?|127(\.\d+){3})$/.test(address)) return true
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

/**
 * Reads a file, or standard input if `source` is 0. Throws a `RangeError` if the content exceeds `maxBytes`. The size
 * from `stat` is not used, because devices report none.
 */
export function readAtMost(source: string | 0, maxBytes: number): Buffer {
  const descriptor = source === 0 ? 0 : openSync(source, 'r')
  try {
    const chunks: Buffer[] = []
    for (let sizeBytes = 0; ; ) {
      const chunk = Buffer.alloc(Math.min(64 * 1024, maxBytes - sizeBytes + 1))
      const readBytes = readSync(descriptor, chunk, 0, chunk.length, null)
      if (readBytes === 0) return Buffer.concat(chunks)
      sizeBytes += readBytes
      if (sizeBytes > maxBytes) throw new RangeError(`is larger than ${maxBytes} bytes`)
      chunks.push(chunk.subarray(0, readBytes))
    }
  } finally {
    if (source !== 0) closeSync(descriptor)
  }
}

/** Describes an error of {@link readAtMost}. */
export function whyUnreadable(error: unknown, file: string): string {
  if (error instanceof RangeError) return `${file} ${error.message}`
  return codeOf(error) === 'ENOENT' ? `there is no file ${file}` : `cannot read ${file} (${readFailure(error, file)})`
}

/** Decompresses gzip data. Throws a `RangeError` if the result exceeds `maxBytes`. */
export const gunzipAtMost = (bytes: Uint8Array, maxBytes: number): Buffer =>
  gunzipSync(bytes, { maxOutputLength: maxBytes })

/** Whether a path is a regular file. Throws if the path does not exist. */
export const isRegularFile = (path: string): boolean => statSync(path).isFile()

/**
 * Calls `onChange` when a file's `stat` result changes, without keeping the process alive. Returns a function that
 * stops polling.
 */
export function pollFile(file: string, intervalMs: number, onChange: () => void): () => void {
  try {
    watchFile(file, { interval: intervalMs, persistent: false }, onChange)
  } catch (error) {
    // Ignore permission errors here. The caller reports them when it reads the file.
    if (!isAccessDenied(error)) throw error
  }
  return () => unwatchFile(file, onChange)
}
