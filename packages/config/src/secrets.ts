/**
 * Reads secrets from flags and files: the API's bearer token, and the encryption keys, which may change while the
 * daemon runs.
 */

import type { HearsayNode, Keyring, Logger } from '@hearsay/node'
import { KEY_LENGTHS_BYTES, keyFingerprint, MAX_KEYS } from '@hearsay/node/internal'
import { codeOf, nodeClock } from '@hearsay/runtime/internal'
import { decodeText, pollFile, readAtMost } from '@hearsay/runtime/internal/files'
import type { FlagProblem } from './flags/flag.ts'
import { isRegularFile, whyUnreadable } from './system.ts'
import { LINE_BREAK } from './whitespace.ts'

/** Maximum size of a key file. A larger file is most likely the wrong one. */
export const MAX_KEY_FILE_BYTES = 64 * 1024

/** Maximum number of invalid lines reported for a key file. */
const MAX_SHOWN_LINES = 8

/** Maximum length of the API token. A longer one most likely comes from the wrong file. */
const MAX_TOKEN_BYTES = 4096

/** Polling interval for the key file. A file watcher would miss a symbolic link that changes its target. */
const POLL_MS = 2000

/** Validates a base64 key. Returns an error phrase that never contains the key, or `undefined` if the key is valid. */
export function keyProblem(given: string): string | undefined {
  if (given === '') return 'is empty'
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(given) || given.length % 4 !== 0) return 'is not base64'
  const { length } = decodeKey(given)
  return KEY_LENGTHS_BYTES.includes(length) ? undefined : `has ${length} bytes, not 16, 24 or 32`
}

/** Decodes a key that {@link keyProblem} has accepted. */
export const decodeKey = (given: string): Uint8Array => Uint8Array.from(Buffer.from(given, 'base64'))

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
  const keys = [...new Map(lists.flat().map((key) => [Buffer.from(key).toString('base64'), key])).values()]
  return keys.length > MAX_KEYS ? { keys: [], problem: `${keys.length} keys; the limit is ${MAX_KEYS}` } : { keys }
}

/** The keys in a key file, or its problems. Problems name the file and the line, and never quote the content. */
export interface KeyFileReading {
  readonly keys: readonly Uint8Array[]
  readonly problems: readonly string[]
}

/** Reads one base64 key per line, skipping blank lines and `#` comments. Never throws. */
export function readKeyFile(file: string): KeyFileReading {
  const problems: string[] = []
  const keys: Uint8Array[] = []
  try {
    // Opening a pipe would block until another process writes to it.
    if (!isRegularFile(file)) return { keys, problems: [`${file} is not a regular file`] }
    for (const [index, line] of decodeText(readAtMost(file, MAX_KEY_FILE_BYTES)).split(LINE_BREAK).entries()) {
      const text = line.replace(/#.*/, '').trim()
      const problem = text === '' ? undefined : keyProblem(text)
      if (problem !== undefined) problems.push(`${file} line ${index + 1} ${problem}`)
      else if (text !== '') keys.push(decodeKey(text))
    }
  } catch (error) {
    const isMisplacedKey = codeOf(error) === 'ENOENT' && keyProblem(file) === undefined
    const hint = 'no such file, and the name looks like a key: pass keys with -memberlist.encryption-key'
    return { keys, problems: [isMisplacedKey ? hint : whyUnreadable(error, file)] }
  }
  const hidden = problems.length - MAX_SHOWN_LINES
  if (hidden > 0) problems.splice(MAX_SHOWN_LINES, hidden, `${file} has ${hidden} more invalid lines`)
  if (problems.length === 0 && keys.length === 0) problems.push(`${file} contains no keys`)
  return { keys: problems.length > 0 ? [] : keys, problems }
}

/** The configured encryption keys. They are secrets: never log them. */
export interface ConfiguredKeys {
  /** Path of the key file, or `''` if there is none. */
  readonly file: string
  readonly ofFlags: readonly Uint8Array[]
  readonly ofFile: readonly Uint8Array[]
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
    keys: { file, ofFlags, ofFile, all },
    problems: [
      ...problems.map((message) => ({ flag: '-memberlist.encryption-key-file', message })),
      ...(problem === undefined ? [] : [{ flag: '-memberlist.encryption-key', message: `there are ${problem}` }]),
    ],
  }
}

/**
 * Logs the fingerprints of the initial keys and starts watching the key file. Returns `undefined` if there is no key
 * file.
 */
export function watchKeys(
  { file, ofFlags, ofFile }: ConfiguredKeys,
  { keyring, encryption }: Pick<HearsayNode, 'keyring' | 'encryption'>,
  logger: Logger,
): KeyFile | undefined {
  if (keyring.size > 0) logger.info('encryption is enabled', { keys: keyring.fingerprints().join(), ...encryption })
  return file === '' ? undefined : new KeyFile({ file, flagKeys: ofFlags, keyring, logger }, ofFile)
}

/** Options of {@link KeyFile}. */
export interface KeyFileOptions {
  readonly file: string
  /** The keys from flags, which precede the keys from the file. */
  readonly flagKeys: readonly Uint8Array[]
  readonly keyring: Keyring
  readonly logger: Logger
  /** Polling interval in milliseconds. Default 2000. */
  readonly pollMs?: number | undefined
}

/**
 * Keeps a keyring in sync with a key file. When the file's keys change, or on {@link KeyFile.reload}, they replace all
 * keys, including those added through the API. If the file is unreadable or has an invalid line, the keys are kept and
 * an error is logged.
 */
export class KeyFile {
  readonly #options: KeyFileOptions
  readonly #stopPolling: () => void
  #cancelNextCheck = (): void => {}
  /** Fingerprints of the file's keys that were applied last. */
  #applied: string
  /** The error from the latest check, kept so that it is logged only once. */
  #problem = ''
  readonly #check = () => this.#read(false)

  /** Starts polling the file, without keeping the process alive. `fileKeys` are the keys that were read at startup. */
  constructor(options: KeyFileOptions, fileKeys: readonly Uint8Array[]) {
    this.#options = options
    this.#applied = fingerprints(fileKeys)
    const { file, pollMs = POLL_MS } = options
    this.#stopPolling = pollFile(file, pollMs, this.#check)
    // Check now and once more later: the file may have changed since startup, or may change before the watcher's first
    // `stat`.
    this.#check()
    this.#checkLater()
  }

  /** Reads the file now, and applies its keys even when they have not changed. */
  reload(): void {
    this.#read(true)
  }

  /** Stops watching. */
  stop(): void {
    this.#cancelNextCheck()
    this.#stopPolling()
  }

  #checkLater(): void {
    this.#cancelNextCheck()
    this.#cancelNextCheck = nodeClock.arm(this.#options.pollMs ?? POLL_MS, this.#check, false)
  }

  #read(isReload: boolean): void {
    const { file, flagKeys, keyring, logger } = this.#options
    const { keys: fileKeys, problems } = readKeyFile(file)
    const merged = mergeKeys(flagKeys, fileKeys)
    const all = merged.problem === undefined ? problems : [...problems, `${file} brings the total to ${merged.problem}`]
    const problem = all.join('; ')
    const isNew = isReload || problem !== this.#problem
    this.#problem = problem
    if (problem !== '') {
      // The cause may pass without a change of the file, as a lack of file descriptors does.
      this.#checkLater()
      if (isNew) {
        logger.error('could not reload the encryption keys; keeping the current ones', {
          file,
          problem,
          code: 'HEARSAY_KEY_FILE_INVALID',
        })
      }
      return
    }
    const current = fingerprints(fileKeys)
    // If the file's keys are unchanged, keep the changes that were made through the API.
    if (!isReload && current === this.#applied) return
    this.#applied = current
    const before = keyring.fingerprints().join()
    keyring.replace(merged.keys)
    const keys = keyring.fingerprints().join()
    if (keys === before) logger.debug('the encryption keys have not changed', { file })
    else logger.info('encryption keys changed', { file, keys })
  }
}

const fingerprints = (keys: readonly Uint8Array[]): string => keys.map(keyFingerprint).join()

/**
 * Reads and trims the bearer token in `file`, which is `''` if there is none. Error messages never contain the token.
 */
export function readToken(file: string): {
  readonly value: string | undefined
  readonly problems: readonly FlagProblem[]
} {
  const wrong = (message: string) => ({ value: undefined, problems: [{ flag: '-server.api-token-file', message }] })
  if (file === '') return { value: undefined, problems: [] }
  try {
    const value = decodeText(readAtMost(file, MAX_KEY_FILE_BYTES)).trim()
    if (value === '') return wrong(`${file} is empty; it must hold the token`)
    if (value.length > MAX_TOKEN_BYTES || /[^\x21-\x7e]/.test(value))
      return wrong(`${file} must hold one token of at most ${MAX_TOKEN_BYTES} visible ASCII characters`)
    return { value, problems: [] }
  } catch (error) {
    return wrong(whyUnreadable(error, file))
  }
}
