/** Checks that each mutant violates its invariants in cases that the unmodified code passes. */
import type { Tally } from '../command-line/tally.ts'
import type { CaseId, Mutant } from './mutant.ts'
import type { Outcome, Runner } from './program.ts'

/** The seeds that have caught a mutant, and the reason if it has not violated all of its invariants. */
interface Search {
  readonly seeds: readonly number[]
  readonly failure?: string
}

/** Tries up to `maxSeeds` seeds for each mutant. */
export async function replay(
  simulation: string,
  mutants: readonly Mutant[],
  maxSeeds: number,
  runner: Runner,
  tally: Tally,
): Promise<void> {
  const cases = new Map<string, CaseId>()
  for (const mutant of mutants) {
    const { name, invariants, scenario } = mutant
    const { seeds, failure } = await search(simulation, mutant, maxSeeds, runner)
    for (const seed of seeds) cases.set(labelOf(scenario, [seed]), { seed, scenario })
    const title = `${simulation}: "${name}" violates ${invariants.join(', ')}`
    if (failure === undefined) tally.pass(`${title} (${labelOf(scenario, seeds)})`)
    else tally.fail(title, failure)
  }
  // Last and in the same process, so that it also fails if a mutant has damaged state that outlives a run.
  for (const [label, id] of cases) {
    const outcome = await runner.run({ simulation, ...id })
    const title = `${simulation}: unmodified code passes (${label})`
    if ('violated' in outcome && outcome.violated.length === 0) tally.pass(title)
    else tally.fail(title, `the run ${described(outcome)}`)
  }
}

/** Runs consecutive seeds, beginning with the mutant's own, until each of its invariants has been violated. */
async function search(simulation: string, mutant: Mutant, maxSeeds: number, runner: Runner): Promise<Search> {
  const { name, scenario, seed: first } = mutant
  const last = first + maxSeeds - 1
  const seeds: number[] = []
  let invariants: readonly string[] = mutant.invariants
  for (let seed = first; seed <= last; seed++) {
    const outcome = await runner.run({ simulation, seed, scenario, mutant: name })
    if ('aborted' in outcome) return { seeds, failure: `seed ${seed} ${outcome.aborted}` }
    const remaining = invariants.filter((each) => !outcome.violated.includes(each))
    if (remaining.length < invariants.length) seeds.push(seed)
    if (remaining.length === 0) return { seeds }
    invariants = remaining
  }
  return { seeds, failure: `no seed from ${first} to ${last} violated ${invariants.join(', ')}` }
}

const labelOf = (scenario: string | undefined, seeds: readonly number[]): string =>
  `${scenario ? `${scenario}, ` : ''}${seeds.map((seed) => `seed ${seed}`).join(', ')}`

const described = (outcome: Outcome): string =>
  'aborted' in outcome ? outcome.aborted : `violated ${outcome.violated.join(', ')}`
