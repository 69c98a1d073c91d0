// Goal: `runOnce` has a tick for each time at which a scheduler fires, and a late timer keeps its tick. Method: the
// package `cron`, which `@nestjs/schedule` uses, lists its times across changes of daylight saving time.
import { createRequire } from 'node:module'
import { createLeases, memoryLeases } from '@hearsay/lease'
import { CronExpression } from '@nestjs/schedule'
import { expect, it } from 'vitest'

interface CronTime {
  getNextDateFrom(start: Date, timeZone: string): { toMillis(): number }
}
const require = createRequire(createRequire(import.meta.url).resolve('@nestjs/schedule'))
const { CronTime } = require('cron') as { CronTime: new (cron: string, timeZone: string) => CronTime }

const expressions = new Set([...Object.values(CronExpression), '30 2 * * *', '15 1,2,3 * * *', '0 0 1,15 * fri'])
const TIMES = 6
const LATE_MS = 500

// `cron` fires this expression twice at the quarter past that repeats in autumn. `runOnce` treats a time of day as one
// tick.
const repeated = (at: string): string[] => [`15 1,2,3 * * * at ${at}:00.000Z: false,false`]

it.each<readonly [string, string, readonly string[]]>([
  ['Europe/Berlin', '2024-03-30T23:30:00Z', []],
  ['Europe/Berlin', '2024-10-26T23:30:00Z', repeated('2024-10-27T01:15')],
  ['America/New_York', '2024-03-10T05:30:00Z', []],
  ['America/New_York', '2024-11-03T04:30:00Z', repeated('2024-11-03T06:15')],
])('runOnce runs the job each time a named NestJS schedule fires, in %s from %s', async (timeZone, start, expected) => {
  const disagreements: string[] = []
  for (const cron of expressions) {
    let nowMs = Date.parse(start)
    const system = {
      now: () => performance.now(),
      wallNow: () => nowMs,
      random: Math.random,
      arm(delayMs: number, run: () => void) {
        const timer = setTimeout(run, delayMs)
        return () => clearTimeout(timer)
      },
    }
    const store = memoryLeases()
    const schedule = new CronTime(cron, timeZone)
    for (let count = 0; count < TIMES; count++) {
      const firesAt = schedule.getNextDateFrom(new Date(nowMs), timeZone).toMillis()
      const ran: boolean[] = []
      for (nowMs of [firesAt, firesAt + LATE_MS])
        ran.push((await createLeases({ store, system }).runOnce('job', () => {}, { cron, timeZone })).ran)
      if (`${ran}` !== 'true,false') disagreements.push(`${cron} at ${new Date(firesAt).toISOString()}: ${ran}`)
    }
  }
  expect(disagreements).toEqual(expected)
})
