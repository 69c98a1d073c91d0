/** Reads the encryption keys from flags and files. */

import { decodeKey, keyProblem, MAX_KEYS } from '@hearsay/node/internal'
import { codeOf } from '@hearsay/runtime/internal'
import { decodeText, readAtMost } from '@hearsay/runtime/internal/files'
import type { FlagProblem } from './flags/flag.ts'
import { keyTextOf } from './key-file-edit.ts'
import { isRegularFile } from './system.ts'
import { whyUnreadable } from './unreadable.ts'
import { LINE_BREAK } from './whitespace.ts'

/** Maximum size of a key file. A larger file is most likely the wrong one. */
export const MAX_KEY_FILE_BYTES = 64 * 1024

/** Maximum number of invalid lines reported for a key file. */
const MAX_SHOWN_LINES = 8

/** Returns an error message for each invalid key, identifying the key by its position. */
export const keyProblems = (keys: readonly string[]): readonly string[] =>
  keys.flatMap((key, index) => {
    const problem = keyProblem(key)
    return problem === undefined
      ? []
      : [`${keys.length > 1 ? `key ${index + 1} of ${keys.length}` : 'the key'} ${problem}`]
  })

/** Returns one message that lists all invalid keys and the remedy, or `undefined` if all keys are valid. */
export function keysProblem(keys: readonly string[]): string | undefined {
  const problems = keyProblems(keys)
  return problems.length > 0
    ? `${problems.join('; ')} (generate a key with hearsay keygen; pass a key file with -memberlist.encryption-key-file)`
    : undefined
}

/** Redacts the argument in a problem if it looks like a misplaced encryption key. */
export const withoutKey = ({ flag, message }: FlagProblem): FlagProblem =>
  keyProblem(flag) === undefined ? { flag: 'what looks like an encryption key', message } : { flag, message }

/** Concatenates key lists and removes duplicates. Returns a problem instead if there are too many keys. */
export function mergeKeys(...lists: readonly (readonly Uint8Array[])[]): {
  readonly keys: readonly Uint8Array[]
  readonly problem?: string
} {
  const keys = [...new Map(lists.flat().map((key) => [key.toBase64(), key])).values()]
  return keys.length > MAX_KEYS ? { keys: [], problem: `${keys.length} keys; the limit is ${MAX_KEYS}` } : { keys }
}

/** The keys in a key file, or its problems. Problems name the file and the line, and never quote the content. */
export interface KeyFileReading {
  readonly keys: readonly Uint8Array[]
  readonly problems: readonly string[]
  /** The bytes that the keys were read from. */
  readonly content?: Buffer
}

/** Reads one base64 key per line, skipping blank lines and `#` comments. Never throws. */
export function readKeyFile(file: string): KeyFileReading {
  try {
    // Opening a pipe would block until another process writes to it.
    if (!isRegularFile(file)) return { keys: [], problems: [`${file} is not a regular file`] }
    return parseKeyFile(file, readAtMost(file, MAX_KEY_FILE_BYTES))
  } catch (error) {
    const isMisplacedKey = codeOf(error) === 'ENOENT' && keyProblem(file) === undefined
    const hint = 'no such file, and the name looks like a key: pass keys with -memberlist.encryption-key'
    return { keys: [], problems: [isMisplacedKey ? hint : whyUnreadable(error, file)] }
  }
}

/** Parses the content of a key file. Throws if it is not text. */
export function parseKeyFile(file: string, content: Buffer): KeyFileReading {
  const problems: string[] = []
  const keys: Uint8Array[] = []
  for (const [index, line] of decodeText(content).split(LINE_BREAK).entries()) {
    const text = keyTextOf(line)
    const problem = text === '' ? undefined : keyProblem(text)
    if (problem !== undefined) problems.push(`${file} line ${index + 1} ${problem}`)
    else if (text !== '') keys.push(decodeKey(text))
  }
  const hidden = problems.length - MAX_SHOWN_LINES
  if (hidden > 0) problems.splice(MAX_SHOWN_LINES, hidden, `${file} has ${hidden} more invalid lines`)
  if (problems.length === 0 && keys.length === 0) problems.push(`${file} contains no keys`)
  return problems.length > 0 ? { keys: [], problems } : { keys, problems, content }
}

/** The configured encryption keys. They are secrets: never log them. */
export interface ConfiguredKeys {
  /** Path of the key file, or `''` if there is none. */
  readonly file: string
  readonly ofFlags: readonly Uint8Array[]
  /** All keys without duplicates, with the keys from flags first. */
  readonly all: readonly Uint8Array[]
}

/** Combines the already validated keys from flags with the keys in `file`, which is `''` if there is no key file. */
export function configuredKeys(
  given: readonly string[],
  file: string,
): { readonly keys: ConfiguredKeys; readonly problems: readonly FlagProblem[] } {
  const ofFlags = given.map(decodeKey)
  const { keys: ofFile, problems } = file === '' ? { keys: [], problems: [] } : readKeyFile(file)
  const { keys: all, problem } = mergeKeys(ofFlags, ofFile)
  return {
    keys: { file, ofFlags, all },
    problems: [
      ...problems.map((message) => ({ flag: '-memberlist.encryption-key-file', message })),
      ...(problem === undefined ? [] : [{ flag: '-memberlist.encryption-key', message: `there are ${problem}` }]),
    ],
  }
}
