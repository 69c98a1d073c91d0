/** Flag definitions for hearsayd. Each flag is also an environment variable and a key in the YAML file. */
import type { NodeOptions, Profile } from '@hearsay/node'
import { profiles } from '@hearsay/node/internal'
import type { Kind } from './kinds.ts'

/** Paths in the options of `createNode` that flags set, such as `tuning.gossip.intervalMs`. */
type OptionPath = PathIn<Omit<NodeOptions, 'transport' | 'signal' | 'logger' | 'values' | 'ringStore'>> | 'transport'
type PathIn<T> = T extends readonly unknown[]
  ? never
  : T extends object
    ? { [Name in keyof T & string]-?: Name | `${Name}.${PathIn<NonNullable<T[Name]>>}` }[keyof T & string]
    : never

/** The definition of one flag, used for parsing, validation and the help text. */
export interface Flag<T> {
  readonly kind: Kind<T>
  /** Heading in the help. */
  readonly group: string
  /** The default value. If omitted, it is the profile's value for `option`, or else the kind's empty value. */
  readonly default?: NoInfer<T> | ((profile: Profile) => NoInfer<T>)
  /** Shown in the help instead of the default. */
  readonly defaultText?: string
  /** The help text: one sentence without the full stop. */
  readonly help: string
  /** The path of the `createNode` option that receives the value. If omitted, the daemon reads the value itself. */
  readonly option?: OptionPath
  /** Whether the flag exists only for compatibility with Mimir. Setting it has no effect and logs a warning. */
  readonly isIgnored?: boolean
  /**
   * Whether the flag selects an action other than running a member, such as `-help`. Such flags are command-line only.
   */
  readonly isCommand?: boolean
  /**
   * The path in the YAML file, or `false` if the flag cannot be set there. Default: the flag's name with underscores.
   */
  readonly yaml?: string | false
  /**
   * Whether this is a security setting. An empty environment variable is then an error, because it would disable the
   * protection.
   */
  readonly isGuard?: boolean
  /** Validates a parsed value. Returns an error message, or `undefined` if the value is valid. */
  check?(value: T): string | undefined
}

/** Flags by name, without the dash. */
// biome-ignore lint/suspicious/noExplicitAny: a table holds flags of every type
export type FlagTable = Readonly<Record<string, Flag<any>>>

/** The values of a table's flags. */
export type FlagValues<Table> = { readonly [Name in keyof Table]: Table[Name] extends Flag<infer T> ? T : never }

/** Defines flags that appear under one heading in the help. */
export const flagGroup = <Values extends object>(
  group: string,
  flags: { readonly [Name in keyof Values]: Omit<Flag<Values[Name]>, 'group'> },
) =>
  Object.fromEntries(Object.entries<object>(flags).map(([name, flag]) => [name, { ...flag, group }])) as {
    readonly [Name in keyof Values]: Flag<Values[Name]>
  }

/** The default of a flag under a profile. */
export function defaultOf<T>({ default: value, option, kind }: Flag<T>, profile: Profile): T {
  if (typeof value === 'function') return (value as (profile: Profile) => T)(profile)
  const inProfile = option?.split('.').reduce<unknown>((found, name) => (found as Fields)?.[name], profiles[profile])
  return value ?? (inProfile as T | undefined) ?? kind.empty
}
type Fields = Readonly<Record<string, unknown>> | undefined

/** The prefix of every environment variable of hearsayd. */
export const ENVIRONMENT_PREFIX = 'HEARSAY_'

/**
 * Returns a flag's environment variable, such as `HEARSAY_MEMBERLIST_JOIN`, or `undefined` if the flag is command-line
 * only.
 */
export const environmentName = (name: string, { isCommand }: Pick<Flag<unknown>, 'isCommand'>): string | undefined =>
  isCommand ? undefined : ENVIRONMENT_PREFIX + name.toUpperCase().replace(/[.-]/g, '_')

/**
 * Returns a flag's YAML path, such as `memberlist.join_members`, or `undefined` if the flag cannot be set in a file.
 */
export const yamlPath = (
  name: string,
  { isCommand, yaml }: Pick<Flag<unknown>, 'isCommand' | 'yaml'>,
): string | undefined => (isCommand || yaml === false ? undefined : (yaml ?? name.replaceAll('-', '_')))

/** The indentation and line width of wrapped help texts. */
const INDENT = 8
const WIDTH = 100

/** Formats the help: every flag by group, with its type, description and default. */
export function helpText(table: FlagTable, profiles: readonly Profile[], intro: string): string {
  const groups = new Map<string, string[]>()
  for (const [name, flag] of Object.entries(table)) {
    const lines = groups.getOrInsert(flag.group, [])
    lines.push(`  -${name}${flag.kind.isBoolean ? '' : ` <${flag.kind.placeholder}>`}`)
    lines.push(...wrap(`${flag.help}${defaultText(flag, profiles)}.`))
  }
  const sections = [...groups].map(([group, lines]) => `${group}\n${lines.join('\n')}`)
  return `${intro}\n\n${sections.join('\n\n')}\n`
}

/** Formats a flag's default for the help. Returns `''` if the default is empty. */
function defaultText(flag: Flag<unknown>, profiles: readonly Profile[]): string {
  if (flag.isCommand) return ''
  const defaults = defaultsOf(flag, profiles)
  const [first] = defaults
  if (first && defaults.length === 1) return first.text === '' ? '' : ` (default ${first.text})`
  const byProfile = defaults.map(({ text, profiles }) => `${text || 'none'} under ${profiles.join(', ')}`)
  return ` (default ${byProfile.join('; ')})`
}

/** Returns a flag's distinct defaults, each with the profiles that use it. */
export function defaultsOf(
  flag: Flag<unknown>,
  profiles: readonly Profile[],
): readonly { readonly text: string; readonly profiles: readonly Profile[] }[] {
  if (flag.defaultText !== undefined) return [{ text: flag.defaultText, profiles }]
  const texts = profiles.map((profile) => flag.kind.show(defaultOf(flag, profile)))
  return [...new Set(texts)].map((text) => ({ text, profiles: profiles.filter((_, index) => texts[index] === text) }))
}

function wrap(text: string): string[] {
  const lines: string[] = []
  let line = ''
  for (const word of text.split(' ')) {
    if (line !== '' && INDENT + line.length + 1 + word.length > WIDTH) {
      lines.push(line)
      line = word
    } else line = line === '' ? word : `${line} ${word}`
  }
  return [...lines, line].map((each) => ' '.repeat(INDENT) + each)
}

/** A problem with one flag or argument, printed as `-flag: message`. */
export interface FlagProblem {
  /** The flag including its dash, the argument as it was given, or the location where the setting was made. */
  readonly flag: string
  readonly message: string
}

/**
 * An unknown setting that may belong to another program. It is ignored under the mimir profile, and is an error
 * otherwise.
 */
export interface Elsewhere {
  readonly setting: string
  readonly problem: FlagProblem
}

/** The unparsed value that one source assigns to a flag. */
export interface Assignment {
  readonly name: string
  readonly text: string
  /** Where the value was set, as shown in error messages. Default: the flag's name, with its dash. */
  readonly place?: string
}

/** Maps each flag that was set to where it was set. */
export type Given = ReadonlyMap<string, string>

/** Environment variables by name, as `process.env` holds them. */
export type Environment = Readonly<Record<string, string | undefined>>

/** The assignments and problems from one configuration source. */
export interface Source {
  readonly assignments: readonly Assignment[]
  readonly problems: readonly FlagProblem[]
}
