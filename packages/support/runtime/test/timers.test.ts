// Tests pauses, and the watch for clock jumps.
import { expect, it } from 'vitest'
import { nodeClock } from '../src/time/system.ts'
import { pause, watchClockJumps } from '../src/time/timers.ts'

it('many pauses on one signal all resolve when it aborts, without a listener leak warning', async () => {
  const warnings: Error[] = []
  const note = (warning: Error) => warnings.push(warning)
  process.on('warning', note)
  const stopped = new AbortController()
  const pauses = Array.from({ length: 20 }, () => pause(nodeClock, 60_000, stopped.signal))
  await pause(nodeClock, 1, stopped.signal)
  stopped.abort()
  await Promise.all([...pauses, pause(nodeClock, 60_000, stopped.signal)])
  process.off('warning', note)
  expect(warnings).toEqual([])
})

it('watchers of the clock wake the process once a second together, also with early timers, and report a jump once', () => {
  const timers: { readonly at: number; readonly run: () => void }[] = []
  let now = 0
  let offsetMs = 0
  const clock = {
    now: () => now,
    wallNow: () => now + offsetMs,
    arm(delayMs: number, run: () => void) {
      timers.push({ at: now + delayMs, run })
      return () => {}
    },
  }
  const jumps: number[] = []
  for (now of [120, 450, 810]) watchClockJumps(clock, () => jumps.push(now))
  const wakes = new Set<number>()
  for (let check = 0; check < 12; check++) {
    const { at, run } = timers.shift()!
    now = at - 1
    if (now > 1500) offsetMs = 60_000
    wakes.add(now)
    run()
  }
  expect([...wakes]).toEqual([999, 1999, 2999, 3999])
  expect(jumps).toEqual([1999, 1999, 1999])
})
