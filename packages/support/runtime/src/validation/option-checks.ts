/**
 * Table-driven option validation. Every option needs an entry, so none goes unchecked and misspelt names are rejected.
 */

import { kindUnlessOptions } from './arguments.ts'
import { type Given, NO_SUCH_OPTION, type OptionProblem, OptionProblems, shown } from './options.ts'

/** Validates the value of one option, and records any problems. */
export interface Check {
  (problems: OptionProblems, value: unknown, path: string): unknown
  /** Whether the check also runs when the option is missing. */
  readonly isRequired?: boolean
  /** Whether the option is left out of the names that an error suggests. */
  readonly isInternal?: boolean
}

/** A table with one {@link Check} for each option. */
export type Checks<Options> = { readonly [Name in keyof Options]-?: Check }

/** Validates all provided and required options. Rejects any name that has no entry in the table. */
export function checkOptions<Options>(problems: OptionProblems, options: unknown, checks: Checks<Options>, path = '') {
  const given = problems.group(options, path || 'options')
  if (!given) return
  const kind = kindUnlessOptions(given)
  if (kind) {
    const example = given instanceof AbortSignal && 'signal' in checks ? ' such as { signal }' : ' of options'
    problems.require(false, path || 'options', `must be an object${example}, not ${kind}`)
    return
  }
  const prefix = path && `${path}.`
  problems.names(given, checks, prefix)
  // Avoid `Object.entries`, which allocates, since this runs for every request that has options.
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

/** Returns whether a problem reports an unknown option name, rather than an invalid value. */
export const isUnknownOption = ({ message }: OptionProblem): boolean => message.startsWith(NO_SUCH_OPTION)

/** Lists problems as sentences whose subject is the path: "key must be a string". */
export const asSentences = (problems: readonly OptionProblem[]): string =>
  problems.map((problem) => `${problem.path}${isUnknownOption(problem) ? ':' : ''} ${problem.message}`).join('; ')

/**
 * Returns an error factory for packages without an error class. It creates a `TypeError` with the code
 * `CONFIG_INVALID`.
 */
export const configError =
  (caller: string): ErrorFactory =>
  (_message, problems) =>
    Object.assign(new TypeError(`${caller}: ${asSentences(problems)}`), { code: 'CONFIG_INVALID' })

/**
 * Returns a check for a nested object of options. `checkTogether` validates their combination. It receives only the
 * individually valid options, so that one mistake is not reported twice.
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

/** Returns a variant of `check` that also runs when the option is missing. */
export const required = (check: Check): Check => Object.assign(check.bind(undefined), { isRequired: true })

/** Returns a variant of `check` for an option that only hearsay's own packages set. */
export const internal = (check: Check): Check => Object.assign(check.bind(undefined), { isInternal: true })

/** Returns a table that applies the same check to each of the named options. */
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

/** Returns a check for an object with the given methods. Each missing method is reported separately. */
export const objectWith =
  (...methods: readonly string[]): Check =>
  (problems, value, path) => {
    const object = problems.group(value, path)
    if (object) for (const name of methods) callable(problems, object[name], `${path}.${name}`)
  }

/** Returns a check for a logger with the given methods, or `false`. */
export const loggerWith =
  (...methods: readonly string[]): Check =>
  (problems, value, path) =>
    problems.logger(value, path, ...methods)

/** Returns a check for a custom predicate. `wanted` completes the sentence "must be …". */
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

/** A no-op check, for an option that is validated by the component that receives it. */
export const checkedLater: Check = () => {}

/** Returns an object with the named options, omitting those that are `undefined`. */
export const pick = <All extends object, Name extends keyof All>(all: All, ...names: Name[]): Given<Pick<All, Name>> =>
  Object.fromEntries(names.filter((name) => all[name] !== undefined).map((name) => [name, all[name]])) as never
