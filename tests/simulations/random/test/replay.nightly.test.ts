// Goal: `replay` reproduces every failure that the swarm finds. Method: a counter in the traces, which grows from run
// to run, simulates a non-deterministic state machine.
import { Trace } from '@hearsay/simulator'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { run as replay } from '../src/replay/command.ts'
import { drawCase } from '../src/swarm/case.ts'
import { shrinkCase } from '../src/swarm/failing.ts'
import { runSeed } from '../src/swarm/run.ts'
import { trial } from '../src/swarm/trial.ts'

/** A seed that the swarm runs twice, as it does every sixteenth. */
const SEED = 16
const small = { profile: 'improved', maxNodes: 3 } as const

afterEach(() => {
  vi.restoreAllMocks()
})

/** Runs a command, and returns its output and exit status. */
async function outcome(command: typeof replay, ...args: string[]): Promise<{ status: number; lines: string[] }> {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  log.mockClear()
  const status = await command(args)
  return { status, lines: log.mock.calls.map(String).join('\n').split('\n') }
}

/** Makes every subsequent run produce a different trace. */
function differ(): void {
  let runs = 0
  vi.spyOn(Trace.prototype, 'hash').mockImplementation(() => `trace-${++runs}`)
}

describe('a run that is not deterministic', () => {
  it('is detected by the `swarm` and `replay` commands', async () => {
    differ()
    expect(runSeed(SEED, small).violations.map(({ checker }) => checker)).toEqual(['determinism'])
    const { status, lines } = await outcome(replay, '--seed', `${SEED}`, '--nodes', '3')
    expect(status).toBe(1)
    expect(lines[0]).toContain('determinism')
  })

  it('can be shrunk', () => {
    differ()
    expect(shrinkCase(drawCase(SEED, small), 'determinism', 20)!.plan).toEqual([])
  })

  it('is not reported as shrunk when no smaller case fails', async () => {
    vi.spyOn(Trace.prototype, 'hash').mockReturnValue('ever after').mockReturnValueOnce('once')
    const { status, lines } = await outcome(replay, '--seed', `${SEED}`, '--nodes', '3', '--shrink', '5')
    expect(status).toBe(1)
    expect(lines).not.toContain('shrunk:')
    expect(lines.at(-1)).toBe('no smaller case broke determinism in 5 trials at most')
  })
})

describe('a case that was shrunk', () => {
  it('is reported with its own events and trace', async () => {
    differ()
    const { lines } = await outcome(replay, '--seed', `${SEED}`, '--nodes', '3', '--shrink', '20')
    const [each, numbers] = lines.slice(-2) as [string, string]
    vi.restoreAllMocks()
    const { events, hash } = trial(JSON.parse(each))
    expect(hash).toMatch(/^[0-9a-f]{16}$/)
    expect(numbers).toContain(`${events} events, `)
    expect(JSON.parse(each).plan).toEqual([])
    expect(lines[lines.indexOf('shrunk:') - 2]).not.toBe(numbers)
  })
})
