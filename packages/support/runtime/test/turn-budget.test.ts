import { describe, expect, it } from 'vitest'
import { TurnBudget, type TurnLimits } from '../src/time/turn-budget.ts'

/** A budget on a clock and an event loop that the test advances. */
function manualBudget(limits: TurnLimits) {
  const clock = { nowMs: 0, reads: 0 }
  const waiting: (() => void)[] = []
  const now = (): number => {
    clock.reads++
    return clock.nowMs
  }
  const budget = new TurnBudget({ now, afterIo: (run) => void waiting.push(run) }, limits)
  const endTurn = (): void => {
    for (const run of waiting.splice(0)) run()
  }
  return { budget, clock, endTurn }
}

describe('TurnBudget', () => {
  it('makes steps wait from the end of its time to the end of the turn, and then starts anew', async () => {
    const { budget, clock, endTurn } = manualBudget({ maxMs: 10 })
    expect(budget.step()).toBeUndefined()
    clock.nowMs = 9
    expect(budget.step()).toBeUndefined()
    clock.nowMs = 10
    const order: string[] = []
    const resumed = budget.step()!.then(() => order.push('resumed'))
    await new Promise((resolve) => setImmediate(resolve))
    order.push('turn ended')
    endTurn()
    await resumed
    expect(order).toEqual(['turn ended', 'resumed'])

    expect(budget.step()).toBeUndefined()
    clock.nowMs = 19
    expect(budget.step()).toBeUndefined()
  })

  it('limits the steps of each turn although no time passes', () => {
    const { budget, endTurn } = manualBudget({ maxMs: 10, maxSteps: 2 })
    const waits = (): boolean[] => Array.from({ length: 5 }, () => budget.step() !== undefined)
    expect(waits()).toEqual([false, false, false, true, true])
    endTurn()
    expect(waits()).toEqual([false, false, false, true, true])
  })

  it('stays spent between two reads of the clock', () => {
    const { budget, clock } = manualBudget({ maxMs: 10, stepsPerClockRead: 3 })
    budget.step()
    clock.nowMs = 50
    expect(Array.from({ length: 5 }, () => budget.step() !== undefined)).toEqual([false, false, true, true, true])
    expect(clock.reads).toBe(2)
  })
})
