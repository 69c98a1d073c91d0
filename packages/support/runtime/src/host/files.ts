/**
 * Reads and watches the files that users write: configuration, keys, tokens, certificates and seeds. This is an entry
 * point of its own, because the live page bundles the rest of the package for browsers. It imports nothing from
 * that rest, since a shared chunk would be one more module to load at every start.
 */
import { closeSync, openSync, readSync, unwatchFile, watchFile } from 'node:fs'
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'

/**
 * Reads a file, or standard input if `source` is 0. Throws a `RangeError` if the content exceeds `maxBytes`. The size
 * from `stat` is not used, because devices report none.
 */
export function readAtMost(source: string | 0, maxBytes: number): Buffer {
  const descriptor = source === 0 ? 0 : openSync(source, 'r')
  try {
    const chunks: Buffer[] = []
    for (let sizeBytes = 0; ;) {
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

/** The content of a file is not text in a supported encoding. The message is meant to follow the file's name. */
export class NotTextError extends TypeError {
  constructor() {
    super('is not UTF-8 text, or UTF-16 with a byte order mark; save it as UTF-8')
  }
}

/**
 * Decodes UTF-8, or UTF-16 after a byte order mark, and converts CRLF and CR to LF. Throws a {@link NotTextError} for
 * binary data, and with `fatal` also for invalid bytes. Otherwise those become U+FFFD, which is harmless in a comment.
 */
export function decodeText(bytes: Uint8Array, { fatal = false }: { readonly fatal?: boolean } = {}): string {
  let text: string
  try {
    // The library's `legacyHookDecode` cannot reject invalid bytes, and loads tables of legacy encodings.
    text = new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal }).decode(bytes)
  } catch {
    throw new NotTextError()
  }
  if (text.includes('\0')) throw new NotTextError()
  return text.replace(/\r\n?/g, '\n')
}

/**
 * Calls `onChange` when a file's `stat` result changes, without keeping the process alive. Returns a function that
 * stops polling. Unlike a file watcher, polling works on every file system and through symbolic links.
 */
export function pollFile(file: string, intervalMs: number, onChange: () => void): () => void {
  const listener = (): void => onChange()
  try {
    watchFile(file, { interval: intervalMs, persistent: false }, listener)
  } catch (error) {
    // The caller reports the permission error when it reads the file.
    if ((error as NodeJS.ErrnoException).code !== 'ERR_ACCESS_DENIED') throw error
  }
  return () => unwatchFile(file, listener)
}
