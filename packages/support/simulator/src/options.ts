import { type Checks, checkOptions, type ErrorFactory, OptionProblems, throwIfAny } from '@hearsay/runtime/internal'
import { SimulatorError } from './errors.ts'

export const badOption: ErrorFactory = (message) => new SimulatorError('BAD_OPTION', message)

/**
 * Throws `BAD_OPTION` if there are any `problems` or invalid options. Options are listed in the order in which they
 * were given.
 */
export function assertValidOptions<Options>(
  options: Options,
  checks: Checks<Options>,
  problems = new OptionProblems(),
): void {
  for (const [name, value] of Object.entries(problems.group(options, 'options') ?? {}))
    checkOptions(problems, { [name]: value }, checks)
  throwIfAny(problems, badOption)
}
