/** Detects JSON text whose parsed value would be stored as something else than the text says. */
import { shown } from '@hearsay/runtime/internal'

/** An object or array that encloses the next value. */
interface Level {
  /** The array index or property name of that value, or `undefined` until the name has been read. */
  place: number | string | undefined
  /** The property names so far. */
  names?: Set<string>
}

/** Maximum length of a number that a message repeats. */
const MAX_SHOWN_DIGITS = 40

/** Number of tokens that are checked in one step. */
export const TOKENS_PER_STEP = 256

/** A place in a document that would not be stored as written. */
export interface Inexact {
  readonly path: string
  readonly problem: string
}

/** Finds the first rounded number, repeated field or lone surrogate. `json` must be well-formed. */
export function* inexactInSteps(json: string): Generator<void, Inexact | undefined> {
  let count = 0
  const levels: Level[] = []
  for (const [token] of json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*|[[\]{},]/g)) {
    if (++count % TOKENS_PER_STEP === 0) yield
    const level = levels.at(-1)
    let problem: string | undefined
    if (token === '[' || token === '{') levels.push({ place: token === '[' ? 0 : undefined })
    else if (token === ']' || token === '}') levels.pop()
    else if (token === ',') level!.place = typeof level!.place === 'number' ? level!.place + 1 : undefined
    else problem = token.startsWith('"') ? readString(token, level) : numberProblem(token)
    if (problem !== undefined) return { path: `$${levels.map(step).join('')}`, problem }
  }
  return undefined
}

const step = ({ place }: Level): string =>
  typeof place === 'string' && /^\w+$/.test(place) ? `.${place}` : `[${JSON.stringify(place)}]`

/** Records a string if it is a property name, and returns its problem, if any. */
function readString(token: string, level: Level | undefined): string | undefined {
  const text = JSON.parse(token) as string
  if (level && level.place === undefined) {
    level.place = text
    level.names ??= new Set()
    if (level.names.has(text)) return `the field ${shown(text)} occurs twice; send it once`
    level.names.add(text)
  }
  return /\p{Surrogate}/u.test(text) ? 'the text has a lone surrogate, which UTF-8 cannot encode' : undefined
}

function numberProblem(token: string): string | undefined {
  if (isExact(token)) return undefined
  const number = token.length > MAX_SHOWN_DIGITS ? `${token.slice(0, MAX_SHOWN_DIGITS)}…` : token
  return `the number ${number} cannot be represented exactly; send it as a string`
}

const significantDigits = (number: string): string =>
  /[1-9](?:\d*[1-9])?/.exec(number.replace(/\.|e.*/gi, ''))?.[0] ?? ''

/**
 * Whether a number reads back with the same digits. Many languages print a fraction with 17, such as
 * 0.10000000000000001.
 */
function isExact(token: string): boolean {
  const value = Number(token)
  if (!Number.isFinite(value)) return false
  const forms = Number.isInteger(value) ? [String(value)] : [String(value), value.toPrecision(17)]
  return forms.map(significantDigits).includes(significantDigits(token))
}
