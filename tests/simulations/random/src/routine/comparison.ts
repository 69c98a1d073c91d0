/** Runs the same steps on two versions of the packages, and compares what each kind of step costs. */
import type { Violation } from '@hearsay/simulator'
import type { JournalResult } from '../harness/journal.ts'
import { seedOf } from '../statistics/random.ts'
import type { Cost, Costs } from './costs.ts'
import type { measuredRuns } from './measured-runs.ts'
import type { Variant } from './variant.ts'

const MAX_RATIO = 1.5
/** A difference of one packet, or of the interval at which the simulation polls, is below its resolution. */
const RESOLUTION: Cost = { bytes: 1400, waitMs: 50 }
/**
 * Two versions draw different random numbers, so a probe or a push/pull can fall into a step of only one of them. An
 * excess therefore counts only if it recurs in each of this many further runs, which have other timings.
 */
const REPEATS = 4

export interface Excess {
  readonly kind: string
  readonly measure: keyof Cost
}

export interface AcceptedCost extends Excess {
  /** The commit that is cheaper. An entry has no effect beside any other, so delete it with the next release. */
  readonly baseline: string
  readonly reason: string
}

/** The kinds of step that may cost more than the limit. */
const acceptedCosts: readonly AcceptedCost[] = [
  {
    kind: 'first start behind a load balancer',
    measure: 'waitMs',
    baseline: '9e50f358',
    reason: 'a member that has reached only starting backends asks again, since they lack the store',
  },
]

export type ComparedResult = Omit<JournalResult, 'digest'>

export interface Version {
  readonly name: string
  readonly measuredRuns: typeof measuredRuns
}

/** Returns the measures that exceed the limit, of the kinds that both runs have completed. */
export function excesses(subject: Costs, baseline: Costs): Excess[] {
  return Object.entries(subject).flatMap(([kind, cost]) =>
    (['bytes', 'waitMs'] as const).flatMap((measure) => {
      const before = baseline[kind]?.[measure] ?? Infinity
      const isOver = cost[measure] > MAX_RATIO * before && cost[measure] > before + RESOLUTION[measure]
      return isOver ? [{ kind, measure }] : []
    }),
  )
}

/** Returns the subject's result, with the comparison added. The baseline has to finish, but may violate invariants. */
export async function comparedRun(
  seed: number,
  variant: Variant,
  subject: Version,
  baseline: Version,
  accepted = acceptedCosts,
): Promise<ComparedResult> {
  const violations: Violation[] = []
  const lines: JournalResult['lines'][number][] = []
  const counts: Record<string, number> = {}
  const violate = (checker: string, what: string): unknown =>
    violations.push({ checker, atMs: 0, node: undefined, what })
  for (const [index, runSubject] of subject.measuredRuns.entries()) {
    const runBoth = async (timingSeed: number) =>
      [
        await runSubject(seed, timingSeed, variant),
        await baseline.measuredRuns[index]!(seed, timingSeed, variant),
      ] as const
    const [ours, theirs] = await runBoth(seed)
    violations.push(...ours.violations)
    lines.push(...ours.lines)
    const thrown = exceptionOf(theirs)
    if (thrown) violate('no-exception', `on ${baseline.name}: ${thrown.what.split('\n')[0]}`)
    // The sums of an unfinished run lack some steps.
    if (thrown || exceptionOf(ours)) continue
    for (const [kind, { bytes, waitMs }] of Object.entries(ours.costs)) {
      counts[`${kind}: bytes`] = bytes
      counts[`${kind}: bytes on ${baseline.name}`] = theirs.costs[kind]?.bytes ?? 0
      counts[`${kind}: ms`] = Math.round(waitMs)
      counts[`${kind}: ms on ${baseline.name}`] = Math.round(theirs.costs[kind]?.waitMs ?? 0)
    }
    const ofBaseline = accepted.filter((each) => each.baseline === baseline.name)
    let over = excesses(ours.costs, theirs.costs).filter((each) => !includes(ofBaseline, each))
    for (let repeat = 0; repeat < REPEATS && over.length > 0; repeat++) {
      const [again, againTheirs] = await runBoth(seedOf(`routine timing ${repeat}`, seed))
      violations.push(...again.violations.filter(({ checker }) => checker === 'no-exception'))
      if (exceptionOf(again) || exceptionOf(againTheirs)) continue
      const recurring = excesses(again.costs, againTheirs.costs)
      over = over.filter((each) => includes(recurring, each))
    }
    for (const { kind, measure } of over) {
      const text = ({ costs }: typeof ours): string =>
        `${Math.round(costs[kind]![measure]).toLocaleString('en-US')} ${measure === 'bytes' ? 'bytes' : 'ms'}`
      violate('no-regression', `${kind}: ${text(ours)} on ${subject.name}, ${text(theirs)} on ${baseline.name}`)
    }
  }
  return { violations, lines, counts }
}

const exceptionOf = ({ violations }: JournalResult): Violation | undefined =>
  violations.find(({ checker }) => checker === 'no-exception')

const includes = (list: readonly Excess[], { kind, measure }: Excess): boolean =>
  list.some((each) => each.kind === kind && each.measure === measure)
