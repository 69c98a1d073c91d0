/** Argument checks that throw OPTION_INVALID. */

import { argumentChecks, type Check, OptionProblems } from '@hearsay/runtime/internal'
import { RingError } from './errors.ts'

export const { invalidCall, assertOptionsObject, assertKnownOptions } = argumentChecks(
  (message) => new RingError('OPTION_INVALID', message),
)

/** Throws for the first value that fails its check. Values without a check, and those that are not set, are skipped. */
export function assertValues(call: string, values: object, checks: Readonly<Record<string, Check>>): void {
  const problems = new OptionProblems()
  for (const name in checks) {
    const check = checks[name]!
    const value: unknown = Object(values)[name]
    if ((value !== undefined && value !== null) || check.isRequired) check(problems, value, name)
  }
  const [first] = problems.all
  if (first) throw invalidCall(call, `got an invalid value: ${first.path} ${first.message}`)
}
