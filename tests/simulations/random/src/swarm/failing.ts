/** Shrinks a failing seed's fault plan, and describes the failure. */
import { shrink, type Violation } from '@hearsay/simulator'
import type { Case } from './case.ts'
import { guarded, runCase } from './run.ts'
import { trial } from './trial.ts'

/** Shrinks a failing case while it violates the same invariant. Returns `undefined` if no smaller case does. */
export function shrinkCase(each: Case, checker: string, trials: number): Case | undefined {
  const start = { nodes: each.nodes, plan: each.plan }
  const least = shrink(
    start,
    (scenario) => {
      // A smaller plan ends sooner, but no other field of the case depends on it.
      const smaller = { ...each, ...scenario }
      // A determinism violation needs two runs to compare. Any other violation shows in a single run.
      const { violations } = checker === 'determinism' ? runCase(smaller) : guarded(() => trial(smaller))
      return violations.some((violation) => violation.checker === checker)
    },
    { trials },
  )
  return least === start ? undefined : { ...each, ...least }
}

/** Formats a violation for printing. */
export const describeBreak = (seed: number, { checker, atMs, node, what }: Violation): string =>
  `seed ${seed} broke ${checker} at ${atMs.toFixed(3)} ms${node ? `, ${node}` : ''}: ${what}`
