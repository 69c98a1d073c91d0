// Goal: an invalid command line prints one sentence and exits with 2, since 1 means a violated invariant. Method:
// commands with invalid values; random cases, complete and with each field missing.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { faultKinds } from '@hearsay/simulator/src/faults/plan.ts'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { readCaseText } from '../src/command-line/case-text.ts'
import { UsageError } from '../src/command-line/usage-error.ts'
import { run as epidemics } from '../src/epidemics/command.ts'
import { main } from '../src/main.ts'
import { run as mutants } from '../src/mutants/command.ts'
import { run as replay } from '../src/replay/command.ts'
import { runAll, run as sample } from '../src/sample/command.ts'
import { drawCase } from '../src/swarm/case.ts'
import { caseForm } from '../src/swarm/case-form.ts'
import { run as swarm } from '../src/swarm/command.ts'

const commands = { epidemics, mutants, replay, sample, swarm }
const load = async (name: string) => ({ run: commands[name as keyof typeof commands] })

afterEach(() => {
  vi.restoreAllMocks()
})

describe('an invalid command line', () => {
  it.each([
    ['swarm', '--seeds', 'abc'],
    ['swarm', '--seeds', '0'],
    ['swarm', '--seeds', ''],
    ['swarm', '--from', '1e300'],
    ['swarm', '--minutes', '0'],
    ['swarm', '--minutes', 'x'],
    ['swarm', '--nodes', '1'],
    ['swarm', '--profile', 'x'],
    ['swarm', '--nobody', 'knows'],
    ['replay', '--seed', 'x'],
    ['replay', '--seed', ''],
    ['replay', '--seed', '1', '--profile', 'x'],
    ['replay', '--seed', '1', '--from', 'x'],
    ['replay', '--seed', '1', '--to', '-1'],
    ['replay', '--seed', '1', '--shrink', 'x'],
    ['replay', '--case', '{bad'],
    ['replay', '--case', '@nofile'],
    ['replay', '--case', '{"seed":1}'],
    ['replay', '--case', 'null'],
    ['mutants', '--of', 'x'],
    ['mutants', '--of', 'toString'],
    ['mutants', '--only', 'nobody is called so'],
    ['sample', '--explore', 'x'],
    ['sample', '--only', 'no such simulation'],
    ['epidemics', '--share', '0'],
    ['epidemics', '--share', 'Infinity'],
    ['epidemics', '--workers', ''],
  ])('%s %s %s %s %s', async (...args) => {
    const told = vi.spyOn(console, 'error').mockImplementation(() => {})
    expect(await main(args, load)).toBe(2)
    expect(told).toHaveBeenCalledTimes(1)
    expect(told.mock.calls[0]).toEqual([expect.stringMatching(new RegExp(`^simulate ${args[0]}: .`))])
  })

  it('makes the built program exit with status 2', async () => {
    const program = join(import.meta.dirname, '../src/main.mjs')
    const [status, told] = await new Promise<[unknown, string]>((resolve) => {
      execFile(process.execPath, [program, 'swarm', '--seeds', 'abc'], (error, _, stderr) =>
        resolve([error?.code, stderr]),
      )
    })
    expect([status, told]).toEqual([2, 'simulate swarm: --seeds must be a whole number from 1 on, not "abc"\n'])
  })
})

describe('the sample of simulations', () => {
  it('continues after a run that fails or throws, and prints the output of only those', async () => {
    const log = vi.spyOn(console, 'log').mockImplementation(() => {})
    const exit = async ([status]: readonly string[]) => {
      console.error(`output ${status}`)
      return Number(status)
    }
    const runs = [{ line: 'exit 1' }, { line: 'crash' }, { line: 'exit 0' }]
    expect(await runAll(runs, { exit, crash: () => Promise.reject(new Error('broken')) })).toBe(1)
    expect(log.mock.calls.flat()).toEqual([
      'FAIL npm run simulate -- exit 1\n  output 1',
      expect.stringContaining('FAIL npm run simulate -- crash\n  Error: broken'),
      expect.stringMatching(/^ok {3}exit 0 .*$/),
      '\n1 passed, 2 failed',
    ])
  })

  it('names each failing seed of a range by the command that replays it', async () => {
    const log = vi.spyOn(console, 'log').mockImplementation(() => {})
    const nodes = async () => {
      for (const text of [
        'FAIL nodes --seed 4\n  lost',
        'ok   nodes --seed 5',
        'FAIL nodes --seed 6',
        '1 passed, 2 failed',
      ])
        console.log(text)
      return 1
    }
    await runAll([{ line: 'nodes --from 4 --seeds 3' }], { nodes })
    expect(log.mock.calls.flat()).toEqual([
      expect.stringMatching(/^FAIL nodes --seed 4\s+lost\s*$/),
      'FAIL nodes --seed 6',
      '\n0 passed, 2 failed',
    ])
  })
})

describe('a simulation case', () => {
  const seeds = Array.from({ length: 200 }, (_, seed) => seed)
  const cases = seeds.map((seed) => drawCase(seed, { profile: 'mixed', maxNodes: 20 }))
  const read = (text: string) => () => readCaseText(text, caseForm)

  it('round-trips through JSON', () => {
    for (const each of cases) {
      const text = JSON.stringify(each)
      expect(read(text)()).toEqual(JSON.parse(text))
    }
  })

  it('is rejected when a field is missing', () => {
    const [each] = cases
    for (const name of Object.keys(each!))
      expect(read(JSON.stringify({ ...each, [name]: undefined }))).toThrow(UsageError)
  })

  it('is rejected when a fault lacks a field other than the optional restart time', () => {
    const faults = cases.flatMap(({ plan }) => plan)
    expect(new Set(faults.map(({ kind }) => kind)).size).toBe(faultKinds.length)
    const [each] = cases
    for (const fault of faults)
      for (const name of Object.keys(fault).filter((name) => name !== 'downMs'))
        expect(read(JSON.stringify({ ...each, plan: [{ ...fault, [name]: undefined }] }))).toThrow(UsageError)
  })
})
