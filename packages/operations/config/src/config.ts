/** Parses flags, environment variables and the configuration file, and converts the result to node options. */

import type { Logger, NodeOptions, Profile } from '@hearsay/node'
import {
  admissionProblems,
  admissionRemedies,
  portRangeProblems,
  profiles,
  tlsOptionProblems,
  unsupportedTls,
} from '@hearsay/node/internal'
import { nearest } from '@hearsay/runtime/internal'
import { Document, type Node } from 'yaml'
import { type FileOptions, noConfigFile, readConfigFile } from './config-file.ts'
import {
  type Assignment,
  defaultOf,
  type Elsewhere,
  ENVIRONMENT_PREFIX,
  type Environment,
  environmentName,
  type Flag,
  type FlagProblem,
  type FlagTable,
  type FlagValues,
  type Given,
  helpText,
  type Source,
  yamlPath,
} from './flags/flag.ts'
import { flags, isFromFile, type Values } from './flags/flags.ts'
import { kvstoreFlags } from './flags/kvstore.ts'
import { tlsVersions } from './flags/memberlist.ts'
import { profileNames } from './flags/profile-names.ts'
import { withServerJoining } from './joining.ts'
import { kvstoreNote, readKvstores } from './kvstore.ts'
import { componentRings, isFlagOfMimir, mayQuoteLoki, otherNames, serverSettings } from './mimir.ts'
import type { Config } from './resolved-config.ts'
import { configuredKeys, withoutKey } from './secrets.ts'
import { hostName, randomSuffix } from './system.ts'
import { readToken } from './token-file.ts'

/** The action that a command line requests. */
export type Request =
  | { readonly kind: 'run'; readonly config: Config }
  /** Print the effective configuration and exit. */
  | { readonly kind: 'check'; readonly config: Config }
  | { readonly kind: 'help'; readonly text: string }
  | { readonly kind: 'version' }
  /** The configuration is invalid. `problems` lists every problem found. */
  | { readonly kind: 'invalid'; readonly problems: readonly FlagProblem[] }

const intro = `hearsayd: a member of a gossip cluster, with an HTTP API.

Usage: hearsayd [-flag=value | -flag value | --flag=value] ...

  hearsayd --memberlist.join=10.0.0.1                   join the cluster through the member at 10.0.0.1
  hearsayd --profile=mimir --config.file=mimir.yaml     join a Mimir, Loki or Tempo cluster
  hearsayd --config.file=hearsay.yaml --config.check    validate the configuration and print it

In PowerShell, write flags with two dashes: it splits the other form at the dot.

Every flag can also be set as an environment variable (HEARSAY_MEMBERLIST_JOIN for -memberlist.join) or in the YAML
file given by -config.file. Precedence, from highest to lowest: flags, environment variables, file, profile.

Durations are written as 200ms, 30s or 1m30s. Exit status: 0 after leaving, 1 if startup fails,
2 for an invalid configuration, 130 if a second signal interrupts the shutdown.`

/**
 * Parses `hearsayd`'s arguments, the environment variables and the configuration file, in decreasing order of
 * precedence. `-help` and `-version` override everything else. Never throws: problems are returned as an `invalid`
 * request.
 *
 * @param environment Environment variables to read. Default: none.
 * @param usualProfile The profile to use when none is selected.
 * @param fileText The content of `-config.file`, if the caller has already read it.
 */
export function parseConfig(
  argv: readonly string[],
  environment: Environment = {},
  usualProfile?: Profile,
  fileText?: string,
): Request {
  return parseSources(argv, usualProfile, { environment, fileText, expands: false })
}

/** Like {@link parseConfig}. `options.expands` applies unless `-config.expand-env` is set. */
export function parseSources(
  argv: readonly string[],
  usualProfile: Profile | undefined,
  options: FileOptions,
): Request {
  const { environment } = options
  const line = readCommandLine(argv)
  const isSet = (...names: string[]) =>
    line.assignments.some(({ name, text }) => names.includes(name) && /^(1|t|true)$/i.test(text))
  if (isSet('help', 'h')) return { kind: 'help', text: helpText(flags, profileNames, intro) }
  if (isSet('version')) return { kind: 'version' }
  const variables = readEnvironment(environment)
  const file = configFile([variables.assignments, line.assignments], options)
  const sources = [file.assignments, variables.assignments, line.assignments]
  const profileText = sources.flat().findLast(({ name }) => name === 'profile')?.text
  // The file does not select the mimir profile automatically, because hearsay-only clusters also use such files.
  const lacksProfile = file.isOfMimir && profileText === undefined && usualProfile === undefined
  const profile = profileNames.find((name) => name === profileText?.toLowerCase()) ?? usualProfile ?? 'lan'
  const { values, given, problems: wrong } = resolveFlags(flags, sources, profile)
  const token = readToken(values['server.api-token-file'])
  const encryption = configuredKeys(values['memberlist.encryption-key'], values['memberlist.encryption-key-file'])
  const elsewhere = [...line.elsewhere, ...file.elsewhere]
  const stores = readKvstores({ root: file.root, isPage: file.origin === 'page', argv, values, given, environment })
  const ignored = [
    ...Object.keys(kvstoreFlags).flatMap((name) => given.get(name) ?? []),
    ...elsewhere.map(({ setting }) => setting),
    ...Object.entries<Flag<unknown>>(flags).flatMap(([name, flag]) => (flag.isIgnored ? (given.get(name) ?? []) : [])),
    ...file.ignored,
    ...unsupportedSettings(values, given),
    ...stores.ignored,
  ].filter((setting) => !stores.used.some((place) => `${place}.`.startsWith(`${setting}.`)))
  const overrides = [...variables.assignments, ...line.assignments]
  const isOverridden = (flag: string | undefined) => overrides.some(({ name }) => name === flag)
  const rings = componentRings(file.root, profile === 'mimir')
  const config: Config = {
    profile,
    lacksProfile,
    isServerFile: file.isOfMimir || file.origin !== 'own',
    values,
    given,
    ignored: [...new Set(ignored)],
    warnings: file.warnings.filter(({ flag }) => !isOverridden(flag)),
    rings,
    servers: serverSettings(file.root),
    kvstores: stores.blocks,
    kvstore: stores.blocks.find(({ store }) => store !== 'memberlist'),
    runtimeConfigFiles: stores.runtimeConfigFiles,
    apiToken: token.value,
    keys: encryption.keys,
  }
  const combined = [...token.problems, ...encryption.problems, ...combinationProblems(config)]
  const problems = [
    ...line.problems.map(withoutKey),
    ...(profile === 'mimir' ? [] : elsewhere).map(({ problem }) => problem),
    ...variables.problems,
    ...file.problems,
    // The commands that only read a cluster do not run in the daemon's environment.
    ...(options.expands === 'infer' ? [] : file.unset.filter(({ name }) => !isOverridden(name))).map(
      ({ problem }) => problem,
    ),
    ...wrong,
    ...combined.map(({ flag, message }) => ({ flag: given.get(flag.slice(1)) ?? flag, message })),
  ]
  // A start reports these itself, and the commands that only read a cluster do not listen.
  if (problems.length === 0 && values['config.check'])
    problems.push(...admissionProblems(optionsOf(config)).map(flagProblem))
  // Report the missing profile first, because it may be the cause of the other problems.
  if (lacksProfile && problems.length > 0) problems.unshift({ flag: '-profile', message: profileHint })
  // Problems are sorted by line number, after those that do not come from the file.
  const lineOf = ({ flag }: FlagProblem) => Number(/:(\d+)(: |$)/.exec(flag)?.[1] ?? 0)
  const kind = values['config.check'] ? 'check' : 'run'
  const isOfServer =
    file.origin !== 'own' ||
    mayQuoteLoki(file.root) ||
    line.elsewhere.some(({ setting }) => isFlagOfMimir(setting.slice(1)))
  if (problems.length === 0) return { kind, config: isOfServer ? withServerJoining(config) : config }
  return { kind: 'invalid', problems: problems.toSorted((a, b) => lineOf(a) - lineOf(b)) }
}

/** Parses the flags of `hearsayd`, including the aliases that other programs use for them. */
function readCommandLine(argv: readonly string[]): ReturnType<typeof readArguments> {
  const renamed = Object.entries(otherNames).map(([theirs, ours]) => [theirs, flags[ours as keyof typeof flags]])
  const line = readArguments({ ...flags, h: flags.help, ...Object.fromEntries(renamed) }, argv)
  const assignments = line.assignments.map((assignment) => {
    const name = otherNames[assignment.name]
    return name === undefined ? assignment : { ...assignment, name, place: `-${assignment.name}` }
  })
  return { ...line, assignments }
}

/** Reads the configuration file that the arguments or environment variables name. */
function configFile(sources: readonly (readonly Assignment[])[], options: FileOptions) {
  const table = { 'config.file': flags['config.file'], 'config.expand-env': flags['config.expand-env'] }
  // Ignore problems here. They are reported later, when all flags are resolved.
  const { values, given } = resolveFlags(table, sources, 'lan')
  if (values['config.file'] === '') return noConfigFile
  const expands = given.has('config.expand-env') ? values['config.expand-env'] : options.expands
  return readConfigFile(
    values['config.file'],
    { ...options, expands },
    (inFile) => resolveFlags(flags, [inFile, ...sources], 'lan').values,
  )
}

/**
 * Resolves the values of all flags. `sources` are in increasing order of precedence: a later source replaces all
 * earlier values of a flag. Invalid values are reported for every source, and are not used.
 */
export function resolveFlags<Table extends FlagTable>(
  table: Table,
  sources: readonly (readonly Assignment[])[],
  profile: Profile,
): { readonly values: FlagValues<Table>; readonly given: Given; readonly problems: readonly FlagProblem[] } {
  const problems: FlagProblem[] = []
  const given = new Map<string, string>()
  const values: Record<string, unknown> = {}
  for (const [name, flag] of Object.entries<Flag<unknown>>(table)) {
    values[name] = defaultOf(flag, profile)
    for (const source of sources) {
      const read: unknown[] = []
      let lastPlace = `-${name}`
      for (const { text, place = `-${name}` } of source.filter((assignment) => assignment.name === name)) {
        const reading = flag.kind.read(text)
        if ('problem' in reading) problems.push({ flag: place, message: reading.problem })
        else read.push(reading.value)
        lastPlace = place
      }
      if (read.length === 0) continue
      const value = flag.kind.fold ? flag.kind.fold(read) : read.at(-1)
      const problem = flag.check?.(value)
      if (problem) problems.push({ flag: lastPlace, message: problem })
      else {
        values[name] = value
        given.set(name, lastPlace)
      }
    }
  }
  return { values: values as FlagValues<Table>, given, problems }
}

/**
 * Reads a command line as Go's flag package does: one or two dashes; a value after `=` or as the next argument; a
 * boolean without a value is true, and takes a value only after `=`. Unlike Go's, this parser continues after a
 * mistake, so that all of them are reported at once. Unknown flags that may belong to another program are returned in
 * `elsewhere`.
 */
export function readArguments(
  table: FlagTable,
  argv: readonly string[],
): Source & { readonly elsewhere: readonly Elsewhere[] } {
  const assignments: Assignment[] = []
  const problems: FlagProblem[] = []
  const elsewhere: Elsewhere[] = []
  for (let index = 0; index < argv.length; index++) {
    const argument = argv[index]!
    const [, name, attached] = /^--?([^=-][^=]*)(?:=([\s\S]*))?$/.exec(argument) ?? []
    if (name === undefined) {
      problems.push({ flag: argument === '' ? '""' : argument, message: unexpected(argument, argv[index - 1]) })
      continue
    }
    const kind = Object.hasOwn(table, name) ? table[name]?.kind : undefined
    if (!kind) {
      const flag = `-${name}`
      const meant = suggestedFlag(table, name)
      const message = problemOutsideMimir(name, meant !== undefined)
      const hint = meant ? `did you mean -${meant}?` : '-help lists all of them'
      const joined = name + (argv[index + 1]?.match(/^\.[^=]+/)?.[0] ?? '')
      if (Object.hasOwn(table, joined))
        problems.push({ flag, message: `no such flag; PowerShell splits -${joined} at the dot, so write --${joined}` })
      else if (message !== undefined) elsewhere.push({ setting: flag, problem: { flag, message } })
      else problems.push({ flag, message: `no such flag; ${hint}` })
      // The next argument is most likely the value of this flag, and not another mistake.
      if (attached === undefined && argv[index + 1] !== undefined && !argv[index + 1]!.startsWith('-')) index++
    } else if (attached !== undefined) assignments.push({ name, text: attached })
    else if (kind.isBoolean) assignments.push({ name, text: 'true' })
    else if (index + 1 < argv.length) assignments.push({ name, text: argv[++index]! })
    else problems.push({ flag: `-${name}`, message: `needs a value: -${name}=<${kind.placeholder}>` })
  }
  return { assignments, problems, elsewhere }
}

const unexpected = (argument: string, before = ''): string =>
  /^(true|false)$/i.test(argument) && before.startsWith('-')
    ? `unexpected argument; a boolean takes its value only after =, as in ${before}=${argument}`
    : 'unexpected argument: only flags are accepted'

/** Returns the known flag that an unknown name most likely refers to. */
function suggestedFlag(table: FlagTable, name: string): string | undefined {
  const names = Object.keys(table)
  const letters = (text = '') => text.replaceAll(/[-_]/g, '')
  // Match YAML key names too, since they often differ from the flag, such as join_members for -memberlist.join.
  const ofKey = names.find((flag) => letters(yamlPath(flag, table[flag]!)) === letters(name))
  // Limit the edit distance for short names, which would otherwise match unrelated flags.
  const maxChanges = Math.min(3, Math.floor(name.length / 2))
  // Common mistakes: the group's prefix is missing, or there are underscores.
  return (
    ofKey ??
    names.find((candidate) => candidate.endsWith(`.${name}`)) ??
    nearest(names, name.replaceAll('_', '-'), maxChanges)
  )
}

/**
 * Returns the error for a Mimir, Loki or Tempo flag used under another profile, or `undefined` if the flag is not
 * theirs.
 */
function problemOutsideMimir(name: string, isTypingError: boolean): string | undefined {
  if (isFlagOfMimir(name)) return 'no such flag; it belongs to Mimir, Loki or Tempo, and -profile=mimir ignores it'
  if (!name.startsWith('memberlist.') || isTypingError) return undefined
  return 'no such flag; -profile=mimir ignores unknown flags from newer versions of Mimir, Loki or Tempo'
}

/**
 * Reads the environment variables of all flags. An empty variable counts as unset, except for security flags
 * (`isGuard`). Kubernetes creates service variables that may share our prefix, so an unknown variable is rejected only
 * if it looks like a typo.
 */
function readEnvironment(environment: Environment): Source {
  const assignments: Assignment[] = []
  const known = new Set<string>()
  for (const [name, flag] of Object.entries<Flag<unknown>>(flags)) {
    const variable = environmentName(name, flag)
    if (variable === undefined) continue
    known.add(variable)
    const text = environment[variable]
    if (text === undefined || (text === '' && !flag.isGuard)) continue
    assignments.push({ name, text, place: variable })
  }
  const problems = Object.keys(environment).flatMap((variable): FlagProblem[] => {
    if (!variable.startsWith(ENVIRONMENT_PREFIX) || known.has(variable) || isOfKubernetes(variable)) return []
    const meant = nearest(known, variable, 2)
    return meant ? [{ flag: variable, message: `no such setting; did you mean ${meant}?` }] : []
  })
  return { assignments, problems }
}

const isOfKubernetes = (variable: string) =>
  /_SERVICE_(HOST|PORT)(_\w+)?$|_PORT(_\d+_(TCP|UDP)(_\w+)?)?$/.test(variable)

/** Reports flags that are valid individually but conflict with each other. */
function combinationProblems(config: Config): readonly FlagProblem[] {
  const { values, given, profile } = config
  const hasRing = values['ring.key'] !== ''
  const isSpread = hasRing && values['ring.token-generation-strategy'] !== 'random'
  const [zone, zones] = [values['ring.instance-availability-zone'], values['ring.spread-minimizing-zones']]
  const rules: readonly (readonly [isBroken: boolean, flag: string, message: string])[] = [
    ...Array.from(given.keys(), (name) => {
      return [!hasRing && /^ring\.(?!store$|prefix$)/.test(name), name, 'has no effect without -ring.key'] as const
    }),
    [
      hasRing && values['ring.heartbeat-period'] > values['ring.heartbeat-timeout'],
      'ring.heartbeat-period',
      'must be at most -ring.heartbeat-timeout, or the instance counts as unhealthy between two heartbeats',
    ],
    [
      isSpread && (!zones.includes(zone) || zones.length > 8),
      'ring.spread-minimizing-zones',
      `must list one to eight zones, including ${JSON.stringify(zone)}`,
    ],
    [
      isSpread && values['ring.tokens-file-path'] !== '',
      'ring.tokens-file-path',
      'has no effect with spread-minimizing tokens, which are the same at each start',
    ],
    // Only problems in hearsayd's own store are errors. Problems in another component's block are warnings.
    ...(given.has('ring.store') ? (config.kvstores?.[0]?.problems ?? []) : []).map(
      (problem) => [true, 'ring.store', problem] as const,
    ),
    [values['serf.tag'].length > 0 && profile !== 'serf', 'serf.tag', 'requires -profile=serf'],
    [
      hasRing && (profile === 'serf' || profile === 'alertmanager'),
      'ring.key',
      `members under -profile=${profile} have no rings`,
    ],
  ]
  return [
    ...tlsOptionProblems(optionsOf(config).tls, values['memberlist.transport']).map(flagProblem),
    ...portRangeProblems(optionsOf(config)).map(flagProblem),
    ...rules.flatMap(([isBroken, flag, message]) => (isBroken ? [{ flag: `-${flag}`, message }] : [])),
  ]
}

/** Converts a configuration to options for `createNode`. */
export const nodeOptions = (config: Config, logger: Logger): NodeOptions => ({ ...optionsOf(config), logger })

/**
 * Copies each flag's value to its `option` path, and then derives the options that depend on several flags or need
 * conversion.
 */
export function optionsOf(config: Config): NodeOptions {
  const { values, profile, given, keys } = config
  const options: Record<string, unknown> = {}
  for (const [name, { option }] of Object.entries<Flag<unknown>>(flags))
    if (option) setAt(options, option.split('.'), values[name as keyof Values])
  const name = values['memberlist.nodename'] || profiles[profile].namePrefix + hostName()
  // Several daemons may share a host, and Alertmanagers reject a second member with the same name.
  const isUniqueByDefault =
    (profile === 'alertmanager' || given.has('memberlist.bind-port-range')) &&
    !values['memberlist.nodename'] &&
    !given.has('memberlist.randomize-node-name')
  const { minVersion, ...files } = options.tls as { readonly minVersion: keyof typeof tlsVersions | '' }
  const clientAuth = given.has('memberlist.tls-client-auth') ? values['memberlist.tls-client-auth'] : undefined
  const tls = {
    ...files,
    clientAuth,
    cipherSuites: usableSuites(values['memberlist.tls-cipher-suites']),
    optionNames: tlsFlags,
  }
  const isOn = {
    advertiseAddress: values['memberlist.advertise-addr'] !== '',
    label: given.has('memberlist.cluster-label'),
    // The flag defaults to Mimir's 0.0.0.0, whereas the node chooses by its protection and the host's IP versions.
    bindAddress: given.has('memberlist.bind-addr'),
    // A port range overrides the default port.
    bindPort: given.has('memberlist.bind-port') || !given.has('memberlist.bind-port-range'),
    bindPortRange: given.has('memberlist.bind-port-range'),
    advertisePort: hasOwnPort(config),
    packetSizeBytes: given.has('memberlist.packet-size'),
    // Only a timeout that was set limits a handover that is making progress.
    flushTimeoutMs: given.has('memberlist.broadcast-timeout-for-local-updates-on-shutdown'),
    dataDir: values['data-dir'] !== '',
    rejoinSeeds: values['memberlist.rejoin-seed-nodes'].length > 0,
    tags: given.has('serf.tag'),
    tls: values['memberlist.tls-enabled'],
    zoneAwareRouting: values['memberlist.zone-aware-routing.enabled'],
    propagationDelayTracker: values['memberlist.propagation-delay-tracker.enabled'],
  }
  const all: NodeOptions = {
    ...options,
    profile,
    name: values['memberlist.randomize-node-name'] || isUniqueByDefault ? `${name}-${randomSuffix()}` : name,
    labelMode: values['memberlist.cluster-label-verification-disabled'] ? 'ignore' : 'strict',
    encryptionKeys: keys.all,
    compression: values['memberlist.compression-enabled'] ? values['memberlist.compression-algorithm'] : 'none',
    tags: Object.fromEntries(values['serf.tag'].map((tag) => [tag.replace(/=.*/s, ''), tag.replace(/^[^=]*=/, '')])),
    tls: minVersion === '' ? tls : { ...tls, minVersion: tlsVersions[minVersion] },
  }
  return Object.fromEntries(Object.entries(all).filter(([option]) => isOn[option as keyof typeof isOn] ?? true))
}

/** Maps each TLS option to the flag that sets it, for error messages. */
const tlsFlags: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries<Flag<unknown>>(flags).flatMap(([name, { option }]) =>
    option?.startsWith('tls.') ? [[option.slice('tls.'.length), `-${name}`]] : [],
  ),
)

/** Lists the configured TLS settings that Mimir, Loki and Tempo support but this version of Node.js does not. */
function unsupportedSettings(values: Values, given: Given): readonly string[] {
  if (!values['memberlist.tls-enabled']) return []
  const lowest = values['memberlist.tls-min-version']
  const cipherSuites = values['memberlist.tls-cipher-suites']
  const missing = unsupportedTls({ cipherSuites, ...(lowest !== '' && { minVersion: tlsVersions[lowest] }) })
  const version = `${lowest} in ${given.get('memberlist.tls-min-version')} (Node.js supports only TLS 1.2 and 1.3)`
  return [
    ...(missing.minVersion ? [version] : []),
    ...missing.cipherSuites.map((name) => `${name} in ${given.get('memberlist.tls-cipher-suites')}`),
  ]
}

/**
 * Filters out the cipher suites that Node.js lacks. If it lacks all of them, the list is unchanged, so that validation
 * fails.
 */
function usableSuites(cipherSuites: readonly string[]): readonly string[] {
  const missing = new Set(unsupportedTls({ cipherSuites }).cipherSuites)
  return missing.size === cipherSuites.length ? cipherSuites : cipherSuites.filter((name) => !missing.has(name))
}

/**
 * Sets a nested property. A group's enabling flag comes before its members, so its boolean is replaced by an object.
 */
function setAt(options: Record<string, unknown>, [name = '', ...rest]: readonly string[], value: unknown): void {
  if (rest.length === 0) options[name] = value
  else {
    if (typeof options[name] !== 'object') options[name] = {}
    setAt(options[name] as Record<string, unknown>, rest, value)
  }
}

/**
 * Whether `-memberlist.advertise-port` takes effect. Its default, Mimir's 7946, is never used, because another port may
 * be bound. In a file, it applies only together with an advertise address, as in dskit.
 */
function hasOwnPort(config: Config): boolean {
  const name = 'memberlist.advertise-port'
  return config.given.has(name) && (!isFromFile(config, name) || config.values['memberlist.advertise-addr'] !== '')
}

/** Converts a problem with a node option to a problem with the flag that sets the option or its parent. */
export function flagProblem(problem: { readonly path: string; readonly message: string }): FlagProblem {
  const path = problem.path.replace(/^options\./, '')
  const flagOf = (option: string) =>
    Object.entries<Flag<unknown>>(flags).find(([, flag]) => flag.option === option)?.[0]
  const flag = flagOf(path.replace(/\[.*/, '')) ?? flagOf(path.replace(/[.[].*/, ''))
  return { flag: flag ? `-${flag}` : path, message: problem.message.replace(admissionRemedies.node, ADMISSION_FLAGS) }
}

const ADMISSION_FLAGS =
  "set -memberlist.encryption-key-file or HEARSAY_MEMBERLIST_ENCRYPTION_KEY to a key that all members share (hearsay keygen), or set -memberlist.allowed-cidr to the trusted networks and -memberlist.cluster-label to the cluster's label (-memberlist.cluster-label= if it has none). TLS counts with -memberlist.tls-enabled and -memberlist.tls-ca-path"

/** Formats problems for stderr, one per line. */
export const problemLines = (problems: readonly FlagProblem[]): string =>
  problems.map(({ flag, message }) => `${flag}: ${message}\n`).join('')

export const profileHint = 'this is a Mimir, Loki or Tempo configuration file: add -profile=mimir to join that cluster'

/**
 * Formats the notes on a valid configuration, one per line: its stores, a missing profile, probable mistakes and
 * ignored settings.
 */
export const configNotes = ({ ignored, lacksProfile, warnings = [], kvstores = [] }: Config): string =>
  kvstores.map(kvstoreNote).join('') +
  (lacksProfile ? `${profileHint}\n` : '') +
  warnings.map(({ message, code }) => `${message} (${code})\n`).join('') +
  (ignored.length === 0 ? '' : `these settings have no effect here: ${ignored.join(' ')}\n`)

/**
 * Logs one warning that lists all settings without effect. A file shared with Mimir, Loki or Tempo usually has some.
 */
export function warnIgnored({ ignored, values }: Config, log: Logger): void {
  const file = values['config.file'] === '' ? {} : { file: values['config.file'] }
  if (ignored.length > 0)
    log.warn('these settings have no effect here', {
      ...file,
      settings: ignored.join(' '),
      code: 'HEARSAY_SETTINGS_IGNORED',
    })
}

/** A JSON value. */
export type Plain = string | number | boolean | null | readonly string[] | { readonly [key: string]: Plain }

/**
 * Returns every setting in the structure of the YAML file, with secrets masked. `null` marks a value that is derived at
 * startup.
 */
export function effectiveConfig(config: Config): Readonly<Record<string, Plain>> {
  const root: Record<string, Plain> = {}
  for (const { path, plain } of settingsOf(config)) setAt(root, path, plain)
  return root
}

/**
 * Formats the explicitly set values as YAML, with secrets masked. A comment on each line shows where the value was set.
 */
export function configYaml(config: Config): string {
  const document = new Document({})
  const file = config.values['config.file']
  for (const { path, plain, place } of settingsOf(config)) {
    if (place === undefined) continue
    const node = document.createNode(plain, { flow: true }) as Node
    node.comment = ` ${place.startsWith(`${file}:`) ? `line ${Number.parseInt(place.slice(file.length + 1), 10)}` : place}`
    document.setIn(path, node)
  }
  const lines = file === '' ? '' : `\n Line numbers refer to ${file}.`
  document.commentBefore = ` Valid. All other settings use the defaults of the ${config.profile} profile; see -help.${lines}`
  return document.toString({ lineWidth: 0, flowCollectionPadding: false })
}

/**
 * Lists each setting with its YAML path, its value and `place`, which is where it was set, or `undefined` for a
 * default.
 */
function settingsOf({ values, given }: Config) {
  return Object.entries<Flag<unknown>>(flags).flatMap(([name, flag]) => {
    const path = yamlPath(name, flag)?.split('.')
    if (path === undefined) return []
    const place = given.get(name)
    const isDerived = place === undefined && flag.defaultText !== undefined
    return [{ path, place, plain: isDerived ? null : plainOf(flag, values[name as keyof Values]) }]
  })
}

/**
 * Converts a flag's value to JSON. Numbers, booleans and lists keep their type, and other values use the flag's syntax.
 */
function plainOf({ kind }: Flag<unknown>, value: Values[keyof Values]): Plain {
  if (kind.isSecret) return (value as readonly unknown[]).map(() => '********')
  if (typeof value === 'boolean' || Array.isArray(value)) return value as boolean | readonly string[]
  const text = kind.show(value)
  return typeof value === 'number' && text === String(value) ? value : text
}
