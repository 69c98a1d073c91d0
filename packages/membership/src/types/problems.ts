/** Problems that a member reports about itself. */
import type { ProblemFields } from '@hearsay/runtime'

/** A problem with this member that needs an operator's attention. It is also logged. */
export interface MemberProblem {
  /** The warning code, as logged. See `docs/reference/errors.md`. */
  readonly code: ProblemFields['code']
  /** Describes the problem and its remedy. */
  readonly message: string
}

/** The warning code for two live members with the same name. */
export const nameInUse: Pick<MemberProblem, 'code'> = { code: 'HEARSAY_NAME_IN_USE' }
