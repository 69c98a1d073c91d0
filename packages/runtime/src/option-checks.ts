/** How options are checked: by a table with an entry for each, so that none is forgotten and a misspelt one is refused. */
import { type Given, type OptionProblems, shown } from './options.ts'

/** Notes what is wrong with the value of one option. */
export type Check = (problems: OptionProblems, value: unknown, path: string) => unknown

/** The check of each option. */
export type Checks<Options> = { readonly [Name in keyof Options]-?: Check }

/** Checks the options that are given. One without an entry in the table does not exist. */
export function checkOptions<Options>(problems: OptionProblems, options: unknown, checks: Checks<Options>, path = '') {
  const given = problems.group(options, path || 'options')
  if (!given) return
  const prefix = path && `${path}.`
  problems.names(given, checks, prefix)
  for (const [name, check] of Object.entries<Check>(checks))
    if (given[name] !== undefined) check(problems, given[name], prefix + name)
}

/** An option that is itself an object of options. */
export const group =
  <Options>(checks: Checks<Options>): Check =>
  (problems, value, path) =>
    checkOptions(problems, value, checks, path)

export const number =
  (least: number): Check =>
  (problems, value, path) =>
    problems.number(value, path, least)

export const count =
  (least: number, most?: number): Check =>
  (problems, value, path) =>
    problems.count(value, path, least, most)

export const flag: Check = (problems, value, path) => problems.flag(value, path)

/** Any other condition. `wanted` completes the sentence "must be …". */
export const must =
  (wanted: string, isValid: (value: unknown) => boolean): Check =>
  (problems, value, path) =>
    problems.require(isValid(value), path, `must be ${wanted}, not ${shown(value)}`)

export const abortSignal = must('an AbortSignal', (value) => value instanceof AbortSignal)

/** For an option that is checked by the part that gets it. */
export const checkedLater: Check = () => {}

/** The options of these names that are set. */
export const pick = <All extends object, Name extends keyof All>(all: All, ...names: Name[]): Given<Pick<All, Name>> =>
  Object.fromEntries(names.filter((name) => all[name] !== undefined).map((name) => [name, all[name]])) as never
