/** Checks that each mutant violates its invariants in a case that the unmodified code passes. */
import type { Tally } from '../command-line/tally.ts'
import type { CaseId, Mutant } from './mutant.ts'
import type { Outcome, Runner } from './program.ts'

export async function replay(
  simulation: string,
  mutants: readonly Mutant[],
  runner: Runner,
  tally: Tally,
): Promise<void> {
  const cases = new Map<string, CaseId>()
  for (const { name, invariants, seed, scenario } of mutants) {
    const label = scenario ? `${scenario}, seed ${seed}` : `seed ${seed}`
    cases.set(label, { seed, scenario })
    const outcome = await runner.run({ simulation, seed, scenario, mutant: name, invariants })
    const title = `${simulation}: "${name}" violates ${invariants.join(', ')} (${label})`
    if ('violated' in outcome && invariants.every((each) => outcome.violated.includes(each))) tally.pass(title)
    else tally.fail(title, described(outcome))
  }
  // Last and in the same process, so that it also fails if a mutant has damaged state that outlives a run.
  for (const [label, id] of cases) {
    const outcome = await runner.run({ simulation, ...id })
    const title = `${simulation}: unmodified code passes (${label})`
    if ('violated' in outcome && outcome.violated.length === 0) tally.pass(title)
    else tally.fail(title, described(outcome))
  }
}

const described = (outcome: Outcome): string =>
  'aborted' in outcome ? `the run ${outcome.aborted}` : `the run violated ${outcome.violated.join(', ') || 'nothing'}`
