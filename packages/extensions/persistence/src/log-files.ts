/**
 * The names and the format of the files that hold the deletion log.
 *
 * Saves that change the log are numbered from 1. `deletions-<first>-<last>.log` has the records of a range of saves,
 * and replaces every file within that range. Its layout, big-endian:
 *
 *     48 53 44 4c        "HSDL"
 *     01                 version of the layout
 *     <n>                an encoded deletion log
 *     <4>                CRC-32 of everything before
 */
import { crc32 } from 'node:zlib'
import { isValidLog } from '@hearsay/kv/internal'
import type { Disk } from './host.ts'
import { readWithin } from './read-files.ts'

/** The saves that a file covers. */
export interface SaveRange {
  readonly first: number
  readonly last: number
}

/** Maximum size of a deletion log file to read. It exceeds that of a full log. */
const MAX_LOG_FILE_BYTES = 8 * 1024 * 1024

const HEADER = Buffer.from('HSDL\x01', 'latin1')
const CHECKSUM_BYTES = 4

export const logFileName = ({ first, last }: SaveRange): string => `deletions-${first}-${last}.log`

/**
 * Parses the log files from a directory listing, sorted newest first. A file comes before the files that it replaces.
 */
export function listLogFiles(names: readonly string[]): SaveRange[] {
  return names
    .flatMap((name) => {
      const match = /^deletions-([1-9]\d{0,14})-([1-9]\d{0,14})\.log$/.exec(name)
      return match ? [{ first: Number(match[1]), last: Number(match[2]) }] : []
    })
    .sort((a, b) => b.last - a.last || a.first - b.first)
}

export function encodeLogFile(log: Uint8Array): Uint8Array {
  const checksum = Buffer.alloc(CHECKSUM_BYTES)
  checksum.writeUInt32BE(crc32(log, crc32(HEADER)))
  return Buffer.concat([HEADER, log, checksum])
}

export class CorruptLogError extends Error {}

/** Returns the encoded log as a view of the content, or throws {@link CorruptLogError} with the reason. */
function decodeLogFile(content: Uint8Array): Uint8Array {
  const bytes = Buffer.from(content.buffer, content.byteOffset, content.length)
  if (!bytes.subarray(0, HEADER.length).equals(HEADER))
    throw new CorruptLogError('it does not begin with HSDL and format version 1')
  const end = bytes.length - CHECKSUM_BYTES
  const log = bytes.subarray(HEADER.length, end)
  if (!isValidLog(log)) throw new CorruptLogError(`invalid length: ${bytes.length} bytes`)
  if (crc32(bytes.subarray(0, end)) !== bytes.readUInt32BE(end)) throw new CorruptLogError('checksum mismatch')
  return log
}

/** Resolves with the encoded log. Rejects with {@link CorruptLogError}, also for a missing file, or `TooLargeError`. */
export const readLogFile = async (disk: Disk, path: string): Promise<Uint8Array> =>
  decodeLogFile((await readWithin(disk, path, MAX_LOG_FILE_BYTES)) ?? new Uint8Array(0))
