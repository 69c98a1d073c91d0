// Goal: --seeds, --from and --minutes select the documented seeds.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { SeedBudget } from '../src/command-line/seed-budget.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

/** Returns the seeds of a simulation with a default of two, whose start-up and runs take ten seconds each. */
function seedsOf(values: ConstructorParameters<typeof SeedBudget>[0]): number[] {
  let nowMs = 0
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  const budget = new SeedBudget(values, 2)
  nowMs += 10_000
  return Array.from(budget, (seed) => {
    nowMs += 10_000
    return seed
  })
}

describe('a seed budget', () => {
  it.each([
    ['uses the default count without options', {}, [1, 2]],
    ['exceeds the default count while time remains', { minutes: '0.75', from: '7' }, [7, 8, 9, 10]],
    ['ends at an explicit count although time remains', { minutes: '5', seeds: '3' }, [1, 2, 3]],
    ['runs one seed although the time has passed', { minutes: '0.01' }, [1]],
  ])('%s', (_, values, expected) => {
    expect(seedsOf(values)).toEqual(expected)
  })

  it('prints a random first seed, which differs between runs', () => {
    const log = vi.spyOn(console, 'log').mockImplementation(() => {})
    const [first] = seedsOf({ from: 'random' })
    expect(log.mock.calls).toEqual([[`Random first seed: --from ${first}`]])
    expect(seedsOf({ from: 'random' })[0]).not.toBe(first)
  })

  it('shortens the last block to the count', () => {
    const budget = new SeedBudget({ seeds: '5' }, 1)
    expect(Array.from(budget.blocks(3), ({ seed, count }) => `${seed}+${count}`)).toEqual(['1+3', '4+2'])
    expect(budget.usedCount).toBe(5)
  })
})
