/** Runs an experiment from its command line, writes its page and returns an exit status. */

import { figure } from '@hearsay/test-kit/reports/table.ts'
import { type ExperimentOptions, readOptions } from './options.ts'
import { type Evidence, holds, writeEvidence, writeFullReport } from './page.ts'
import { subjectOf } from './subjects.ts'
import { range, standing } from './verdict.ts'

/**
 * Runs an experiment. Returns 0 if all figures are within tolerance, and 1 if one is not or if encoding messages
 * changes a trace.
 */
export async function runExperiment(
  args: readonly string[],
  experiment: (options: ExperimentOptions) => Promise<Evidence>,
): Promise<number> {
  const options = readOptions(args)
  const started = performance.now()
  const evidence = await experiment(options)
  writeEvidence(options.pages, evidence)
  tell(evidence)
  console.log(`full report: ${writeFullReport(options.runs, evidence)}`)
  const subject = subjectOf(evidence.id)
  console.log(`${subject}: ${figure((performance.now() - started) / 1000)} s; ${options.pages}/${subject}.md`)
  return holds(evidence) ? 0 : 1
}

function tell({ id, checks, targets, bytes = [] }: Evidence): void {
  for (const check of checks) {
    const verdict = standing(check)
    if (verdict === 'OUTSIDE') console.log(`${id}: ${check.what}: ${figure(check.found)} is outside of ${range(check)}`)
  }
  const kept = checks.filter((check) => standing(check) !== 'OUTSIDE').length
  console.log(`${id}: ${kept} of ${checks.length} bands hold`)
  for (const { what, found, target, met } of targets)
    console.log(`${id}: ours, ${what}: ${figure(found)}, target ${target}: ${met ? 'reached' : 'missed'}`)
  for (const { cell, byReference, asBytes } of bytes)
    console.log(
      `${id}: ${cell} as bytes: ${byReference === asBytes ? 'the same trace' : `${asBytes} instead of ${byReference}`}`,
    )
}
