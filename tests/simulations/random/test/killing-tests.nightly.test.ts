// Goal: a test kills a mutant only by a failed assertion. Method: a real mutant of the store, and variants of it.
import { afterEach, expect, it, vi } from 'vitest'
import { Tally } from '../src/command-line/tally.ts'
import { runKillingTests, type TestedMutant } from '../src/mutants/killing-tests.ts'
import { code, markedSources } from '../src/mutants/mutant.ts'
import { storeMutants } from '../src/mutants/store.ts'

const mutant = storeMutants.find(({ at }) => at === 'greater-count')!

afterEach(() => {
  vi.restoreAllMocks()
})

function outputOf(...mutants: TestedMutant[]): string[] {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  runKillingTests('kv', mutants, markedSources(), new Tally())
  return log.mock.calls.flat()
}

it('a mutant is killed by a failed assertion, but not if it passes the test or throws', () => {
  const harmless = { ...mutant, change: code('Math.max(b.added, a.added)') }
  const throwing = { ...mutant, change: code('a.missing.added') }
  expect(outputOf(mutant, harmless, throwing)).toEqual([
    expect.stringMatching(/^ok /),
    expect.stringMatching(/^FAIL .*the test passed$/s),
    expect.stringMatching(/^FAIL .*TypeError/s),
    expect.stringMatching(/^ok .*unmodified code passes/),
  ])
})

it('a test that does not exist kills no mutant, and does not pass', () => {
  const failure = expect.stringMatching(/^FAIL .*did not run/s)
  expect(outputOf({ ...mutant, title: 'no such test' })).toEqual([failure, failure])
})
