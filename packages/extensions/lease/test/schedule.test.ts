// Every call that a scheduler makes for one scheduled time maps to the same tick, despite early or late timers and time
// zone changes.

import { nodeClock } from '@hearsay/runtime/internal'
import { describe, expect, it } from 'vitest'
import { createLeases, memoryLeases, type RunOnceOptions } from '../src/index.ts'

async function tickAt(now: string, options: RunOnceOptions): Promise<string> {
  const system = { ...nodeClock, wallNow: () => Date.parse(now) }
  await using leases = createLeases({ store: memoryLeases(), system })
  const { tick } = await leases.runOnce('job', () => {}, options)
  return tick.toISOString().replace(':00.000Z', 'Z').replace('.000Z', 'Z')
}

describe('the tick of a cron expression', () => {
  it.each([
    ['on time', '0 3 * * *', '2030-06-12T03:00:00Z', '2030-06-12T03:00Z'],
    ['early', '0 3 * * *', '2030-06-12T02:59:56Z', '2030-06-12T03:00Z'],
    ['nearly a day late', '0 3 * * *', '2030-06-13T02:59:00Z', '2030-06-12T03:00Z'],
    ['late across midnight', '59 23 * * *', '2030-06-13T00:01:00Z', '2030-06-12T23:59Z'],
    ['early, every second', '* * * * * *', '2030-06-12T03:00:00.950Z', '2030-06-12T03:00:01Z'],
    ['late, every second', '* * * * * *', '2030-06-12T03:00:01.850Z', '2030-06-12T03:00:01Z'],
    ['irregular', '0,1 9,17 * * *', '2030-06-12T09:00:50Z', '2030-06-12T09:00Z'],
    ['a step that does not divide the hour', '*/25 * * * *', '2030-06-12T09:59:00Z', '2030-06-12T09:50Z'],
    ['a stepped range', '0 0-23/2 * * *', '2030-06-12T09:59:00Z', '2030-06-12T08:00Z'],
    ['weekdays, on a Sunday', '0 30 11 * * MON-FRI', '2030-06-16T12:00:00Z', '2030-06-14T11:30Z'],
    ['a range up to Sunday', '0 0 * * sat-sun', '2030-06-18T12:00:00Z', '2030-06-16T00:00Z'],
    ['Sunday as 7', '0 0 * * 7', '2030-06-18T12:00:00Z', '2030-06-16T00:00Z'],
    ['either day field', '0 0 1 * monday', '2030-06-02T12:00:00Z', '2030-06-01T00:00Z'],
    ['a leap day', '0 0 29 feb *', '2031-06-12T00:00:00Z', '2028-02-29T00:00Z'],
    ['a nickname', '@monthly', '2030-06-12T00:00:00Z', '2030-06-01T00:00Z'],
  ])('%s', async (_, cron, now, tick) => {
    expect(await tickAt(now, { cron, timeZone: 'UTC' })).toBe(tick)
  })

  // Berlin skips 02:00 to 03:00 at 01:00 UTC on 31 March 2030, and repeats that hour at 01:00 UTC on 27 October.
  it.each([
    ['in winter', '0 3 * * *', '2030-03-30T02:00:00Z', '2030-03-30T02:00Z'],
    ['23 hours later', '0 3 * * *', '2030-03-31T01:00:00Z', '2030-03-31T01:00Z'],
    ['from before the change', '0 22 * * *', '2030-03-31T10:00:00Z', '2030-03-30T21:00Z'],
    ['a skipped time, fired at the change', '30 2 * * *', '2030-03-31T01:00:00Z', '2030-03-31T01:00Z'],
    ['a skipped time, fired an hour later', '30 2 * * *', '2030-03-31T01:30:00Z', '2030-03-31T01:00Z'],
    ['hourly across the skipped hour', '30 * * * *', '2030-03-31T01:10:00Z', '2030-03-31T00:30Z'],
    ['a repeated time, the first time', '30 2 * * *', '2030-10-27T00:30:00Z', '2030-10-27T00:30Z'],
    ['a repeated time, in between', '30 2 * * *', '2030-10-27T01:10:00Z', '2030-10-27T00:30Z'],
    ['a repeated time, the second time', '30 2 * * *', '2030-10-27T01:30:00Z', '2030-10-27T00:30Z'],
    ['hourly through the repeated hour', '30 * * * *', '2030-10-27T01:30:00Z', '2030-10-27T01:30Z'],
    ['an interval through the repeated hour', '*/5 0-6 * * *', '2030-10-27T01:06:00Z', '2030-10-27T01:05Z'],
  ])('in Berlin: %s', async (_, cron, now, tick) => {
    expect(await tickAt(now, { cron, timeZone: 'Europe/Berlin' })).toBe(tick)
  })

  it('follows offsets that are negative or not whole hours', async () => {
    const now = '2030-01-15T20:00:00Z'
    expect(await tickAt(now, { cron: '0 9 * * *', timeZone: 'Asia/Kathmandu' })).toBe('2030-01-15T03:15Z')
    expect(await tickAt(now, { cron: '0 9 * * *', timeZone: 'America/St_Johns' })).toBe('2030-01-15T12:30Z')
  })

  it('is in the time zone of the process by default', async () => {
    const tick = await tickAt(new Date(2030, 5, 12, 10).toISOString(), { cron: '0 9 * * *' })
    expect(new Date(tick)).toEqual(new Date(2030, 5, 12, 9))
  })
})

it.each([
  ['2030-06-12T03:00:50Z', '2030-06-12T03:00Z'],
  ['2030-06-12T03:00:59.990Z', '2030-06-12T03:01Z'],
])('with a period of one minute, the tick at %s is %s', async (now, tick) => {
  expect(await tickAt(now, { everyMs: 60_000 })).toBe(tick)
})

it.each([
  [undefined, 'pass exactly one of `cron`, `everyMs` and `tick`'],
  [{ cron: '* * * * *', everyMs: 1000 }, 'pass exactly one of'],
  [{ everyMs: 1000, timeZone: 'UTC' }, '`timeZone` applies only to `cron`'],
  [{ everyMs: 0 }, 'everyMs must be'],
  [{ tick: new Date(1_900_000_000_123) }, 'pass `cron` or `everyMs` if you only have the current time'],
  [{ tick: new Date(Number.NaN) }, 'tick must be the scheduled time'],
  [{ cron: '* * * * *', timeZone: 'Berlin' }, 'timeZone must be the name of an IANA time zone'],
  [{ cron: '* * * *' }, 'it has 4 fields, not 5 or 6'],
  [{ cron: '0 24 * * *' }, '"24" is not valid for the hour (0 to 23)'],
  [{ cron: '*/0 * * * *' }, '"*/0" is not valid for the minute'],
  [{ cron: '0 0 L * *' }, 'or pass the scheduled time as `tick`'],
  [{ cron: '0 0 30 2 *' }, 'no date matches it'],
  [{ everyMs: 1000, onCrash: 'again' }, 'onCrash must be'],
])('runOnce rejects the schedule options %j', async (options, message) => {
  await expect(tickAt('2030-06-12T03:00:00Z', options as never)).rejects.toMatchObject({
    code: 'CONFIG_INVALID',
    message: expect.stringContaining(message),
  })
})
