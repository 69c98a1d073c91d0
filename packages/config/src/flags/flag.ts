/** What a flag of hearsayd is. Each is also an environment variable and a key of a YAML file. */
import { type NodeOptions, type Profile, profiles } from '@hearsay/node'
import type { Kind } from './kinds.ts'

/** Paths in the options of `createNode` that flags set, such as `tuning.gossip.intervalMs`. */
type OptionPath = PathIn<Omit<NodeOptions, 'transport' | 'signal' | 'logger' | 'values' | 'ringStore'>> | 'transport'
type PathIn<T> = T extends readonly unknown[]
  ? never
  : T extends object
    ? { [Name in keyof T & string]-?: Name | `${Name}.${PathIn<NonNullable<T[Name]>>}` }[keyof T & string]
    : never

/** One flag: everything that reading, checking and the help need to know. */
export interface Flag<T> {
  readonly kind: Kind<T>
  /** Heading in the help. */
  readonly group: string
  /** Left out: what the profile says of the option, or else the empty value of the kind. */
  readonly default?: NoInfer<T> | ((profile: Profile) => NoInfer<T>)
  /** Shown in the help instead of the default. */
  readonly defaultText?: string
  /** One sentence without the full stop. */
  readonly help: string
  /** Where the value goes in the options of `createNode`. Left out: the daemon reads it itself. */
  readonly option?: OptionPath
  /** Mimir has this flag, and it has no effect here: a warning says so. */
  readonly isIgnored?: boolean
  /** Asks for something else than a member, and exists only on the command line. */
  readonly isCommand?: boolean
  /** Path in a YAML file. Left out: the name of the flag, with underscores. `false`: not in a file. */
  readonly yaml?: string | false
  /** An empty environment variable is an error, since the member would start without a protection. */
  readonly isGuard?: boolean
  /** What is wrong with a value that the kind accepts. */
  check?(value: T): string | undefined
}

/** Flags by name, without the dash. */
// biome-ignore lint/suspicious/noExplicitAny: a table holds flags of every type
export type FlagTable = Readonly<Record<string, Flag<any>>>

/** The values of a table's flags. */
export type FlagValues<Table> = { readonly [Name in keyof Table]: Table[Name] extends Flag<infer T> ? T : never }

/** The flags of one group of the help. */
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

/** What every environment variable of hearsayd begins with. */
export const ENVIRONMENT_PREFIX = 'HEARSAY_'

/** `HEARSAY_MEMBERLIST_JOIN` for `memberlist.join`; `undefined` when there is only the flag. */
export const environmentName = (name: string, { isCommand }: Pick<Flag<unknown>, 'isCommand'>): string | undefined =>
  isCommand ? undefined : ENVIRONMENT_PREFIX + name.toUpperCase().replace(/[.-]/g, '_')

/** `memberlist.join_members` for `memberlist.join`; `undefined` when it cannot be in a file. */
export const yamlPath = (
  name: string,
  { isCommand, yaml }: Pick<Flag<unknown>, 'isCommand' | 'yaml'>,
): string | undefined => (isCommand || yaml === false ? undefined : (yaml ?? name.replaceAll('-', '_')))

/** Column in which wrapped help texts begin, and where they end. */
const INDENT = 8
const WIDTH = 100

/** The help: every flag by group, with its type, meaning and default. */
export function helpText(table: FlagTable, profiles: readonly Profile[], intro: string): string {
  const groups = new Map<string, string[]>()
  for (const [name, flag] of Object.entries(table)) {
    const lines = groups.get(flag.group) ?? []
    groups.set(flag.group, lines)
    lines.push(`  -${name}${flag.kind.isBoolean ? '' : ` <${flag.kind.placeholder}>`}`)
    lines.push(...wrap(`${flag.help}${defaultText(flag, profiles)}.`))
  }
  const sections = [...groups].map(([group, lines]) => `${group}\n${lines.join('\n')}`)
  return `${intro}\n\n${sections.join('\n\n')}\n`
}

/** The default as the help shows it; nothing when it is empty. */
function defaultText(flag: Flag<unknown>, profiles: readonly Profile[]): string {
  if (flag.isCommand) return ''
  const defaults = defaultsOf(flag, profiles)
  const [first] = defaults
  if (first && defaults.length === 1) return first.text === '' ? '' : ` (default ${first.text})`
  const byProfile = defaults.map(({ text, profiles }) => `${text || 'none'} under ${profiles.join(', ')}`)
  return ` (default ${byProfile.join('; ')})`
}

/** The different defaults, each with the profiles that have it. */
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

/** A setting that another program may have: ignored where its configuration is shared, and otherwise a problem. */
export interface Elsewhere {
  readonly setting: string
  readonly problem: FlagProblem
}

/** The text that one source has for a flag. */
export interface Assignment {
  readonly name: string
  readonly text: string
  /** Where it was set, as problems name it. Default: the flag itself, with its dash. */
  readonly place?: string
}

/** Maps each flag that was set to where it was set. */
export type Given = ReadonlyMap<string, string>

/** Environment variables by name, as `process.env` holds them. */
export type Environment = Readonly<Record<string, string | undefined>>

/** What one source sets, and what is wrong with it. */
export interface Source {
  readonly assignments: readonly Assignment[]
  readonly problems: readonly FlagProblem[]
}
