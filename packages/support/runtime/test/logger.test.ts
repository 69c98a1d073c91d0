// Tests that a repeated warning is logged once a minute, and that a peer cannot flood the log with new subjects.

import { afterEach, describe, expect, it, vi } from 'vitest'
import { type Logger, loggerOf, type ProblemFields, ThrottledLogger } from '../src/logging/logger.ts'
import {
  LOG_PERIOD_MS,
  MAX_LOGGED_SUBJECTS,
  MAX_LOSS_WARNINGS,
  REPEAT_WARNING_MS,
} from '../src/logging/process-warnings.ts'

function setUp() {
  const clock = { time: 0, now: () => clock.time }
  const lines: object[] = []
  const warn = (_: string, { code: _code, ...fields }: ProblemFields) => void lines.push(fields)
  return { clock, lines, logger: new ThrottledLogger(clock, { warn }) }
}
const code = 'HEARSAY_LISTENER_FAILED'

it('ThrottledLogger logs a subject once a minute and reports the number of suppressed warnings', () => {
  const { clock, lines, logger } = setUp()
  for (let count = 0; count < 5; count++) logger.warn('a', 'it happened', { count, code })
  logger.warn('b', 'it happened', { code })
  expect(lines).toEqual([{ count: 0 }, {}])
  clock.time = LOG_PERIOD_MS
  logger.warn('a', 'it happened', { count: 5, code })
  logger.warn('b', 'it happened', { code })
  expect(lines.slice(2)).toEqual([{ count: 5, alsoSinceThen: 4 }, {}])
})

it('ThrottledLogger throttles subjects beyond its limit together until older subjects expire', () => {
  const { clock, lines, logger } = setUp()
  for (let subject = 0; subject < 3 * MAX_LOGGED_SUBJECTS; subject++) logger.warn(`${subject}`, 'it happened', { code })
  expect(lines).toHaveLength(MAX_LOGGED_SUBJECTS + 1)
  clock.time = LOG_PERIOD_MS
  logger.warn('new', 'it happened', { subject: 'new', code })
  expect(lines.at(-1)).toEqual({ subject: 'new' })
})

it('ThrottledLogger logs another code while it is full, and reports the counts of evicted subjects', () => {
  const { clock, lines, logger } = setUp()
  for (const _ of [1, 2]) logger.warn('first', 'it happened', { code })
  for (let subject = 0; subject < 1000; subject++) logger.warn(`${subject}`, 'it happened', { code })
  logger.warn('label', 'the label differs', { label: 'x', code: 'HEARSAY_LABEL_MISMATCH' })
  expect(lines.at(-1)).toEqual({ label: 'x' })
  clock.time = LOG_PERIOD_MS
  logger.warn('new', 'it happened', { code })
  expect(lines.at(-1)).toEqual({ otherWarningsSuppressed: 1 })
})

describe('the logger option', () => {
  afterEach(() => vi.restoreAllMocks())
  const spyOnWarnings = () => vi.spyOn(process, 'emitWarning').mockImplementation(() => {})

  it('defaults to one process warning for each code, peer and error', () => {
    const warned = spyOnWarnings()
    const logger = loggerOf(undefined)
    for (const port of [1, 2])
      logger.warn('the label differs', { peer: `10.0.0.1:${port}`, code: 'HEARSAY_LABEL_MISMATCH' })
    logger.warn('the label differs, in other words', { peer: '10.0.0.2:1', code: 'HEARSAY_LABEL_MISMATCH' })
    for (const error of ['one\n at x', 'two', 'two']) logger.error('a listener threw', { error, code })
    logger.info('a member is dead', {})
    expect(warned.mock.calls).toEqual([
      ['the label differs (peer=10.0.0.1:1)', { type: 'HearsayWarning', code: 'HEARSAY_LABEL_MISMATCH' }],
      [
        'the label differs, in other words (peer=10.0.0.2:1)',
        { type: 'HearsayWarning', code: 'HEARSAY_LABEL_MISMATCH' },
      ],
      ['a listener threw (error=one)', { type: 'HearsayWarning', code, detail: ' at x' }],
      ['a listener threw (error=two)', { type: 'HearsayWarning', code }],
    ])
  })

  it('limits the number of peers for which process warnings are emitted', () => {
    const warned = spyOnWarnings()
    const logger = loggerOf(undefined)
    for (let peer = 0; peer < 2 * MAX_LOGGED_SUBJECTS; peer++)
      logger.warn('it happened', { peer: `${peer}.example`, code })
    expect(warned).toHaveBeenCalledTimes(MAX_LOGGED_SUBJECTS)
  })

  it('emits a repeated loss, even after other warnings have reached their limit', () => {
    const warned = spyOnWarnings()
    const logger = loggerOf(undefined)
    for (let peer = 0; peer < MAX_LOGGED_SUBJECTS; peer++) logger.warn('it happened', { peer: `${peer}.example`, code })
    warned.mockClear()
    for (const _ of [1, 2]) logger.warn('lost', { members: 'a (1)', code: 'HEARSAY_MESSAGES_UNACKNOWLEDGED' })
    expect(warned.mock.calls.map(([text]) => text)).toEqual(['lost (members=a (1))', 'lost (members=a (1))'])
  })

  it('limits the losses of each code per minute, and then reports how many were suppressed', () => {
    const warned = spyOnWarnings()
    const now = vi.spyOn(performance, 'now').mockReturnValue(0)
    const logger = loggerOf(undefined)
    const lose = () => logger.warn('lost', { code: 'HEARSAY_SHARDING_STATE_LOST' })
    for (let count = 0; count < MAX_LOSS_WARNINGS + 3; count++) lose()
    expect(warned).toHaveBeenCalledTimes(MAX_LOSS_WARNINGS)
    warned.mockClear()
    logger.warn('undelivered', { code: 'HEARSAY_MESSAGES_UNDELIVERED' })
    now.mockReturnValue(LOG_PERIOD_MS)
    lose()
    lose()
    expect(warned.mock.calls.map(([text]) => text)).toEqual(['undelivered', 'lost (suppressed=3)', 'lost'])
  })

  it('still reports new warnings after a flood of different errors, and counts those that it suppressed', () => {
    const warned = spyOnWarnings()
    const now = vi.spyOn(performance, 'now').mockReturnValue(0)
    const logger = loggerOf(undefined)
    for (let error = 0; error < 1000; error++) logger.error('a listener threw', { error: `${error}`, code })
    expect(warned.mock.lastCall?.[1]).toMatchObject({ detail: expect.stringContaining('are suppressed') })
    warned.mockClear()
    logger.warn('the label differs', { code: 'HEARSAY_LABEL_MISMATCH' })
    now.mockReturnValue(LOG_PERIOD_MS)
    logger.error('a listener threw', { error: 'new', code })
    expect(warned.mock.calls.map(([text]) => text)).toEqual([
      'the label differs',
      `a listener threw (error=new, suppressed=${1000 - MAX_LOGGED_SUBJECTS})`,
    ])
  })

  it('emits a recurring warning again after an hour, with the number of repeats', () => {
    const warned = spyOnWarnings()
    const now = vi.spyOn(performance, 'now')
    const logger = loggerOf(undefined)
    for (const time of [0, 1, REPEAT_WARNING_MS - 1, REPEAT_WARNING_MS]) {
      now.mockReturnValue(time)
      logger.warn('it happened', { code })
    }
    expect(warned.mock.calls.map(([text]) => text)).toEqual(['it happened', 'it happened (repeated=2)'])
  })

  it.each(['\n', '\r', '\x1b', '\x7f', '\x85', '\x9b', '\u2028', '\u2029', '\u202e', '\u2066', '\u{e0041}', '\ud800'])(
    'escapes control character %# in the message, the fields and the stack trace',
    (control) => {
      const warned = spyOnWarnings()
      const text = `a${control}b`
      const error = `Error: ${text}\n    at run (main.js:1:1)`
      loggerOf(undefined).warn(text, { key: text, keys: [text], error, code })
      const [message, options] = warned.mock.lastCall!
      expect(message).toMatch(/^[ -~]+$/)
      expect(JSON.parse(/key=(".*?")/.exec(String(message))![1]!)).toBe(text)
      expect(options).toMatchObject({ detail: '    at run (main.js:1:1)' })
    },
  )

  it('quotes a value that imitates a field, and truncates long text', () => {
    const warned = spyOnWarnings()
    const logger = loggerOf(undefined)
    logger.warn('it happened', { key: 'a, peer=b', code })
    expect(warned.mock.lastCall?.[0]).toBe('it happened (key="a, peer=b")')
    const long = 'x'.repeat(100_000)
    logger.warn(long, { key: long, error: long, code })
    expect(String(warned.mock.lastCall?.[0]).length).toBeLessThan(7000)
    expect(warned.mock.lastCall?.[0]).toContain('… (100000 characters)')
  })

  it('disables logging when it is false', () => {
    const warned = spyOnWarnings()
    loggerOf(false).error('it happened', { code })
    expect(warned).not.toHaveBeenCalled()
  })

  it.each(['bindings', 'addSerializers'])('passes the fields first to a logger that has a %s method', (method) => {
    const lines: unknown[][] = []
    const ignore = () => {}
    const others = { [method]: ignore, debug: ignore, info: ignore, error: ignore }
    const warn = (...line: unknown[]) => void lines.push(line)
    const logger = loggerOf({ ...others, warn } as Logger)
    logger.warn('it happened', { peer: 'a', code })
    expect(lines).toEqual([[{ peer: 'a', code }, 'it happened']])
  })
})
