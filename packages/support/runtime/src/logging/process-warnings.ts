/** The default log: warnings and errors as process warnings, limited in rate, memory and length. */

import { stringOf } from '../async/thrown.ts'
import { nodeClock } from '../time/system.ts'
import { escapeControls, printable, printableJson, truncated } from './printable.ts'
import { lossCodes, type WarningCode } from './warning-codes.ts'

/** Minimum interval between warnings about the same subject. */
export const LOG_PERIOD_MS = 60_000
/**
 * Warning subjects that are throttled individually. Further subjects share one limit for each code. The default log
 * emits this many warnings per code and minute.
 */
export const MAX_LOGGED_SUBJECTS = 256
/** Process warnings that report a loss, per code and minute. The next one says how many were suppressed. */
export const MAX_LOSS_WARNINGS = 10
/** Time after which the default log emits a recurring warning again, with the number of its repeats. */
export const REPEAT_WARNING_MS = 3_600_000
/** Stack frames that a process warning shows. */
export const MAX_LOGGED_FRAMES = 50
/** Characters of a list of lost keys that a process warning shows. */
export const MAX_LOGGED_KEYS_LENGTH = 65_536

/** The part of the global object that emits process warnings. Browsers have no `process`. */
interface WarningHost {
  readonly process?: {
    emitWarning?(message: string, options: { type: string; code: string; detail?: string | undefined }): void
  }
}

/** Log fields that may identify a peer, in order of precedence. */
const peerFields = ['peer', 'from', 'writer', 'claimedBy', 'member', 'name', 'seed', 'publishedBy', 'address'] as const

/**
 * Returns a function that passes warnings to `process.emitWarning`. Each code has its own limit per minute, so a flood
 * of one cannot hide another. Except for losses, a combination of code, peer and error is emitted once an hour. The
 * message is part of that combination if the warning names a `call`.
 */
export function processWarnings(): (
  message: string,
  fields: Readonly<Record<string, unknown>> & { readonly code: WarningCode },
) => void {
  const limits = new Map<WarningCode, WarningLimit>()
  return (message, { code, ...given }) => {
    const fields: Record<string, unknown> = given
    const isLoss = lossCodes.has(code)
    const limit = limits.getOrInsertComputed(
      code,
      () => new WarningLimit(isLoss ? MAX_LOSS_WARNINGS : MAX_LOGGED_SUBJECTS),
    )
    const { error, frames } = splitStack(stringOf(fields.error ?? ''))
    const peer = peerFields.map((name) => fields[name]).find((value) => value !== undefined)
    // Deduplicate by host, since a peer that reconnects has a different source port.
    const subject = [hostOf(peer), error, fields.call === undefined ? '' : message].map((part) => truncated(part))
    const counts = limit.admit(isLoss ? undefined : subject.join(' '), nodeClock.now())
    if (!counts) return
    const shown = Object.entries({ ...fields, ...(error && { error }), ...counts })
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => `${name}=${fieldText(value, name === 'keys' ? MAX_LOGGED_KEYS_LENGTH : undefined)}`)
    const notes = limit.isReached ? ['Further warnings with this code are suppressed for up to a minute.'] : []
    const detail = [...frames.slice(0, MAX_LOGGED_FRAMES).map(printable), ...notes].join('\n')
    ;(globalThis as WarningHost).process?.emitWarning?.(
      printable(message) + (shown.length > 0 ? ` (${shown.join(', ')})` : ''),
      { type: 'HearsayWarning', code, ...(detail && { detail }) },
    )
  }
}

/** Decides which warnings of one code are emitted, and counts the others. */
class WarningLimit {
  readonly #maxPerPeriod: number
  /** The latest subjects, least recently emitted first. */
  readonly #subjects = new Map<string, { readonly emittedAt: number; repeats: number }>()
  #periodStart = Number.NEGATIVE_INFINITY
  #emitted = 0
  #suppressed = 0

  constructor(maxPerPeriod: number) {
    this.#maxPerPeriod = maxPerPeriod
  }

  get isReached(): boolean {
    return this.#emitted >= this.#maxPerPeriod
  }

  /** Returns the counts to add to a warning, or `undefined` to suppress it. Without a subject, it is never a repeat. */
  admit(subject: string | undefined, now: number): { repeated?: number; suppressed?: number } | undefined {
    const last = subject === undefined ? undefined : this.#subjects.get(subject)
    if (last && now - last.emittedAt < REPEAT_WARNING_MS) {
      last.repeats++
      return undefined
    }
    if (now - this.#periodStart >= LOG_PERIOD_MS) {
      this.#periodStart = now
      this.#emitted = 0
    }
    if (this.isReached) {
      this.#suppressed++
      return undefined
    }
    this.#emitted++
    if (subject !== undefined) this.#remember(subject, now)
    const suppressed = this.#suppressed
    this.#suppressed = 0
    return { ...(last?.repeats ? { repeated: last.repeats } : {}), ...(suppressed ? { suppressed } : {}) }
  }

  #remember(subject: string, now: number): void {
    this.#subjects.delete(subject)
    this.#subjects.set(subject, { emittedAt: now, repeats: 0 })
    const [oldest] = this.#subjects
    if (!oldest || this.#subjects.size <= MAX_LOGGED_SUBJECTS) return
    this.#suppressed += oldest[1].repeats
    this.#subjects.delete(oldest[0])
  }
}

/** Separates the frames at the end of a stack trace from the error's message, which can have line breaks of its own. */
function splitStack(stack: string): { readonly error: string; readonly frames: readonly string[] } {
  const lines = stack.split('\n')
  let end = lines.length
  while (end > 1 && /^ +at /.test(lines[end - 1]!)) end--
  return { error: lines.slice(0, end).join('\n'), frames: lines.slice(end) }
}

const hostOf = (peer: unknown): string => {
  const { host } = Object(peer) as { readonly host?: unknown }
  return host === undefined ? stringOf(peer ?? '').replace(/:\d+$/, '') : stringOf(host)
}

/** Formats the value of a field. It is quoted if it could be mistaken for another field, or needs escapes. */
function fieldText(value: unknown, maxLength: number | undefined): string {
  const text = truncated(typeof value === 'string' ? value : textOf(value), maxLength)
  return /=|^"/.test(text) || escapeControls(text) !== text ? printableJson(text) : text
}

function textOf(value: unknown): string {
  try {
    return JSON.stringify(value) ?? String(value)
  } catch {
    return stringOf(value)
  }
}
