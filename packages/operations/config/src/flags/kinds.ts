/** Flag types, which parse and format flag values. */
import type { PortRange } from '@hearsay/node'

/** The result of parsing: a value, or an error message. */
export type Reading<T> = { readonly value: T } | { readonly problem: string }

/** A type of flag. */
export interface Kind<T> {
  /** The placeholder that the help shows after the flag's name. */
  readonly placeholder: string
  /** The value of a flag that has no other default. */
  readonly empty: T
  /** `-flag` alone means `true`. */
  readonly isBoolean?: boolean
  /** The allowed values, if there is a fixed set of them. */
  readonly words?: readonly string[]
  /** Whether the value is a list of secrets. Only its length is ever shown. */
  readonly isSecret?: boolean
  read(text: string): Reading<T>
  /** Combines the values of a repeated flag. If omitted, the last value wins, as in Go. */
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

/** A boolean, in any spelling that Go accepts, and in any letter case. */
export const bool: Kind<boolean> = {
  placeholder: 'bool',
  empty: false,
  words: ['true', 'false'],
  isBoolean: true,
  read(given) {
    if (/^(1|t|true)$/i.test(given)) return { value: true }
    if (/^(0|f|false)$/i.test(given)) return { value: false }
    return invalid(given, 'must be true or false')
  },
  show: String,
}

/** An integer from `min` to `max`, inclusive. */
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

/** One of a fixed set of strings, in any letter case. The first is the default. */
export const oneOf = <T extends string>(...words: readonly [T, ...T[]]): Kind<T> => ({
  placeholder: words.join('|'),
  empty: words[0],
  words,
  read(given) {
    const value = words.find((word) => word.toLowerCase() === given.toLowerCase())
    return value === undefined ? invalid(given, `must be one of ${words.join(', ')}`) : { value }
  },
  show: (value) => value,
})

/** A kind whose values are converted to a canonical form. */
export const mapped = <T>(kind: Kind<T>, canonical: (value: T) => T): Kind<T> => ({
  ...kind,
  read(given) {
    const reading = kind.read(given)
    return 'value' in reading ? { value: canonical(reading.value) } : reading
  },
})

/** A repeatable flag whose values may also be comma-separated. Empty items are dropped. */
export const list: Kind<readonly string[]> = {
  placeholder: 'list',
  empty: [],
  read: (given) => ({ value: itemsOf(given).filter((item) => item !== '') }),
  fold: (values) => values.flat(),
  show: (value) => value.join(','),
}

/**
 * A list of secrets. Empty items are kept so that validation rejects them: an unset variable must not silently disable
 * encryption.
 */
export const secrets: Kind<readonly string[]> = {
  ...list,
  placeholder: 'key',
  isSecret: true,
  read: (given) => ({ value: itemsOf(given) }),
  show: (value) => (value.length === 0 ? '' : `${value.length} masked`),
}

const itemsOf = (given: string): string[] => given.split(',').map((item) => item.trim())

/** Repeatable `name=value` tags, as in `serf agent -tag`. A comma followed by `name=` starts the next tag. */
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

/**
 * Parses a Go duration, such as `1m30s`, to milliseconds. Returns `undefined` if the text is invalid. `0` needs no
 * unit.
 */
export function parseDuration(text: string): number | undefined {
  if (/^[+-]?0$/.test(text)) return 0
  const sign = whole.exec(text)
  if (!sign) return undefined
  let totalMs = 0
  for (const [, number, unit] of text.matchAll(part)) totalMs += Number(number) * unitMs[unit!]!
  if (totalMs > MAX_DURATION_MS) return undefined
  return sign[1] === '-' ? -totalMs : totalMs
}

/** Formats milliseconds as a Go duration, such as `1m30s`, `200ms` or `0s`. */
export function formatDuration(durationMs: number): string {
  if (durationMs < 0) return `-${formatDuration(-durationMs)}`
  if (durationMs < 1000) return durationMs === 0 ? '0s' : durationMs < 1 ? `${durationMs * 1000}µs` : `${durationMs}ms`
  const hours = Math.floor(durationMs / 3_600_000)
  const minutes = Math.floor((durationMs % 3_600_000) / 60_000)
  const seconds = (durationMs % 60_000) / 1000
  return `${hours > 0 ? `${hours}h` : ''}${hours > 0 || minutes > 0 ? `${minutes}m` : ''}${seconds}s`
}
