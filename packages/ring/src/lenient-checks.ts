/** Checks of arguments that warn instead of throwing. */

import type { ProblemLogger } from '@hearsay/runtime'
import { type Check, OptionProblems, warnOfIgnored } from '@hearsay/runtime/internal'

/** Warns of each value that fails its check. Values without a check, and those that are not set, are skipped. */
export function warnOfInvalid(
  logger: Pick<ProblemLogger, 'warn'> | undefined,
  call: string,
  values: object,
  checks: Readonly<Record<string, Check>>,
): void {
  const problems = new OptionProblems()
  for (const [name, check] of Object.entries(checks)) {
    const value: unknown = Reflect.get(Object(values), name)
    if ((value !== undefined && value !== null) || check.isRequired) check(problems, value, name)
  }
  for (const { path, message } of problems.all)
    warnOfIgnored(logger, call, `may not do what is meant: ${path} ${message}`)
}
