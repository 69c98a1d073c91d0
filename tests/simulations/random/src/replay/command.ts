/** `npm run simulate -- replay`: repeats one swarm run, from its seed or from a printed case. */
import { parseArgs } from 'node:util'
import { readCaseText } from '../command-line/case-text.ts'
import { oneOf, wholeNumber, worldTime } from '../command-line/values.ts'
import { type Case, drawCase, profiles } from '../swarm/case.ts'
import { caseForm } from '../swarm/case-form.ts'
import { shrinkCase } from '../swarm/failing.ts'
import { runCase } from '../swarm/run.ts'
import type { TrialResult } from '../swarm/trial.ts'
import { Transcript } from './transcript.ts'

const usage = `npm run simulate -- replay [options]
  --seed S         the seed that the swarm named
  --profile NAME   … its profile (improved)
  --nodes MAX      … and its largest cluster (100)
  --case JSON      instead of these: a case as it was printed; @FILE for a file that holds it
  --shrink N       make the case smaller, in so many trials at most
  --from MS        write down everything from this time of the world on …
  --to MS          … until this one
  --about TEXT     … of what mentions this`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: 'string' },
      profile: { type: 'string', default: 'improved' },
      nodes: { type: 'string', default: '100' },
      case: { type: 'string' },
      shrink: { type: 'string' },
      from: { type: 'string' },
      to: { type: 'string' },
      about: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  })
  const { seed, case: text, about } = values
  if (values.help || (seed === undefined && text === undefined)) {
    console.log(usage)
    return values.help ? 0 : 2
  }
  const maxNodes = wholeNumber('nodes', values.nodes, 2)
  const profile = oneOf('profile', values.profile, profiles)
  const trials = values.shrink === undefined ? 0 : wholeNumber('shrink', values.shrink, 1)
  const from = values.from === undefined ? undefined : worldTime('from', values.from)
  const to = values.to === undefined ? undefined : worldTime('to', values.to)
  const each =
    text === undefined ? drawCase(wholeNumber('seed', seed!, 0), { profile, maxNodes }) : readCaseText(text, caseForm)
  const isTold = from !== undefined || to !== undefined || about !== undefined
  const result = runCase(each, {
    observers: isTold ? [new Transcript(from ?? 0, to ?? Number.POSITIVE_INFINITY, about)] : [],
  })
  tell(each, result)
  const [first] = result.violations
  if (!first) return 0
  if (trials > 0) tellSmaller(each, first.checker, trials)
  return 1
}

function tellSmaller(each: Case, checker: string, trials: number): void {
  const smaller = shrinkCase(each, checker, trials)
  if (!smaller) return console.log(`\nno smaller case broke ${checker} in ${trials} trials at most`)
  console.log('\nshrunk:')
  tell(smaller, runCase(smaller))
}

/** Prints a case with the violations and statistics of its run. */
function tell(each: Case, { violations, events, nodeHours, hash }: TrialResult): void {
  for (const { checker, atMs, node, what } of violations)
    console.log(`${atMs.toFixed(3)} ms  ${checker}  ${node ?? ''}  ${what}`)
  console.log(JSON.stringify(each))
  console.log(`${events} events, ${nodeHours.toFixed(2)} node-hours, trace ${hash}`)
}
