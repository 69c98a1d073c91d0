/** A seed provider that reads a file. */
import { resolve } from 'node:path'
import { messageOf, whenAborted } from '@hearsay/runtime/internal'
import { decodeText, pollFile } from '@hearsay/runtime/internal/files'
import type { SeedProvider } from './seed-list.ts'
import { readStart } from './system.ts'

/** Maximum size of a seed file. A larger file is most likely the wrong one. @limit */
export const MAX_SEED_FILE_BYTES = 4 * 1024 * 1024

/**
 * Reads seeds from a UTF-8 or UTF-16 file: either a JSON or YAML list, or seeds separated by newlines, spaces, commas
 * or semicolons. `#` starts a comment. The file is polled for changes every `pollMs`.
 */
export function fileProvider(path: string, pollMs = 2000): SeedProvider {
  const file = resolve(path)
  return {
    name: `file ${path}`,
    seeds: async ({ signal }) => seedsIn(await readStart(file, MAX_SEED_FILE_BYTES + 1, signal)),
    watch: (changed, { signal }) => {
      if (!signal.aborted) whenAborted(signal, pollFile(file, pollMs, changed))
    },
  }
}

/** Matches comments (from `#` or `//` to the end of the line) and Markdown code fences pasted with the list. */
const COMMENTS = /(?:#|(?<!\S)\/\/|```)[^\n\u0085\u2028\u2029]*/g

/** Parses a seed file. Throws if the content is not a seed list, so that the last valid list stays in use. */
function seedsIn(bytes: Uint8Array): string[] {
  if (bytes.length > MAX_SEED_FILE_BYTES)
    throw new RangeError(`the file is larger than ${MAX_SEED_FILE_BYTES} bytes; check its path`)
  const text = textOf(bytes).replace(COMMENTS, '')
  if (/^[\s[]*\{/.test(text))
    throw new TypeError(
      'the file contains JSON objects; use a list of strings, such as ["10.0.0.5:7946"], or one seed per line',
    )
  return text
    .replace(/["'‘’“”\u200b\u2060]/g, '')
    .split(/[\s,;\u0085]+/)
    .map(withoutListBrackets)
    .filter((word) => /[\p{L}\p{N}]/u.test(word))
}

function textOf(bytes: Uint8Array): string {
  try {
    return decodeText(bytes)
  } catch (cause) {
    throw new TypeError(`the file ${messageOf(cause)}`, { cause })
  }
}

/** Strips list brackets, but keeps those of an IPv6 address, which enclose at least two colons. */
const withoutListBrackets = (word: string): string =>
  word.replace(/(\[[^[\]:]*:[^[\]:]*:[^[\]]*\])|[[\]]/g, (_, ipv6: string | undefined) => ipv6 ?? '')
