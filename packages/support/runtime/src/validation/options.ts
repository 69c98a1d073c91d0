/** Option validation that collects all problems, so that they can be reported together. */
import { nearest } from './nearest.ts'

/** A validation failure of one option. */
export interface OptionProblem {
  /** The path of the option, such as `tuning.probe.timeoutMs`. */
  readonly path: string
  /** A description of the problem and of the allowed values. */
  readonly message: string
}

const utf8 = new TextEncoder()

/** Collects option validation failures. Its methods never throw, whatever the values are. */
export class OptionProblems {
  readonly #found: OptionProblem[] = []

  get all(): readonly OptionProblem[] {
    return this.#found
  }

  /** Records a problem unless `holds` is true. Returns `holds`. */
  require(holds: boolean, path: string, message: string): boolean {
    if (!holds) this.#found.push({ path, message })
    return holds
  }

  /** Requires an object of options and returns it, or `undefined` for any other value. */
  group(value: unknown, path: string): Readonly<Record<string, unknown>> | undefined {
    const isGroup = typeof value === 'object' && value !== null && !Array.isArray(value)
    this.require(isGroup, path, `must be an object, not ${shown(value)}`)
    return isGroup ? (value as Readonly<Record<string, unknown>>) : undefined
  }

  /** Records a problem for each name that is not in `known`, so that a misspelt option is not silently ignored. */
  names(group: object, known: object, path = ''): void {
    for (const name of Object.keys(group))
      if (!Object.hasOwn(known, name))
        this.require(false, `${path}${shortened(name)}`, noSuchOption(name, publicNames(known)))
  }

  /** Requires a finite number from `least` to `most`, inclusive. */
  number(value: unknown, path: string, least: number, most = Number.POSITIVE_INFINITY): boolean {
    return this.require(
      typeof value === 'number' && Number.isFinite(value) && value >= least && value <= most,
      path,
      `must be a number ${range(least, most)}, not ${shown(value)}`,
    )
  }

  /** Requires an integer from `least` to `most`, inclusive. */
  count(value: unknown, path: string, least: number, most = Number.POSITIVE_INFINITY): boolean {
    return this.require(
      Number.isSafeInteger(value) && (value as number) >= least && (value as number) <= most,
      path,
      `must be a whole number ${range(least, most)}, not ${shown(value)}`,
    )
  }

  /** Requires a boolean. */
  flag(value: unknown, path: string): boolean {
    return this.require(typeof value === 'boolean', path, `must be true or false, not ${shown(value)}`)
  }

  /** Requires a string of `leastBytes` to `mostBytes` UTF-8 bytes. */
  text(value: unknown, path: string, leastBytes: number, mostBytes: number): value is string {
    if (!this.require(typeof value === 'string', path, `must be a string, not ${shown(value)}`)) return false
    if (!this.require(!brokenText.test(value as string), path, 'must not contain an unpaired surrogate')) return false
    const sizeBytes = utf8.encode(value as string).length
    const allowed = leastBytes === 0 ? `at most ${mostBytes} bytes` : `${leastBytes} to ${mostBytes} bytes`
    return this.require(
      sizeBytes >= leastBytes && sizeBytes <= mostBytes,
      path,
      `must have ${allowed}, not ${sizeBytes}`,
    )
  }

  /** Requires one of the `allowed` values. */
  choice(value: unknown, path: string, allowed: readonly unknown[]): boolean {
    return this.require(allowed.includes(value), path, `must be one of ${allowed.join(', ')}, not ${shown(value)}`)
  }

  /** Requires a logger with the given methods, or `false`. */
  logger(value: unknown, path: string, ...methods: readonly string[]): void {
    if (value === false) return
    const known = Object(value) as Readonly<Record<string, unknown>>
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value)
    const isLogger = isObject || methods.some((name) => typeof known[name] === 'function')
    const needed = `an object with the methods ${methods.join(', ')}, such as console, or false`
    if (!this.require(isLogger, path, `must be ${needed}, not ${shown(value)}`)) return
    for (const name of methods) this.callable(known[name], `${path}.${name}`, 'a function')
  }

  /** Requires a function. `what` describes it in the message. */
  callable(value: unknown, path: string, what: string): boolean {
    return this.require(typeof value === 'function', path, `must be ${what}, not ${shown(value)}`)
  }
}

/** Returns the names in a table of checks, except those of internal options. */
const publicNames = (known: object): string[] =>
  Object.entries(known).flatMap(([name, check]) => (check?.isInternal ? [] : name))

const range = (least: number, most: number): string =>
  most === Number.POSITIVE_INFINITY ? `of at least ${least}` : `from ${least} to ${most}`

/**
 * Matches lone surrogates, as left by truncating an emoji, except those that `decodeText` uses for invalid UTF-8 bytes.
 */
const brokenText = /[\ud800-\udc7f\udd00-\udfff]/u

/**
 * Formats a value briefly for an error message. Byte arrays are shown only by their length, since they may be secrets.
 */
export function shown(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value.length > 40 ? `${value.slice(0, 40)}…` : value)
  if (value instanceof Uint8Array) return `${value.length} bytes`
  if (Array.isArray(value)) return 'a list'
  if (typeof value === 'function') return 'a function'
  return typeof value === 'object' && value !== null ? 'an object' : String(value)
}

/** Maximum number of characters of a name that an error message repeats. */
const MAX_SHOWN_NAME_LENGTH = 256

/** Truncates a name from outside for an error message. */
export const shortened = (name: string): string =>
  name.length > MAX_SHOWN_NAME_LENGTH ? `${name.slice(0, MAX_SHOWN_NAME_LENGTH)}…` : name

/** Options in which an unset property is absent rather than `undefined`. */
export type Given<Options> = { [Name in keyof Options]: Exclude<Options[Name], undefined> }

/** Removes `undefined` properties, so that spreading the result over defaults does not overwrite them. */
export const given = <Options extends object>(options: Options): Given<Options> =>
  Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as Given<Options>

/** Like `Partial`, but properties may also be explicitly `undefined`. */
export type Some<Options> = { readonly [Name in keyof Options]?: Options[Name] | undefined }

/** The prefix of the error message for an unknown option. */
export const NO_SUCH_OPTION = 'no such option'

/** Returns the error message for an unknown option, which suggests a similar name or lists the valid ones. */
export function noSuchOption(name: string, known: readonly string[]): string {
  const synonym = known.find((candidate) => candidate === synonyms.get(name))
  const meant = synonym ?? nearest(known, name, Math.floor(name.length / 3))
  const words = wordsOf(shortened(name))
  const isLike = (candidate: string) => wordsOf(candidate).includes(words) || words.includes(wordsOf(candidate))
  const suggestions = meant === undefined ? known.filter(isLike) : [meant]
  if (suggestions.length === 0) return `${NO_SUCH_OPTION}; there are ${known.join(', ')}`
  return `${NO_SUCH_OPTION}; did you mean ${suggestions.join(' or ')}?`
}

/** Maps names that are common in other libraries to the equivalent option. */
const synonyms: ReadonlyMap<string, string> = new Map([['seeds', 'join']])

/**
 * Splits a camelCase name into lower-case words with spaces around them, so that `includes` matches whole words only.
 */
const wordsOf = (name: string): string => ` ${name.replace(/([a-z\d])([A-Z])/g, '$1 $2').toLowerCase()} `
