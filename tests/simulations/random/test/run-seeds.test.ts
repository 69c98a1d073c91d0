// Goal: a whole-node simulation reports every failing seed with a command that replays it, and runs the other seeds.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { type CommandLine, type RunResult, runSeeds, type Simulation } from '../src/harness/run-seeds.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

const passed: RunResult = { violations: [], counts: { calls: 2 }, digest: 'same' }
const failed: RunResult = { ...passed, violations: [{ checker: 'no-loss', atMs: 1500, node: undefined, what: 'a\nb' }] }

async function outputOf(values: CommandLine['values'], ...variants: Simulation[]) {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  const status = await runSeeds({ name: 'toy', usage: '', values }, ...variants)
  return { status, lines: log.mock.calls.flat() }
}

describe('the command of a whole-node simulation', () => {
  it('reports a violation with its replay, and ends with the totals of all variants', async () => {
    const { status, lines } = await outputOf(
      { from: '7', seeds: '2' },
      { command: 'toy --level a', trial: async (seed) => (seed === 7 ? failed : passed) },
      { command: 'toy --level b', trial: async () => passed },
    )
    expect(lines.slice(0, 4)).toEqual([
      'FAIL npm run simulate -- toy --level a --seed 7\n  no-loss at 1.500 s: a\n  b',
      'ok   toy --level b --seed 7',
      'ok   toy --level a --seed 8',
      'ok   toy --level b --seed 8',
    ])
    expect([status, lines.at(-1)]).toEqual([1, '\n3 passed, 1 failed'])
  })

  const fail = (): never => {
    throw new Error('broken')
  }
  it.each([
    ['throws', fail],
    ['leaves a rejection unhandled', () => void Promise.reject(new Error('broken'))],
    ['throws in a callback', () => process.nextTick(fail)],
  ])('reports a run that %s, and continues with the next seed', async (_, misbehave) => {
    const trial = async (seed: number) => {
      if (seed === 1) misbehave()
      return passed
    }
    const { lines } = await outputOf({ seeds: '2' }, { command: 'toy', trial })
    expect(lines[0]).toMatch(/^FAIL npm run simulate -- toy --seed 1\n {2}no-exception: Error: broken/)
    expect(lines.at(-1)).toBe('\n1 passed, 1 failed')
  })

  it('reports a seed whose runs differ with a command that runs it twice', async () => {
    let runCount = 0
    const simulation = { command: 'toy', trial: async () => ({ ...passed, digest: `${runCount++ % 2}` }) }
    const { lines } = await outputOf({ from: '5', seeds: '1' }, simulation)
    expect(lines[0]).toBe(
      'FAIL npm run simulate -- toy --from 5 --seeds 1\n  determinism: two runs have the digests 0 and 1',
    )
  })

  it('prints the details of a single seed, and returns 0 if it passes', async () => {
    const simulation = { command: 'toy', trial: async () => passed, details: () => ['trace'] }
    const { status, lines } = await outputOf({ seed: '3' }, simulation)
    expect([status, ...lines.slice(0, 3)]).toEqual([0, 'trace', 'digest same', 'ok   toy --seed 3'])
  })
})
