/** Parsers for option values. Each throws a `UsageError` for invalid input. */
import { UsageError } from './usage-error.ts'

/** Parses an integer. Separators are allowed, as in `1_000`. */
export function wholeNumber(name: string, text: string, least: number): number {
  const value = numberOf(text)
  // Above the safe range, adding 1 may not change the number.
  if (!Number.isSafeInteger(value) || value < least)
    throw new UsageError(`--${name} must be a whole number from ${least} on, not ${quoted(text)}`)
  return value
}

/** Parses a number above zero, which may be a fraction. */
export function positiveNumber(name: string, text: string): number {
  const value = numberOf(text)
  if (!Number.isFinite(value) || value <= 0)
    throw new UsageError(`--${name} must be a number above 0, not ${quoted(text)}`)
  return value
}

/** Parses a virtual time in milliseconds. */
export function worldTime(name: string, text: string): number {
  const value = numberOf(text)
  if (!Number.isFinite(value) || value < 0)
    throw new UsageError(`--${name} must be a number of milliseconds, not ${quoted(text)}`)
  return value
}

/** Parses one of the given words. */
export function oneOf<Word extends string>(name: string, text: string, words: readonly Word[]): Word {
  const word = words.find((each) => each === text)
  if (word === undefined) throw new UsageError(`--${name} must be one of ${words.join(', ')}, not ${quoted(text)}`)
  return word
}

/** Converts text to a number. Blank text yields `NaN`, whereas `Number` would return 0. */
const numberOf = (text: string): number => (text.trim() === '' ? Number.NaN : Number(text.replaceAll('_', '')))

const quoted = (text: string): string => JSON.stringify(text)
