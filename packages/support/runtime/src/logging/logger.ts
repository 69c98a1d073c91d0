import { guarded } from '../async/callbacks.ts'
import { stackOf } from '../async/thrown.ts'
import { truncated } from './printable.ts'
import { LOG_PERIOD_MS, MAX_LOGGED_SUBJECTS, processWarnings } from './process-warnings.ts'
import type { WarningCode } from './warning-codes.ts'

/** Receives log entries as a message and fields. Any object with these four methods can be used. */
export interface Logger {
  debug(message: string, fields?: Readonly<Record<string, unknown>>): void
  info(message: string, fields?: Readonly<Record<string, unknown>>): void
  warn(message: string, fields?: Readonly<Record<string, unknown>>): void
  error(message: string, fields?: Readonly<Record<string, unknown>>): void
}

type Fields = Readonly<Record<string, unknown>>

/** The fields of a logged warning or error. The codes are listed in `docs/reference/errors.md`. */
export type ProblemFields = Fields & { readonly code: WarningCode }

/**
 * The logger interface used inside hearsay, which requires a code on every warning and error. Any {@link Logger}
 * satisfies it.
 */
export interface ProblemLogger extends Pick<Logger, 'debug' | 'info'> {
  warn(message: string, fields: ProblemFields): void
  error(message: string, fields: ProblemFields): void
}

const levels = ['debug', 'info', 'warn', 'error'] as const

const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} }

/**
 * Resolves a `logger` option. `undefined` emits warnings and errors as process warnings, and `false` disables logging.
 * Loggers that take the fields first, such as pino and bunyan, are adapted. An invalid value is returned unchanged, so
 * that option validation can report it. `Level` names the methods that are required.
 *
 * The result never throws, and calls the logger in an empty context. The first failure of a logger becomes a process
 * warning.
 */
export function loggerOf<Level extends keyof Logger = keyof Logger>(
  given: Pick<Logger, Level> | false | undefined,
): Pick<ProblemLogger, Level> {
  if (given === undefined) return defaultLogger()
  if (given === false) return silentLogger
  if (guardedLoggers.has(given)) return given
  const known = Object(given) as Record<string, (...args: unknown[]) => unknown>
  const present = levels.filter((level) => typeof known[level] === 'function')
  if (present.length === 0) return given
  // `bindings` identifies a pino logger, and `addSerializers` a bunyan logger.
  const takesFieldsFirst =
    present.length === levels.length && ['bindings', 'addSerializers'].some((name) => typeof known[name] === 'function')
  const at =
    (level: (typeof levels)[number]) =>
    (...entry: [message: string, fields?: Fields]): void =>
      void guarded(() => (takesFieldsFirst ? known[level]!(entry[1] ?? {}, entry[0]) : known[level]!(...entry)), failed)
  let hasFailed = false
  const failed = (error: unknown): void => {
    if (hasFailed) return
    hasFailed = true
    warnOfCallback('the logger', error)
  }
  const logger = Object.fromEntries(present.map((level) => [level, at(level)])) as unknown as Logger
  guardedLoggers.add(logger)
  return logger
}

/** Loggers returned by {@link loggerOf}, tracked so that they are not wrapped again when components pass them on. */
const guardedLoggers = new WeakSet<object>([silentLogger])

let callbackWarnings: ProblemLogger | undefined

/** Reports the failure of a callback as a process warning, where there is no logger. */
export function warnOfCallback(callback: string, error: unknown): void {
  callbackWarnings ??= defaultLogger()
  callbackWarnings.warn(`${callback} threw an error`, { error: stackOf(error), code: 'HEARSAY_CALLBACK_FAILED' })
}

function defaultLogger(): ProblemLogger {
  const warn = processWarnings()
  return { ...silentLogger, warn, error: warn }
}

/**
 * Logs at most one warning per minute for each subject, so that a peer cannot flood the log. The next warning reports
 * how many were suppressed.
 */
export class ThrottledLogger {
  readonly #clock: { now(): number }
  readonly #logger: Pick<ProblemLogger, 'warn'> | undefined
  /** The throttling state of each subject, least recently logged first. */
  readonly #subjects = new Map<string, { readonly loggedAt: number; leftOut: number }>()
  /** Suppressed warnings of evicted subjects, which the next warning reports. */
  #unreported = 0

  constructor(clock: { now(): number }, logger: Pick<ProblemLogger, 'warn'> | undefined) {
    this.#clock = clock
    this.#logger = logger
  }

  warn(subject: string, message: string, fields: ProblemFields): void {
    if (!this.#logger) return
    const now = this.#clock.now()
    const own = truncated(subject)
    const key = this.#hasCapacityFor(own, now) ? own : `\0${fields.code}`
    const last = this.#subjects.get(key)
    if (last && now - last.loggedAt < LOG_PERIOD_MS) {
      last.leftOut++
      return
    }
    this.#subjects.delete(key)
    this.#subjects.set(key, { loggedAt: now, leftOut: 0 })
    const counts = {
      ...(last?.leftOut ? { alsoSinceThen: last.leftOut } : {}),
      ...(this.#unreported ? { otherWarningsSuppressed: this.#unreported } : {}),
    }
    this.#unreported = 0
    this.#logger.warn(message, { ...fields, ...counts })
  }

  #hasCapacityFor(subject: string, now: number): boolean {
    if (this.#subjects.has(subject) || this.#subjects.size < MAX_LOGGED_SUBJECTS) return true
    const [oldest] = this.#subjects
    if (!oldest || now - oldest[1].loggedAt < LOG_PERIOD_MS) return false
    this.#unreported += oldest[1].leftOut
    return this.#subjects.delete(oldest[0])
  }
}
