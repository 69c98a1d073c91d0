import { describe, expect, it } from 'vitest'
import { backgroundClock, nodeClock } from '../src/time/system.ts'

const heldTimers = (): number => process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length

describe('a timer', () => {
  it.each([
    { name: 'nodeClock', system: nodeClock, hold: undefined, holds: true },
    { name: 'nodeClock', system: nodeClock, hold: false, holds: false },
    { name: 'backgroundClock', system: backgroundClock, hold: undefined, holds: false },
    { name: 'backgroundClock', system: backgroundClock, hold: true, holds: true },
  ])('of $name with hold $hold keeps the process alive: $holds', ({ system, hold, holds }) => {
    const before = heldTimers()
    const disarm = system.arm(60_000, () => {}, hold)
    expect(heldTimers() - before).toBe(holds ? 1 : 0)
    disarm()
    expect(heldTimers()).toBe(before)
  })
})
