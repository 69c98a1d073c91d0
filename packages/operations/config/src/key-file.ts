/** Keeps a running member's encryption keys equal to its configuration, so that a restart never changes them. */

import { type HearsayNode, Keyring, type Logger } from '@hearsay/node'
import { codeOf, nodeClock } from '@hearsay/runtime/internal'
import { pollFile } from '@hearsay/runtime/internal/files'
import { withKeys } from './key-file-edit.ts'
import { type ConfiguredKeys, MAX_KEY_FILE_BYTES, mergeKeys, parseKeyFile, readKeyFile } from './secrets.ts'
import { replaceUnchanged, whyNotReplaceable } from './system.ts'

/** Polling interval for the key file. A file watcher would miss a symbolic link that changes its target. */
const POLL_MS = 2000

/** The source of a running member's keys. */
export interface KeySource {
  /**
   * Calls `change` with a copy of the configured keys, saves the result and then applies it. Returns the reason and the
   * remedy if the result cannot be saved, in which case nothing has changed.
   */
  edit(change: (keyring: Keyring) => void): string | undefined
  /** Reads the key file now. */
  reload(): void
  /** Stops watching the key file. */
  stop(): void
}

/** Logs the fingerprints of the initial keys, starts watching the key file, and saves the changes of `serf keys`. */
export function watchKeys(
  { file, ofFlags }: ConfiguredKeys,
  { keyring, encryption, serf }: Pick<HearsayNode, 'keyring' | 'encryption' | 'serf'>,
  logger: Logger,
): KeySource {
  if (keyring.size > 0) logger.info('encryption is enabled', { keys: keyring.fingerprints().join(), ...encryption })
  const source: KeySource =
    file === ''
      ? {
          edit: (change) => (changed(ofFlags, change) ? (ofFlags.length > 0 ? FIXED_KEYS : NO_KEYS) : undefined),
          reload: () => logger.info('there is no file of encryption keys to reload'),
          stop: () => {},
        }
      : new KeyFile({ file, flagKeys: ofFlags, keyring, logger })
  // The hook of `SerfMember` is not part of its public interface.
  if (serf) Object.assign(serf, { editKeys: (change: (keyring: Keyring) => void) => source.edit(change) })
  return source
}

const NO_KEYS =
  'this member has no keys, and a restart would turn encryption off again; restart it with -memberlist.encryption-key-file, as the manual describes in "Encrypting a running cluster"'
const FIXED_KEYS =
  'the keys of -memberlist.encryption-key come from a flag, the environment or the YAML file, and a restart would restore them; change them there and restart, or move all keys to -memberlist.encryption-key-file'

/** Returns the keys after `change`, or `undefined` if it has no effect. */
function changed(keys: readonly Uint8Array[], change: (keyring: Keyring) => void): readonly Uint8Array[] | undefined {
  const copy = new Keyring(keys)
  change(copy)
  return areEqual(copy.keys(), keys) ? undefined : copy.keys()
}

const areEqual = (a: readonly Uint8Array[], b: readonly Uint8Array[]): boolean =>
  a.length === b.length && a.every((key, index) => Buffer.compare(key, b[index]!) === 0)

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
 * Keeps a keyring equal to a key file. If the file is unreadable or has an invalid line, the keys are kept and an error
 * is logged.
 */
export class KeyFile implements KeySource {
  readonly #options: KeyFileOptions
  readonly #stopPolling: () => void
  #cancelNextCheck = (): void => {}
  /** The error from the latest check, kept so that it is logged only once. */
  #problem = ''
  readonly #check = () => this.#reload(false)

  /** Starts polling the file, without keeping the process alive. */
  constructor(options: KeyFileOptions) {
    this.#options = options
    const { file, pollMs = POLL_MS } = options
    this.#stopPolling = pollFile(file, pollMs, this.#check)
    // Check now and once more later: the file may have changed since startup, or may change before the watcher's first
    // `stat`.
    this.#check()
    this.#checkLater()
  }

  /** Synchronous, so that concurrent requests take turns. It starts from the file, which may have just been edited. */
  edit(change: (keyring: Keyring) => void): string | undefined {
    const { file, flagKeys } = this.#options
    const { keys, content, problem } = this.#read()
    if (problem !== '' || !content) return `${problem}; correct the key file first`
    const wanted = changed(keys, change)
    if (wanted) {
      const refusal = flagKeys.length > 0 ? FIXED_KEYS : save(file, content, wanted)
      if (refusal !== undefined) return refusal
    }
    this.#apply(wanted ?? keys)
    return undefined
  }

  reload(): void {
    this.#reload(true)
  }

  stop(): void {
    this.#cancelNextCheck()
    this.#stopPolling()
  }

  #checkLater(): void {
    this.#cancelNextCheck()
    this.#cancelNextCheck = nodeClock.arm(this.#options.pollMs ?? POLL_MS, this.#check, false)
  }

  /** Returns the keys of the flags and the file. `problem` is `''` if they are valid. */
  #read(): { readonly keys: readonly Uint8Array[]; readonly content: Buffer | undefined; readonly problem: string } {
    const { file, flagKeys } = this.#options
    const { keys: fileKeys, content, problems } = readKeyFile(file)
    const { keys, problem } = mergeKeys(flagKeys, fileKeys)
    const all = problem === undefined ? problems : [...problems, `${file} brings the total to ${problem}`]
    return { keys, content, problem: all.join('; ') }
  }

  #reload(isRequested: boolean): void {
    const { file, logger } = this.#options
    const { keys, problem } = this.#read()
    const isNew = isRequested || problem !== this.#problem
    this.#problem = problem
    if (problem === '') {
      this.#apply(keys)
      return
    }
    // The cause may pass without a change of the file, as a lack of file descriptors does.
    this.#checkLater()
    if (isNew) {
      logger.error('could not reload the encryption keys; keeping the current ones', {
        file,
        problem,
        code: 'HEARSAY_KEY_FILE_INVALID',
      })
    }
  }

  #apply(keys: readonly Uint8Array[]): void {
    const { file, keyring, logger } = this.#options
    if (areEqual(keys, keyring.keys())) return
    keyring.replace(keys)
    logger.info('encryption keys changed', { file, keys: keyring.fingerprints().join() })
  }
}

/** Writes `keys` to a key file that holds `content`. Returns the reason and the remedy if it cannot. */
function save(file: string, content: Buffer, keys: readonly Uint8Array[]): string | undefined {
  const remedy = 'edit the file, or the secret that it comes from'
  const edited = withKeys(content, keys)
  if (edited.length > MAX_KEY_FILE_BYTES || !areEqual(parseKeyFile(file, edited).keys, keys))
    return `${file} would become invalid or too large; ${remedy}`
  const lock = `${file}.lock`
  try {
    const reason = whyNotReplaceable(file)
    if (reason !== undefined) return `${file} ${reason}; ${remedy}`
    return replaceUnchanged(file, lock, content, edited) ? undefined : `${file} has just changed; repeat the command`
  } catch (error) {
    return codeOf(error) === 'EEXIST'
      ? `another process is changing ${file}; repeat the command, or delete ${lock} if that process has crashed`
      : `cannot replace ${file} (${codeOf(error)}); let the daemon's user own the file and its directory, or ${remedy}`
  }
}
