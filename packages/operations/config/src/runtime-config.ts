/**
 * The runtime configuration of Mimir and Loki, of which hearsayd reads `multi_kv_config`. It is read as strictly as the
 * servers read it: following a file that they reject would switch this member alone to another store.
 */
import type { Logger } from '@hearsay/node'
import type { MultiSwitch } from '@hearsay/ring-stores'
import { messageOf, nearest, nodeClock, readFailure, shortened } from '@hearsay/runtime/internal'
import { decodeText, pollFile, readAtMost } from '@hearsay/runtime/internal/files'
import { isUrl } from './config-file.ts'
import { gunzipAtMost } from './system.ts'
import { NOT_YAML, readYamlInSteps } from './yaml.ts'
import { finish, type Steps } from './yaml-scan.ts'
import type { Value } from './yaml-value.ts'

/** Maximum size of a runtime configuration file, which also holds the limits of all tenants. @limit */
const MAX_RUNTIME_CONFIG_BYTES = 16 * 1024 * 1024
/** Interval between checks for a changed file. */
const POLL_MS = 1000

const BLOCK = 'multi_kv_config'
const KEYS = ['primary', 'mirror_enabled']

interface Setting {
  readonly value: Value
  /** The file, the line and the path. */
  readonly place: string
}

/** Matches the suffix with which dskit marks a file that may be absent. Any other `;` is part of the path. */
const OPTIONAL = /;optional-(on-startup|keep-last-value-on-failure)$/

const pathOf = (entry: string): string => entry.replace(OPTIONAL, '')

/** The content of each entry of `runtime_config.file`, or `undefined` for an optional file that is absent. */
type Texts = readonly (string | undefined)[]

/**
 * Reads `multi_kv_config` as a server does at startup. Each key of a later file replaces that of an earlier one, even
 * if it is empty. Throws if a file is unreadable or invalid.
 *
 * @param onAbsent Receives a description of each optional file that is absent here. The servers may still have it.
 */
export function readMultiSwitch(files: readonly string[], onAbsent?: (problem: string) => void): MultiSwitch {
  return finish(switchOf(files, readTexts(files, onAbsent)))
}

function readTexts(files: readonly string[], onAbsent: ((problem: string) => void) | undefined): Texts {
  return files.map((entry) => {
    const file = pathOf(entry)
    if (file === '' || OPTIONAL.test(file))
      throw new Error('runtime_config.file: each entry must have a path, and at most one ;optional- suffix')
    try {
      return readText(file)
    } catch (error) {
      // The servers may be able to read a URL or a protected file.
      const { code } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException
      const isAbsent = code === 'ENOENT' || code === 'EISDIR' || code === 'ENOTDIR'
      if (file === entry || !isAbsent) throw error
      onAbsent?.(messageOf(error))
      return undefined
    }
  })
}

/** `onIgnored` receives a description of each block that dskit does not read either. */
function* switchOf(files: readonly string[], texts: Texts, onIgnored?: (problem: string) => void): Steps<MultiSwitch> {
  const settings = new Map<string, Setting>()
  for (const [index, entry] of files.entries())
    for (const [key, setting] of yield* settingsIn(pathOf(entry), texts[index] ?? '', onIgnored))
      settings.set(key, setting)
  const primary = primaryOf(settings.get('primary'))
  const mirror = mirrorOf(settings.get('mirror_enabled'))
  return { ...(primary && { primary }), ...(mirror !== undefined && { mirror }) }
}

function primaryOf(setting: Setting | undefined): string | undefined {
  if (!setting || setting.value.kind === 'nothing') return undefined
  if (setting.value.kind === 'scalar') return setting.value.text
  throw new Error(`${setting.place} must be the name of a store`)
}

/**
 * Parses `mirror_enabled`. Go's decoder accepts YAML 1.1 booleans such as `yes` even in quotes, but `true` and `false`
 * only unquoted.
 */
function mirrorOf(setting: Setting | undefined): boolean | undefined {
  if (!setting || setting.value.kind === 'nothing') return undefined
  const { value, place } = setting
  if (value.kind === 'scalar') {
    if (/^(y|Y|yes|Yes|YES|on|On|ON)$/.test(value.text)) return true
    if (/^(n|N|no|No|NO|off|Off|OFF)$/.test(value.text)) return false
    if (!value.isString && /^(true|false)$/i.test(value.text)) return /^t/i.test(value.text)
  }
  throw new Error(`${place} must be true or false, without quotes`)
}

function* settingsIn(
  file: string,
  text: string,
  onIgnored: ((problem: string) => void) | undefined,
): Steps<[string, Setting][]> {
  const { root, hasMore, problems } = yield* readYamlInSteps(text, (key) => key !== BLOCK && key !== '<<')
  const [problem] = problems
  // The parser's message quotes the file, which may hold secrets.
  if (problem)
    throw new Error(`${file}:${problem.line}: ${problem.message.startsWith(NOT_YAML) ? NOT_YAML : problem.message}`)
  if (root.kind !== 'block' && root.kind !== 'nothing')
    throw new Error(`${file}: must be blocks of keys, such as ${BLOCK}:`)
  const entries = root.kind === 'block' ? root.entries() : []
  for (const { key, line } of entries) {
    if (KEYS.includes(key.trim()))
      throw new Error(`${file}:${line}: ${key.trim()} must be indented under ${BLOCK}, with ordinary spaces`)
    if (key !== BLOCK && nearest([BLOCK], key.toLowerCase(), 3))
      throw new Error(`${file}:${line}: no such block; did you mean ${BLOCK}?`)
  }
  const block = entries.find(({ key }) => key === BLOCK)
  const mentions = text.match(/^[^#\n]*multi_kv_config["']?[^\S\n]*:/gm)?.length ?? 0
  if (block ? hasMore && mentions > 1 : mentions > 0)
    onIgnored?.(`${file}: ${BLOCK} is read only at the top level of the first YAML document; move it there`)
  if (!block || block.value.kind === 'nothing') return []
  if (block.value.kind !== 'block')
    throw new Error(`${file}:${block.line}: ${BLOCK} must be a block with ${KEYS.join(' or ')}`)
  return block.value.entries().map(({ key, line, value }) => {
    const place = `${file}:${line}: ${BLOCK}.${shortened(key)}`
    if (!KEYS.includes(key)) throw new Error(`${place} is unknown; the keys are ${KEYS.join(' and ')}`)
    return [key, { value, place }]
  })
}

function readText(file: string): string {
  // The URL is not shown, since it may contain credentials.
  if (isUrl(file))
    throw new Error('runtime_config.file: URLs are not supported; name a local copy with -runtime-config.file')
  let bytes: Uint8Array
  try {
    bytes = readAtMost(file, MAX_RUNTIME_CONFIG_BYTES)
    if (file.endsWith('.gz')) bytes = gunzipAtMost(bytes, MAX_RUNTIME_CONFIG_BYTES)
  } catch (error) {
    const reason =
      error instanceof RangeError ? `larger than ${MAX_RUNTIME_CONFIG_BYTES} bytes` : readFailure(error, file)
    throw new Error(`${file}: cannot be read${file.endsWith('.gz') ? ' as gzip' : ''} (${reason})`, { cause: error })
  }
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) throw new Error(`${file}: is compressed, so its name must end with .gz`)
  try {
    return decodeText(bytes, { fatal: true })
  } catch (error) {
    throw new Error(`${file}: ${messageOf(error)}`)
  }
}

/**
 * Applies `multi_kv_config` now and whenever a file changes. Problems are logged. Returns a function that stops
 * watching. A changed file is parsed in steps, between which the member keeps answering probes.
 */
export function watchMultiSwitch(
  files: readonly string[],
  apply: (change: MultiSwitch) => void,
  log: Logger,
): () => void {
  let applied = '{}'
  let last: Texts | undefined
  const warn = (error: string): void =>
    log.warn('the runtime configuration cannot be used', {
      files: files.filter((file) => !isUrl(file)).join(),
      error,
      code: 'HEARSAY_RUNTIME_CONFIG_INVALID',
    })
  /** Cancels the next step of a load, or its retry. */
  let cancel = (): void => {}
  let isLoading = false
  /** Whether a file has changed since the load in progress read it. */
  let isOutdated = false
  const proceed = (steps: Steps<void>): void => {
    isLoading = !steps.next().done
    if (isLoading) cancel = nodeClock.arm(0, () => proceed(steps), false)
    else if (isOutdated) reload()
  }
  /** A load in progress ends first, so that a file that changes often is still applied. */
  const reload = (isRetry = false): void => {
    isOutdated = isLoading
    if (isLoading) return
    cancel()
    proceed(load(isRetry))
  }
  function* load(isRetry: boolean): Steps<void> {
    try {
      const found = readTexts(files, (reason) => isRetry || log.info('an optional runtime file is absent', { reason }))
      const texts = found.map((text, index) => text ?? last?.[index])
      const change = yield* switchOf(files, texts, warn)
      // After startup, dskit loads nothing while a file that is optional only on startup is absent.
      const absentAt = files.findIndex((entry, index) => found[index] === undefined && entry.endsWith('startup'))
      if (last && absentAt >= 0) {
        // A file that was never here may exist on the servers, which then switch without this member.
        if (last[absentAt] === undefined && JSON.stringify(change) !== applied)
          warn(
            `the change of ${BLOCK} is not applied while ${pathOf(files[absentAt]!)} is absent; if the servers have that file, copy it here or omit it from -runtime-config.file`,
          )
        return
      }
      last = texts
      if (JSON.stringify(change) === applied) return
      applied = ''
      // Apply the mirror setting first, because dskit applies it even if the named primary store is unknown.
      apply({ mirror: change.mirror })
      apply(change)
      applied = JSON.stringify(change)
      log.info('applied multi_kv_config', change)
    } catch (error) {
      // A system call may succeed later without a change of the file, such as when a file descriptor is free again.
      const isUnreadable = 'syscall' in Object((error as Error).cause)
      if (isUnreadable) cancel = nodeClock.arm(POLL_MS, () => reload(true), false)
      if (!(isUnreadable && isRetry)) warn(messageOf(error))
    }
  }
  const stops = files.map((file) => pollFile(pathOf(file), POLL_MS, () => reload()))
  finish(load(false))
  return () => {
    cancel()
    for (const stop of stops) stop()
  }
}
