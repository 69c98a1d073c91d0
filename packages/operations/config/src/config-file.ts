/**
 * Reads the YAML configuration file. It has the same structure as the files of Mimir and Loki, and is often shared with
 * them.
 */

import type { WarningCode } from '@hearsay/runtime'
import { codeOf, nearest, shortened } from '@hearsay/runtime/internal'
import { decodeText, readAtMost } from '@hearsay/runtime/internal/files'
import {
  type Assignment,
  type Elsewhere,
  type Environment,
  type Flag,
  type FlagProblem,
  type FlagTable,
  type Source,
  yamlPath,
} from './flags/flag.ts'
import { flags, type Values } from './flags/flags.ts'
import {
  hasHearsayKey,
  isFileOfMimir,
  isReadForRings,
  keysOfMimir,
  type Origin,
  originOf,
  serverSettings,
  unreadParts,
  variableSyntaxOf,
} from './mimir.ts'
import { advertisesListener, hearsaySettings, isServerOnly } from './setting-scopes.ts'
import { whyUnreadable } from './unreadable.ts'
import { unsetSettings } from './unset-variables.ts'
import { type Expansion, expandVariables, type MissingVariable } from './variables.ts'
import { hasOddSpace, repairWhitespace } from './whitespace.ts'
import { NOT_YAML, readYaml } from './yaml.ts'
import type { Entry, Value } from './yaml-value.ts'

/** Maximum size of a configuration file. A larger file is most likely the wrong one. @limit */
export const MAX_CONFIG_FILE_BYTES = 4 * 1024 * 1024

/** Maximum number of problems reported for one file. */
const MAX_SHOWN_PROBLEMS = 50

/** A probable mistake in the configuration that does not prevent startup. */
export interface ConfigWarning {
  readonly code: WarningCode
  /** The location, the cause and the remedy. */
  readonly message: string
  /** The flag concerned. The warning is dropped if another source sets that flag. */
  readonly flag?: string
}

/** The parsed content of a configuration file. */
export interface ConfigFile extends Source {
  /** Paths of the blocks and keys that only other components use. */
  readonly ignored: readonly string[]
  /** Unknown keys under `memberlist` that do not look like typos. A newer Mimir, Loki or Tempo may support them. */
  readonly elsewhere: readonly Elsewhere[]
  /** Whether the file has a block that only Mimir, Loki or Tempo use. */
  readonly isOfMimir: boolean
  readonly origin: Origin
  readonly warnings: readonly ConfigWarning[]
  /** The seeds and the directory of hearsayd's own file, if they use an unset variable. `name` is the flag's. */
  readonly unset: readonly { readonly name: string; readonly problem: FlagProblem }[]
  /** The root of the parsed YAML document. */
  readonly root: Value
}

export const noConfigFile: ConfigFile = {
  assignments: [],
  problems: [],
  ignored: [],
  elsewhere: [],
  isOfMimir: false,
  origin: 'own',
  warnings: [],
  unset: [],
  root: { kind: 'nothing' },
}

export interface FileOptions {
  readonly environment: Environment
  /** Whether to expand variables. `infer` expands them unless a server's file shows no sign of needing it. */
  readonly expands: boolean | 'infer'
  /** The content, if it has already been read. */
  readonly fileText: string | undefined
}

/**
 * Reads a configuration file. Never throws: problems are returned with their line numbers.
 *
 * @param resolve Returns the effective values, after flags and variables have overridden the file's.
 */
export function readConfigFile(
  file: string,
  options: FileOptions,
  resolve: (inFile: readonly Assignment[]) => Values,
): ConfigFile {
  const { fileText } = options
  const read = fileText === undefined ? readText(file) : { text: fileText }
  if ('problem' in read) return { ...noConfigFile, problems: [{ flag: '-config.file', message: read.problem }] }
  const { text: written, oddSpaceLine } = repairWhitespace(read.text)
  const place = (line: number, path: string) => [`${file}:${line}`, shortened(path)].filter(Boolean).join(': ')
  const yaml = withoutPageHeading(written)
  const expansion = expansionOf(yaml, options)
  const { text = yaml, missing = [], supplied = [], malformedLine } = expansion ?? {}
  if (malformedLine) {
    const message = 'has a variable that Loki and Tempo cannot expand; correct it, or write $$ for a literal $'
    return { ...noConfigFile, problems: [{ flag: place(malformedLine, ''), message }] }
  }
  const { root, hasMore, problems, lineOf } = readYaml(text)
  const origin = isUrl(file) ? 'page' : originOf(root)
  const missingOn = ({ line, lastLine }: Pick<Entry, 'line' | 'lastLine'>) =>
    missing.filter(({ offset }) => line <= lineOf(offset) && lineOf(offset) <= lastLine)
  const isOfServer = (path: string, texts: readonly string[], { line, lastLine }: Entry): boolean =>
    origin !== 'own' &&
    isServerOnly(path, texts, origin === 'page') &&
    // A value from this process's environment, such as `${POD_IP}`, describes this member.
    !supplied.some(({ value, offset }) => texts.includes(value) && line <= lineOf(offset) && lineOf(offset) <= lastLine)
  const isServerFile = origin !== 'own' || isFileOfMimir(root)
  const readExcept = (skips: typeof isOfServer) =>
    readSettings(root, isServerFile, skips, place, expansion && missingOn)
  let settings = readExcept(isOfServer)
  if (origin !== 'own' && hasHearsayKey(root)) {
    const values = resolve(settings.assignments)
    settings = readExcept(
      (path, texts, entry) => isOfServer(path, texts, entry) && !advertisesListener(path, texts.join(), values),
    )
  }
  const inText = problems.map(({ line, message }) => {
    const [variable] = message.startsWith(NOT_YAML) ? missingOn({ line, lastLine: line }) : []
    const cause = variable ? `; the environment has no value for ${variable.name}` : ''
    return { flag: place(line, ''), message: `${message}${cause}` }
  })
  const all = [...inText, ...settings.problems]
  const hidden = all.length - MAX_SHOWN_PROBLEMS
  if (hidden > 0) all.splice(MAX_SHOWN_PROBLEMS, hidden, { flag: file, message: `has ${hidden} more problems` })
  const warnings = settings.warnings.slice(0, MAX_SHOWN_PROBLEMS)
  if (oddSpaceLine !== undefined) {
    const message = `${place(oddSpaceLine, '')}: contains a no-break space or an invisible character; hearsay reads it as ordinary whitespace but other programs do not, so replace it`
    warnings.unshift({ code: 'HEARSAY_CONFIG_WHITESPACE', message })
  }
  const isBlank = (value: Value) => value.kind === 'nothing' || (value.kind === 'block' && value.entries().length === 0)
  if (isBlank(root) || (root.kind === 'block' && root.entries().every(({ value }) => isBlank(value)))) {
    const message = `${file} sets nothing, so no seeds, label or keys come from it; check the path and the program that generates the file`
    warnings.push({ code: 'HEARSAY_CONFIG_EMPTY', message })
  }
  const hasServerSettings = serverSettings(root) !== undefined
  const ignored = settings.ignored
    .filter((path) => !isReadForRings(root, path))
    .flatMap((path) => (hasServerSettings ? unreadParts(root, path) : path))
  const unset = expansion && !isServerFile && problems.length === 0 ? unsetSettings(expansion) : []
  return {
    warnings,
    unset: unset.map(({ name, line, path, message }) => ({ name, problem: { flag: place(line, path), message } })),
    assignments: settings.assignments,
    isOfMimir: isFileOfMimir(root),
    origin,
    problems: all,
    elsewhere: settings.elsewhere.slice(0, MAX_SHOWN_PROBLEMS),
    root,
    ignored: hasMore ? [...ignored, 'further documents'] : ignored,
  }
}

/** Turns the heading line of Tempo's configuration page into a comment, preserving line numbers and offsets. */
const withoutPageHeading = (text: string): string => text.replace(/^G(?=ET \/status\/config\n)/, '#')

function readText(file: string): { readonly text: string } | { readonly problem: string } {
  try {
    return { text: decodeText(readAtMost(file, MAX_CONFIG_FILE_BYTES), { fatal: true }) }
  } catch (error) {
    if (codeOf(error) === 'EISDIR') return { problem: `${file} is a directory; specify a file` }
    return { problem: whyUnreadable(error, file) }
  }
}

export const isUrl = (file: string): boolean => /^https?:\/\//i.test(file)

/** Expands the variables of a file as its program would, or returns `undefined` if the text is used as written. */
function expansionOf(text: string, { environment, expands }: FileOptions): Expansion | undefined {
  if (!expands || !/[$\\]/.test(text)) return undefined
  // The keys identify the program, but a text such as `[${SEED}]` is valid YAML only after some expansion.
  let { root } = readYaml(text)
  for (const syntax of ['mimir', 'envsubst'] as const)
    if (root.kind === 'nothing') root = readYaml(expandVariables(text, syntax, environment).text).root
  const expansion = expandVariables(text, variableSyntaxOf(root), environment)
  const mayBeOfServer = originOf(root) !== 'own' || serverSettings(root) !== undefined
  return expands === true || expansion.isIntended || !mayBeOfServer ? expansion : undefined
}

/**
 * Maximum depth at which other blocks are searched for misplaced memberlist settings. A Kubernetes ConfigMap has them
 * under `data`.
 */
const MAX_SEARCHED_DEPTH = 3

/** Searches another block for misplaced memberlist settings. `searched` has the depth to which each value is clean. */
function misplaced(
  { key, line, value }: Entry,
  path: string,
  depth: number,
  searched: Map<Value, number>,
): { readonly line: number; readonly path: string; readonly what: string } | undefined {
  if (value.kind === 'block' && key === 'memberlist')
    return { line, path, what: 'must be at the top level of the file' }
  // Aliases can repeat a value any number of times.
  if ((searched.get(value) ?? -1) >= depth) return undefined
  const isConfiguration = (text: string) => /^[ \t]*(memberlist|join_members)[ \t]*:/m.test(text)
  if (value.kind === 'scalar' && isConfiguration(value.text))
    return { line, path, what: 'contains an embedded configuration, which must be in its own file' }
  // A Kubernetes Secret holds its content in base64.
  if (value.kind === 'scalar' && isConfiguration(Buffer.from(value.text, 'base64').toString()))
    return { line, path, what: 'contains a base64-encoded configuration, which must be decoded into its own file' }
  for (const entry of value.kind === 'block' && depth > 0 ? value.entries() : []) {
    const inner = `${path}.${entry.key}`
    if (entry.key === 'join_members') return { line: entry.line, path: inner, what: 'must be nested under memberlist:' }
    const found = misplaced(entry, inner, depth - 1, searched)
    if (found) return found
  }
  searched.set(value, depth)
  return undefined
}

type AnyFlag = FlagTable[string]

/** A node in the tree of keys that hearsayd knows. Its children are settings and nested blocks. */
interface Block {
  readonly path: string
  readonly keys: Map<string, Block | { readonly name: string; readonly flag: AnyFlag }>
}

/**
 * Extracts the settings from a file. `missingOn` returns an entry's unset variables, and is absent if variables are not
 * expanded.
 */
function readSettings(
  root: Value,
  isServerFile: boolean,
  isOfServer: (path: string, texts: readonly string[], entry: Entry) => boolean,
  place: (line: number, path: string) => string,
  missingOn: ((entry: Entry) => readonly MissingVariable[]) | undefined,
): Omit<ConfigFile, 'root' | 'origin' | 'isOfMimir' | 'unset'> {
  const assignments: Assignment[] = []
  const problems: FlagProblem[] = []
  const ignored: string[] = []
  const elsewhere: Elsewhere[] = []
  const warnings: ConfigWarning[] = []
  const searched = new Map<Value, number>()
  const complain = (line: number, path: string, message: string) =>
    void problems.push({ flag: place(line, path), message })

  function readBlock(block: Block, entries: readonly Entry[]): void {
    for (const [index, entry] of entries.entries()) {
      const { key, line, value } = entry
      const path = block.path === '' ? key : `${block.path}.${key}`
      const known = block.keys.get(key)
      if (known === undefined && block.path === '' && reportMisplaced(block, entry, entries[index - 1])) continue
      if (known === undefined) readUnknown(block, key, path, line)
      else if ('flag' in known) readSetting(known.name, known.flag, entry, path)
      else if (value.kind === 'block') readBlock(known, value.entries())
      else if (value.kind !== 'nothing') complain(line, path, 'must be a block of keys')
    }
  }

  /**
   * Reports a top-level entry that belongs in one of our blocks or contains a `memberlist` setting, and returns whether
   * it did. If the entry were ignored, the node would start alone, or without its API token.
   */
  function reportMisplaced(top: Block, entry: Entry, previous: Entry | undefined): boolean {
    const consequence = 'this file lists no members to join'
    const parents = [...top.keys.values()].flatMap((each) =>
      'flag' in each || !each.keys.has(entry.key) ? [] : [`${each.path}:`],
    )
    if (parents.length > 0) {
      const hint = `must be indented under ${parents.join(' or ')}${entry.key === 'join_members' ? `; as written, ${consequence}` : ''}`
      complain(entry.line, entry.key, hint)
      return true
    }
    // In a server's file, an unknown key may be one of the server's own. By convention, `x-` keys hold anchors.
    const isStray = entry.value.kind !== 'block' && !entry.key.startsWith('x-') && !isServerFile
    if (isStray) {
      const blocks = [...top.keys.values()].flatMap((each) => ('flag' in each ? [] : [each]))
      const parent =
        blocks.find(({ keys }) => nearest([...keys.keys()], entry.key, Math.floor(entry.key.length / 5))) ??
        blocks.find(({ path }) => previous?.value.kind === 'nothing' && previous.key === path)
      if (parent) {
        complain(
          entry.line,
          entry.key,
          `no such key; if it belongs under ${parent.path}:, correct it and indent it with spaces; if it holds an anchor, begin its name with x-`,
        )
        return true
      }
    }
    const found = misplaced(entry, entry.key, MAX_SEARCHED_DEPTH, searched)
    if (found) complain(found.line, found.path, `${found.what}; as written, ${consequence}`)
    return found !== undefined
  }

  function readUnknown(block: Block, key: string, path: string, line: number): void {
    let meant: string | undefined
    if (hasOddSpace(key))
      return complain(
        line,
        JSON.stringify(path),
        'has a tab, a no-break space or an invisible character in its name; retype the line',
      )
    if (block.path === '') {
      const flat = flatPath(key)
      if (flat) return complain(line, path, `is at the top level; it belongs in a block: ${flat.replace('.', ': ')}`)
      // Most unknown blocks belong to other components. Report only a name that is very close to one of ours.
      meant = [...block.keys.keys()].find((ours) => nearest([ours], key, Math.floor(ours.length / 4)))
      if (meant) return complain(line, path, `no such block; did you mean ${meant}?`)
    } else if (!keysOfMimir[block.path]?.has(key)) {
      // The user may have written the flag's name, which sometimes differs from the key's.
      const ofFlag = flatPath(path.replaceAll('_', '-'))?.slice(block.path.length + 1)
      meant = ofFlag ?? nearest(block.keys.keys(), key.replaceAll('-', '_'), 3)
      // Other versions of the servers have other keys, whose names often resemble those that we know.
      if (isServerFile && isOfServers(block) && !ofFlag && !(meant && isMisspelt(block, key, meant)))
        return void ignored.push(meant ? `${path} (did you mean ${meant}?)` : path)
      if (meant) return complain(line, path, `no such key; did you mean ${meant}?`)
      if (!path.startsWith('memberlist.')) return complain(line, path, 'no such key')
      const message = 'no such key; -profile=mimir ignores unknown keys from newer versions of Mimir, Loki or Tempo'
      return void elsewhere.push({ setting: path, problem: { flag: place(line, path), message } })
    }
    ignored.push(path)
  }

  function readSetting(name: string, { kind, isGuard }: AnyFlag, entry: Entry, path: string): void {
    const { line, value } = entry
    if (value.kind === 'block') return complain(line, path, 'must be a value, not a block of keys')
    const texts: string[] = []
    for (const item of value.kind === 'list' ? value.items() : [value]) {
      if (item.kind === 'nothing') continue
      if (item.kind !== 'scalar') return complain(line, path, `must be a list of plain values${withoutSpace(item)}`)
      texts.push(kind.isBoolean && !item.isQuoted ? plainBoolean(item.text) : item.text)
    }
    if (isOfServer(path, texts, entry))
      return void ignored.unshift(`${path} (the server's own; set -${name} for this member)`)
    // No seed contains a dollar sign, but a password may.
    const variableStart = SEED_LISTS.includes(name) ? '$' : '${'
    if (!missingOn && texts.some((text) => text.includes(variableStart)))
      return complain(line, path, 'contains a variable; set -config.expand-env=true to expand it')
    const gap = SEED_LISTS.includes(name)
      ? gapInSeeds(
          value,
          texts,
          missingOn?.(entry)?.filter(({ isComment }) => !isComment),
        )
      : undefined
    if (gap)
      warnings.push({ code: 'HEARSAY_CONFIG_SEEDS_MISSING', message: `${place(line, path)}: ${gap}`, flag: name })
    if (texts.join('') === '') {
      const missing = missingOn?.(entry) ?? []
      const names = (variables: readonly MissingVariable[]) => variables.map((variable) => variable.name).join(', ')
      if (isGuard && missing.length > 0)
        return complain(line, path, `is empty, since the environment has no value for ${names(missing)}`)
      const unset = missing.filter(({ isUnset }) => isUnset)
      if (unset.length > 0) ignored.unshift(`${path} (the environment has no ${names(unset)})`)
    }
    if (value.kind === 'nothing') return
    // A list given for a single-valued flag is joined with commas, as it would be on the command line.
    for (const text of kind.fold || texts.length === 0 ? texts : [texts.join()])
      assignments.push({ name, text, place: place(line, path) })
  }

  if (root.kind === 'block') readBlock(knownKeys(), root.entries())
  else if (root.kind !== 'nothing') complain(1, '', 'must be blocks of keys, such as memberlist:')
  return { assignments, problems, ignored, elsewhere, warnings }
}

/** Whether Mimir, Loki and Tempo have a block too. */
const isOfServers = ({ path }: Block): boolean => !hearsaySettings.includes(path.split('.', 1)[0]!)

/** Whether a key is a slip of the finger for the similar key `meant`, or resembles one that only hearsayd has. */
function isMisspelt({ path }: Block, key: string, meant: string): boolean {
  const written = key.replaceAll('-', '_')
  const isTransposed = [...written].sort().join() === [...meant].sort().join()
  return isTransposed || nearest([meant], written, 1) !== undefined || hearsaySettings.includes(`${path}.${meant}`)
}

/** The flags that list seeds. A mistake in one of them can leave the member isolated. */
const SEED_LISTS: readonly string[] = ['memberlist.join', 'memberlist.rejoin-seed-nodes']

/** Returns a warning if a seed list is probably incomplete. `missing` is absent if variables are not expanded. */
function gapInSeeds(
  value: Value,
  seeds: readonly string[],
  missing: readonly MissingVariable[] | undefined,
): string | undefined {
  const consequence = 'so this member may stay alone'
  if (missing?.length) {
    const names = [...new Set(missing.map(({ name }) => name))].slice(0, MAX_SHOWN_PROBLEMS).join(', ')
    return `the environment has no value for ${names}, ${consequence}; set it`
  }
  const isOnPurpose = value.kind === 'scalar' ? value.text === '' : value.kind === 'list' && value.items().length === 0
  if (isOnPurpose || seeds.some((seed) => /[^\s,]/.test(seed))) return undefined
  return `has no value, ${consequence}; list the members to join, or write [] to start alone on purpose`
}

/** Returns a hint for a list item such as `- host: 7946`, which YAML parses as a mapping. */
function withoutSpace(item: Value): string {
  const [pair] = item.kind === 'block' ? item.entries() : []
  return pair?.value.kind === 'scalar' ? `; write ${pair.key}:${pair.value.text} without a space` : ''
}

/** Normalizes the extra booleans of YAML 1.1, such as `yes` and `off`, which Go's decoders accept. */
function plainBoolean(text: string): string {
  if (/^(y|yes|on)$/i.test(text)) return 'true'
  return /^(n|no|off)$/i.test(text) ? 'false' : text
}

/** Builds the tree of known keys from the flag table. */
function knownKeys(): Block {
  const root: Block = { path: '', keys: new Map() }
  for (const [name, flag] of Object.entries<Flag<unknown>>(flags)) {
    const path = yamlPath(name, flag)?.split('.')
    const key = path?.pop()
    if (path === undefined || key === undefined) continue
    let block = root
    for (const [depth, part] of path.entries()) {
      let next = block.keys.get(part)
      if (next === undefined || 'flag' in next) {
        next = { path: path.slice(0, depth + 1).join('.'), keys: new Map() }
        block.keys.set(part, next)
      }
      block = next
    }
    block.keys.set(key, { name, flag })
  }
  return root
}

/** Returns the YAML path of a setting that was written as one dotted key, as on the command line. */
function flatPath(key: string): string | undefined {
  const name = key.replace(/^-+/, '')
  const found = Object.entries<AnyFlag>(flags).find(([flag, entry]) => name === flag || name === yamlPath(flag, entry))
  return name.includes('.') && found ? yamlPath(...found) : undefined
}
