// Tests the state machine driver with a scripted machine and a manual clock.
import { expect, it } from 'vitest'
import type { DeadlineInput } from '../src/machines/driver.ts'
import { Driver } from '../src/machines/driver.ts'

type Input = DeadlineInput | { readonly kind: 'ask'; readonly count: number }

/**
 * Starts a driver whose machine emits the requested number of effects and has deadlines at the times in `deadlines`.
 */
function start() {
  const log: string[] = []
  const timers = new Map<object, { at: number; callback: () => void }>()
  const clock = { now: 0, deadlines: [] as number[], onEffect: (_effect: number) => {} }
  const driver = new Driver<Input, number>(
    {
      handle(input, now) {
        if (input.kind === 'deadline') log.push(`deadline ${clock.deadlines.shift()} at ${now}`)
        else log.push(`ask ${input.count}`)
        return input.kind === 'ask' ? Array.from({ length: input.count }, (_, index) => index) : []
      },
      nextDeadline: () => (clock.deadlines.length > 0 ? { at: clock.deadlines[0]! } : undefined),
    },
    {
      perform(effect) {
        log.push(`effect ${effect}`)
        clock.onEffect(effect)
      },
      afterEffects: () => void log.push('done'),
    },
    {
      now: () => clock.now,
      arm(delayMs, callback) {
        const timer = { at: clock.now + delayMs, callback }
        timers.set(timer, timer)
        return () => void timers.delete(timer)
      },
    },
  )
  /** Fires the timers that are due at `now`, `earlyMs` ahead of time. */
  const pass = (now: number, earlyMs = 0): void => {
    clock.now = now - earlyMs
    for (const timer of [...timers.values()]) if (timer.at <= now && timers.delete(timer)) timer.callback()
  }
  return { clock, driver, log, pass, armedFor: () => [...timers.values()].map(({ at }) => at) }
}

it('Driver performs all effects of an input before handling the next input', () => {
  const { clock, driver, log } = start()
  clock.onEffect = (effect) => {
    if (effect === 0) driver.input({ kind: 'ask', count: 0 })
  }
  driver.input({ kind: 'ask', count: 2 })
  expect(log).toEqual(['ask 2', 'effect 0', 'effect 1', 'done', 'ask 0', 'done'])
})

it('Driver.handle returns the effects of the input', () => {
  const { driver, log } = start()
  expect(driver.handle({ kind: 'ask', count: 2 })).toEqual([0, 1])
  expect(log).toEqual(['ask 2', 'effect 0', 'effect 1', 'done'])
})

it('Driver submits every expired deadline, and none early', () => {
  const { clock, driver, log, pass, armedFor } = start()
  clock.deadlines = [10, 20, 30]
  driver.handle({ kind: 'ask', count: 0 })
  log.length = 0
  pass(10, 0.5)
  expect(log).toEqual([])
  expect(armedFor()).toEqual([10])
  pass(25)
  expect(log).toEqual(['deadline 10 at 25', 'done', 'deadline 20 at 25', 'done'])
  expect(armedFor()).toEqual([30])
})

it('Driver moves the timer for a postponed deadline only once after each expiry, and not if it is overdue', () => {
  const { clock, driver, pass, armedFor } = start()
  const postpone = (...deadlines: number[]): number[] => {
    clock.deadlines = deadlines
    driver.input({ kind: 'ask', count: 0 })
    return armedFor()
  }
  postpone(10, 20)
  pass(10)
  expect(postpone(20)).toEqual([20])
  expect(postpone(30)).toEqual([30])
  expect(postpone(40)).toEqual([30])
  pass(30)
  clock.now = 45
  expect(postpone(50)).toEqual([40])
})

it('Driver performs no further effects once stopped, even partway through an input', () => {
  const { clock, driver, log, armedFor } = start()
  clock.deadlines = [10]
  clock.onEffect = () => driver.stop()
  driver.input({ kind: 'ask', count: 3 })
  driver.input({ kind: 'ask', count: 3 })
  expect(log).toEqual(['ask 3', 'effect 0', 'done'])
  expect(armedFor()).toEqual([])
})

it('Driver propagates an error and still handles the next input', () => {
  const { clock, driver, log } = start()
  clock.onEffect = () => {
    throw new Error('broken')
  }
  expect(() => driver.input({ kind: 'ask', count: 1 })).toThrow('broken')
  driver.input({ kind: 'ask', count: 0 })
  expect(log).toEqual(['ask 1', 'effect 0', 'ask 0', 'done'])
})
