/**
 * Parses cron expressions, and finds the latest time that one matches. Time zones are handled in `time-zone.ts`.
 *
 * `cron-parser` 5.12 has another dialect: it rejects `monday` and `0,7`, and matches `0 0 1-31 * 1` every day.
 */

/** Maximum length of a cron expression, in bytes. @limit */
export const MAX_CRON_BYTES = 500
/** Maximum number of days searched for a cron match. Leap days can be eight years apart. */
const MAX_SEARCHED_DAYS = 8 * 366

/** A day without a change of the UTC offset, in milliseconds. */
export const DAY_MS = 86_400_000

interface Field {
  readonly name: string
  readonly min: number
  readonly max: number
  /** Names of the values, from `min` on. */
  readonly words?: readonly string[]
}

const SECOND: Field = { name: 'second', min: 0, max: 59 }
const MINUTE: Field = { name: 'minute', min: 0, max: 59 }
const HOUR: Field = { name: 'hour', min: 0, max: 23 }
const DAY: Field = { name: 'day of the month', min: 1, max: 31 }
const MONTH: Field = {
  name: 'month',
  min: 1,
  max: 12,
  words: 'january february march april may june july august september october november december'.split(' '),
}
/** Both 0 and 7 are Sunday. */
const WEEKDAY: Field = {
  name: 'day of the week',
  min: 0,
  max: 7,
  words: 'sunday monday tuesday wednesday thursday friday saturday'.split(' '),
}

const NICKNAMES: ReadonlyMap<string, string> = new Map([
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
  ['@monthly', '0 0 1 * *'],
  ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@hourly', '0 * * * *'],
])

/**
 * A cron expression with five fields, or six with seconds first. A local time is given as the timestamp that reads the
 * same in UTC.
 */
export class CronExpression {
  /** The matching values of each field, in descending order. */
  readonly #seconds: readonly number[]
  readonly #minutes: readonly number[]
  readonly #hours: readonly number[]
  readonly #days: readonly number[]
  readonly #months: readonly number[]
  readonly #weekdays: readonly number[]

  /** Throws a `SyntaxError` that describes the problem if the expression is invalid. */
  constructor(expression: string) {
    const text = expression.trim().toLowerCase()
    const parts = (NICKNAMES.get(text) ?? text).split(/\s+/)
    if (parts.length !== 5 && parts.length !== 6) throw new SyntaxError(`it has ${parts.length} fields, not 5 or 6`)
    if (parts.length === 5) parts.unshift('0')
    this.#seconds = parseField(parts[0]!, SECOND)
    this.#minutes = parseField(parts[1]!, MINUTE)
    this.#hours = parseField(parts[2]!, HOUR)
    this.#days = parseField(parts[3]!, DAY)
    this.#months = parseField(parts[4]!, MONTH)
    this.#weekdays = [...new Set(parseField(parts[5]!, WEEKDAY).map((day) => day % 7))]
  }

  /** Whether every hour of a matching day has a match. */
  get matchesEveryHour(): boolean {
    return this.#hours.length === 24
  }

  /** Whether the expression describes an interval, such as every ten minutes, and not times of day. */
  get isInterval(): boolean {
    return this.matchesEveryHour || this.#minutes.length > 1
  }

  /** The latest match at or before a local time. Throws a `SyntaxError` if no date ever matches. */
  latest(localMs: number): number {
    const today = Math.floor(localMs / DAY_MS) * DAY_MS
    for (let day = today; day > today - MAX_SEARCHED_DAYS * DAY_MS; day -= DAY_MS) {
      const timeMs = this.#matchesDay(new Date(day)) ? this.#latestTimeOfDay(localMs - day) : undefined
      if (timeMs !== undefined) return day + timeMs
    }
    throw new SyntaxError('no date matches it')
  }

  #matchesDay(date: Date): boolean {
    if (!this.#months.includes(date.getUTCMonth() + 1)) return false
    const isDay = this.#days.includes(date.getUTCDate())
    const isWeekday = this.#weekdays.includes(date.getUTCDay())
    // Schedulers disagree on whether one or both of two restricted day fields must match. Accepting either covers every
    // time at which any fires.
    return this.#days.length < 31 && this.#weekdays.length < 7 ? isDay || isWeekday : isDay && isWeekday
  }

  #latestTimeOfDay(limitMs: number): number | undefined {
    for (const hour of this.#hours)
      for (const minute of this.#minutes) {
        const startMs = (hour * 60 + minute) * 60_000
        const second = startMs > limitMs ? undefined : this.#seconds.find((each) => startMs + each * 1000 <= limitMs)
        if (second !== undefined) return startMs + second * 1000
      }
    return undefined
  }
}

function parseField(text: string, field: Field): readonly number[] {
  const values = new Set<number>()
  for (const item of text.split(',')) {
    const [, all, first, last, step] = /^(?:([*?])|(\w+)(?:-(\w+))?)(?:\/([1-9]\d*))?$/.exec(item) ?? []
    const from = all ? field.min : parseValue(first, field)
    let to = all || step ? field.max : from
    if (last !== undefined) to = parseValue(last, field)
    // Sunday counts as 7 at the end of a range such as `sat-sun`.
    if (field === WEEKDAY && to === 0 && from > 0) to = 7
    if (!(field.min <= from && from <= to && to <= field.max))
      throw new SyntaxError(`"${item}" is not valid for the ${field.name} (${field.min} to ${field.max})`)
    for (let value = from; value <= to; value += Number(step ?? 1)) values.add(value)
  }
  return [...values].sort((a, b) => b - a)
}

function parseValue(text: string | undefined, { min, words = [] }: Field): number {
  if (text !== undefined && /^\d+$/.test(text)) return Number(text)
  const index = words.findIndex((word) => text === word || text === word.slice(0, 3))
  return index < 0 ? Number.NaN : min + index
}
