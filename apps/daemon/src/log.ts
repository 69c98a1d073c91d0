/** The daemon's logger. It writes one event per line, as logfmt, JSON or human-readable text. */

import { styleText } from 'node:util'
import type { Logger } from '@hearsay/node'
import { escapeControls, MAX_PRINTED_LENGTH, printable, printableJson, truncated } from '@hearsay/runtime/internal'
import { timestamp } from './process.ts'

/** Log levels, in order of increasing severity. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** `logfmt` writes `key=value` pairs, `json` writes one object per line, and `pretty` is for reading in a terminal. */
export type LogFormat = 'logfmt' | 'json' | 'pretty'

export interface LogOptions {
  readonly format: LogFormat
  readonly level: LogLevel
  readonly write: (line: string) => void
  /** Whether the `pretty` format uses colours. Default false. */
  readonly colour?: boolean | undefined
  /** Returns the current time in ISO 8601. Default: the system clock. */
  readonly timestamp?: (() => string) | undefined
}

type Fields = Readonly<Record<string, unknown>>

const levels: readonly LogLevel[] = ['debug', 'info', 'warn', 'error']

/**
 * Creates a logger for the node and the daemon. It writes exactly one line per event and never throws, whatever the
 * message and fields contain.
 */
export function createLogger(options: LogOptions): Logger {
  const now = options.timestamp ?? timestamp
  const format = formats[options.format]
  const at = (level: LogLevel) =>
    levels.indexOf(level) < levels.indexOf(options.level)
      ? () => {}
      : (message: string, fields: Fields = {}) =>
          options.write(`${format({ ts: now(), level, message, fields }, options.colour ?? false)}\n`)
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
}

interface Event {
  readonly ts: string
  readonly level: LogLevel
  readonly message: string
  readonly fields: Fields
}

const formats: Readonly<Record<LogFormat, (event: Event, colour: boolean) => string>> = {
  logfmt: ({ ts, level, message, fields }) =>
    pairs([['ts', ts], ['level', level], ['msg', message], ...Object.entries(fields)]),
  json: ({ ts, level, message, fields }) => json({ ...boundedFields(fields), ts, level, msg: truncated(message) }),
  pretty({ ts, level, message, fields }, colour) {
    const name = level.toUpperCase().padEnd(5)
    const rest = pairs(Object.entries(fields))
    const time = ts.slice(11, 23)
    const text = printable(message)
    // The caller decides on colours, because `styleText` would check stdout, and the log goes to stderr.
    const paint = (style: Style, part: string): string =>
      colour ? styleText(style, part, { validateStream: false }) : part
    return `${paint('dim', time)} ${paint(styles[level], name)} ${text}${rest ? `  ${paint('dim', rest)}` : ''}`
  },
}

type Style = Parameters<typeof styleText>[0]

const styles: Readonly<Record<LogLevel, Style>> = { debug: 'dim', info: 'cyan', warn: 'yellow', error: 'red' }

const pairs = (entries: readonly (readonly [string, unknown])[]): string =>
  entries
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key.replace(/[\s="]/g, '_')}=${logfmtValue(value)}`)
    .join(' ')

/**
 * Formats a logfmt value, quoting it as a JSON string if it contains spaces, quotes, line breaks or control characters.
 */
function logfmtValue(value: unknown): string {
  const text = truncated(plain(value))
  return text !== '' && /^[^\s"=\\\p{C}]+$/u.test(text) ? text : printableJson(text)
}

/** Replaces each value that is too long with the start of its text. */
const boundedFields = (fields: Fields): Fields =>
  Object.fromEntries(
    Object.entries(fields).map(([name, value]) => {
      const text = plain(value)
      return [name, text.length > MAX_PRINTED_LENGTH ? truncated(text) : value]
    }),
  )

function plain(value: unknown): string {
  if (typeof value === 'string') return value
  if (value instanceof Error) return value.message
  return typeof value === 'object' && value !== null ? json(value) : String(value)
}

function json(value: unknown): string {
  try {
    return escapeControls(
      JSON.stringify(value, (_, inner: unknown) => {
        if (inner instanceof Error) return inner.message
        if (inner instanceof Uint8Array) return inner.toBase64()
        return typeof inner === 'bigint' ? String(inner) : inner
      }),
    )
  } catch {
    return '"unprintable"'
  }
}
