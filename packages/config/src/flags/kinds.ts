/** The types of flags: how the text that a user writes becomes a value, and back. */
import type { PortRange } from '@hearsay/node'

/** A value, or what is wrong with the text. */
export type Reading<T> = { readonly value: T } | { readonly problem: string }

/** A type of flag. */
export interface Kind<T> {
  /** Shown in the help after the name. */
  readonly placeholder: string
  /** The default of a flag that names none. */
  readonly empty: T
  /** `-flag` alone means `true`. */
  readonly isBoolean?: boolean
  /** All texts that are allowed, when they are few. */
  readonly words?: readonly string[]
  /** A list of secrets, of which only the number is shown. */
  readonly isSecret?: boolean
  read(text: string): Reading<T>
  /** What several occurrences mean together. Without it the last one wins, as in Go. */
  fold?(values: readonly T[]): T
  /** The inverse of {@link read}. */
  show(value: T): string
}

const invalid = (text: string, allowed: string) => ({ problem: `invalid value ${JSON.stringify(text)}: ${allowed}` })

export const text: Kind<string> = {
  placeholder: 'text',
  empty: '',
  read: (value) => ({ value }),
  show: (value) => value,
}

/** Go's spellings of true and false. */
export const bool: Kind<boolean> = {
  placeholder: 'bool',
  empty: false,
  words: ['true', 'false'],
  isBoolean: true,
  read(given) {
    if (/^(1|t|T|true|TRUE|True)$/.test(given)) return { value: true }
    if (/^(0|f|F|false|FALSE|False)$/.test(given)) return { value: false }
    return invalid(given, 'must be true or false')
  },
  show: String,
}

/** A whole number within bounds, both included. */
export const integer = (min: number, max: number): Kind<number> => ({
  placeholder: 'int',
  empty: min,
  read(given) {
    const value = /^(\d+|0[xX][0-9a-fA-F]+)$/.test(given) ? Number(given) : Number.NaN
    const bounds = `from ${min} to ${max.toLocaleString('en-US').replaceAll(',', ' ')}`
    return value >= min && value <= max ? { value } : invalid(given, `must be a whole number ${bounds}`)
  },
  show: String,
})

/** A port; 0 picks a free one. */
export const port: Kind<number> = {
  placeholder: 'port',
  empty: 0,
  read: (given) =>
    /^\d+$/.test(given) && Number(given) <= 65_535
      ? { value: Number(given) }
      : invalid(given, 'must be a port from 0 to 65535'),
  show: String,
}

/** Consecutive ports: `FIRST-LAST`. */
export const portRange: Kind<PortRange | undefined> = {
  placeholder: 'first-last',
  empty: undefined,
  read(given) {
    const [, first, last] = /^(\d{1,5})-(\d{1,5})$/.exec(given) ?? []
    if (first === undefined) return invalid(given, 'must be two ports, such as 7946-7961')
    return { value: { first: Number(first), last: Number(last) } }
  },
  show: (range) => (range ? `${range.first}-${range.last}` : ''),
}

/** One of a few words, of which the first is the default. */
export const oneOf = <T extends string>(...words: readonly [T, ...T[]]): Kind<T> => ({
  placeholder: words.join('|'),
  empty: words[0],
  words,
  read(given) {
    const value = words.find((word) => word === given)
    return value === undefined ? invalid(given, `must be one of ${words.join(', ')}`) : { value }
  },
  show: (value) => value,
})

/** Repeatable; each occurrence may be a list separated by commas. Empty items are dropped. */
export const list: Kind<readonly string[]> = {
  placeholder: 'list',
  empty: [],
  read: (given) => ({ value: itemsOf(given).filter((item) => item !== '') }),
  fold: (values) => values.flat(),
  show: (value) => value.join(','),
}

/** A list of secrets. Empty items are kept and refused: an unset variable must not turn encryption off silently. */
export const secrets: Kind<readonly string[]> = {
  ...list,
  placeholder: 'key',
  isSecret: true,
  read: (given) => ({ value: itemsOf(given) }),
  show: (value) => (value.length === 0 ? '' : `${value.length} masked`),
}

const itemsOf = (given: string): string[] => given.split(',').map((item) => item.trim())

/** `name=value`, repeatable, as `serf agent -tag` takes them; a comma before another `name=` begins the next one. */
export const tags: Kind<readonly string[]> = {
  ...list,
  placeholder: 'name=value',
  read(given) {
    const value = given.split(/,(?=[^,=]+=)/)
    return value.every((tag) => /^[^=]+=/.test(tag)) ? { value } : invalid(given, 'must be name=value')
  },
}

/** Versions of the application's own protocol, 0 to 255 each: `MIN,MAX,CURRENT`. */
export const delegateProtocol: Kind<{ readonly min: number; readonly max: number; readonly current: number }> = {
  placeholder: 'min,max,current',
  empty: { min: 0, max: 0, current: 0 },
  read(given) {
    const numbers = itemsOf(given).map((item) => (/^\d+$/.test(item) ? Number(item) : Number.NaN))
    const [min = 0, max = 0, current = 0] = numbers
    return numbers.length === 3 && numbers.every((number) => number <= 255) && min <= current && current <= max
      ? { value: { min, max, current } }
      : invalid(given, 'must be MIN,MAX,CURRENT: three numbers from 0 to 255 with MIN <= CURRENT <= MAX')
  },
  show: ({ min, max, current }) => `${min},${max},${current}`,
}

/** A Go duration that is not negative, in milliseconds. */
export const duration: Kind<number> = {
  placeholder: 'duration',
  empty: 0,
  read(given) {
    const value = parseDuration(given)
    if (value === undefined) return invalid(given, durationProblem(given))
    return value >= 0 ? { value } : invalid(given, 'must not be negative')
  },
  show: formatDuration,
}

function durationProblem(given: string): string {
  if (/^\d+(\.\d+)?$/.test(given)) return `a duration needs a unit, such as ${given}s or ${given}ms`
  const [, count, unit] = /^(\d+)([dw])$/.exec(given) ?? []
  if (count) return `Go's durations have no days or weeks; write ${Number(count) * (unit === 'w' ? 168 : 24)}h`
  return 'must be a duration such as 200ms, 30s or 1m30s'
}

const unitMs: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  μs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
}

/** Longest duration. Go durations are 64-bit nanosecond counts, which is about 292 years. */
const MAX_DURATION_MS = 9_223_372_036_854.775
const part = /(\d+\.?\d*|\.\d+)(ns|us|µs|μs|ms|s|m|h)/g
const whole = new RegExp(`^([+-])?(${part.source})+$`)

/** Milliseconds of a Go duration, such as `1m30s`; `undefined` when the text is not one. `0` needs no unit. */
export function parseDuration(text: string): number | undefined {
  if (/^[+-]?0$/.test(text)) return 0
  const sign = whole.exec(text)
  if (!sign) return undefined
  let totalMs = 0
  for (const [, number, unit] of text.matchAll(part)) totalMs += Number(number) * unitMs[unit!]!
  if (totalMs > MAX_DURATION_MS) return undefined
  return sign[1] === '-' ? -totalMs : totalMs
}

/** Milliseconds in Go's notation: `1m30s`, `200ms`, `0s`. */
export function formatDuration(durationMs: number): string {
  if (durationMs < 0) return `-${formatDuration(-durationMs)}`
  if (durationMs < 1000) return durationMs === 0 ? '0s' : durationMs < 1 ? `${durationMs * 1000}µs` : `${durationMs}ms`
  const hours = Math.floor(durationMs / 3_600_000)
  const minutes = Math.floor((durationMs % 3_600_000) / 60_000)
  const seconds = (durationMs % 60_000) / 1000
  return `${hours > 0 ? `${hours}h` : ''}${hours > 0 || minutes > 0 ? `${minutes}m` : ''}${seconds}s`
}
