/** How options are checked: by a table with an entry for each, so that none is forgotten and a misspelt one is refused. */
import { type Given, NO_SUCH_OPTION, type OptionProblem, OptionProblems, shown } from './options.ts'

/** Notes what is wrong with the value of one option. */
export interface Check {
  (problems: OptionProblems, value: unknown, path: string): unknown
  /** The check also runs when the option is missing. */
  readonly isRequired?: boolean
}

/** The check of each option. */
export type Checks<Options> = { readonly [Name in keyof Options]-?: Check }

/** Checks the options that are given, and the required ones. A name without an entry in the table is refused. */
export function checkOptions<Options>(problems: OptionProblems, options: unknown, checks: Checks<Options>, path = '') {
  const given = problems.group(options, path || 'options')
  if (!given) return
  const prefix = path && `${path}.`
  problems.names(given, checks, prefix)
  // Not `Object.entries`, which allocates: this runs for each request that has options.
  for (const name in checks) {
    const check: Check = checks[name]
    if (given[name] !== undefined || check.isRequired) check(problems, given[name], prefix + name)
  }
}

/** Creates the error of a package. `message` lists all problems. */
export type ErrorFactory = (message: string, problems: readonly OptionProblem[]) => Error

/** Throws one error with all problems, if there are any. */
export function throwIfAny({ all }: OptionProblems, toError: ErrorFactory): void {
  if (all.length > 0) throw toError(all.map(({ path, message }) => `${path}: ${message}`).join('; '), all)
}

/** Checks options, and throws one error with all their problems. */
export function assertOptions<Options>(options: Options, checks: Checks<NoInfer<Options>>, toError: ErrorFactory) {
  const problems = new OptionProblems()
  checkOptions(problems, options, checks)
  throwIfAny(problems, toError)
}

/** Whether the problem is the name of an option, and not its value. */
export const isUnknownOption = ({ message }: OptionProblem): boolean => message.startsWith(NO_SUCH_OPTION)

/** Lists problems as sentences whose subject is the path: "key must be a string". */
export const asSentences = (problems: readonly OptionProblem[]): string =>
  problems.map((problem) => `${problem.path}${isUnknownOption(problem) ? ':' : ''} ${problem.message}`).join('; ')

/** For packages without an error class: a `TypeError` with the code `CONFIG_INVALID`. */
export const configError =
  (caller: string): ErrorFactory =>
  (_message, problems) =>
    Object.assign(new TypeError(`${caller}: ${asSentences(problems)}`), { code: 'CONFIG_INVALID' })

/**
 * An option that is itself an object of options. `checkTogether` checks them against each other. It gets only the valid ones, so that one
 * mistake is not reported twice.
 */
export const group =
  <Options>(
    checks: Checks<Options>,
    checkTogether?: (problems: OptionProblems, valid: Partial<Options>, path: string) => void,
  ): Check =>
  (problems, value, path) => {
    checkOptions(problems, value, checks, path)
    if (!checkTogether) return
    const isValid = (name: string) => !problems.all.some((problem) => problem.path === `${path}.${name}`)
    checkTogether(problems, pick(Object(value), ...Object.keys(checks).filter(isValid)) as Partial<Options>, path)
  }

/** An option that must be given. */
export const required = (check: Check): Check => Object.assign(check.bind(undefined), { isRequired: true })

/** The same check for each of these options. */
export const each = <Name extends string>(names: readonly Name[], check: Check): Record<Name, Check> =>
  Object.fromEntries(names.map((name) => [name, check])) as Record<Name, Check>

export const number =
  (least: number, most?: number): Check =>
  (problems, value, path) =>
    problems.number(value, path, least, most)

export const count =
  (least: number, most?: number): Check =>
  (problems, value, path) =>
    problems.count(value, path, least, most)

export const text =
  (leastBytes: number, mostBytes: number): Check =>
  (problems, value, path) =>
    problems.text(value, path, leastBytes, mostBytes)

export const oneOf =
  (...allowed: readonly unknown[]): Check =>
  (problems, value, path) =>
    problems.choice(value, path, allowed)

export const flag: Check = (problems, value, path) => problems.flag(value, path)

export const callable: Check = (problems, value, path) => problems.callable(value, path, 'a function')

/** An object with these methods. Each missing method is a problem of its own. */
export const objectWith =
  (...methods: readonly string[]): Check =>
  (problems, value, path) => {
    const object = problems.group(value, path)
    if (object) for (const name of methods) callable(problems, object[name], `${path}.${name}`)
  }

/** A logger with these methods, or `false`. */
export const loggerWith =
  (...methods: readonly string[]): Check =>
  (problems, value, path) =>
    problems.logger(value, path, ...methods)

/** Any other condition. `wanted` completes the sentence "must be …". */
export const must =
  (wanted: string, isValid: (value: unknown) => boolean): Check =>
  (problems, value, path) =>
    isValid(value) || problems.require(false, path, `must be ${wanted}, not ${shown(value)}`)

/** Like {@link must}, but the message leaves out the value, which may be a secret. */
export const mustWithoutValue =
  (wanted: string, isValid: (value: unknown) => boolean): Check =>
  (problems, value, path) =>
    problems.require(isValid(value), path, `must be ${wanted}`)

export const hasMethods = (value: unknown, ...methods: readonly string[]): boolean =>
  methods.every((name) => typeof Object(value)[name] === 'function')

export const abortSignal = must('an AbortSignal', (value) => value instanceof AbortSignal)

export const nonEmptyString = must('a non-empty string', (value) => typeof value === 'string' && value !== '')

/** For an option whose value is left to the part that gets it. */
export const checkedLater: Check = () => {}

/** The options of these names that are set. */
export const pick = <All extends object, Name extends keyof All>(all: All, ...names: Name[]): Given<Pick<All, Name>> =>
  Object.fromEntries(names.filter((name) => all[name] !== undefined).map((name) => [name, all[name]])) as never
