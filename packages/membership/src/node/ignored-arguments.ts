/** Warns of the arguments of a member's calls that have no effect. */
import type { ProblemLogger } from '@hearsay/runtime'
import { hasMethods, warnOfIgnored } from '@hearsay/runtime/internal'
import type { Delegate } from '../io/delegates.ts'

/** The name of the object that the application calls. */
export type Receiver = 'node' | 'memberlist'

/** Warns of a filter passed to `members()`. Other values come from using the method as a callback. */
export function warnOfMemberFilter(logger: ProblemLogger | undefined, receiver: Receiver, filter: unknown): void {
  if (
    typeof filter === 'string' ||
    typeof filter === 'function' ||
    (Object(filter) === filter && filter?.constructor === Object)
  )
    warnOfIgnored(
      logger,
      `${receiver}.members()`,
      "ignores its argument: use members().filter(({ status }) => status === 'alive')",
    )
}

const hooks: readonly (keyof Delegate)[] = [
  'attach',
  'onMessage',
  'localState',
  'mergeRemoteState',
  'keepsUp',
  'needsState',
  'alive',
  'merge',
  'meta',
  'pingPayload',
  'onPing',
  'conflict',
]

/** Warns of a delegate that has methods but no hook. Beside a hook, other methods may be its helpers. */
export function warnOfMissingHooks(logger: ProblemLogger | undefined, delegate: Delegate): void {
  const methods = Object.keys(delegate).filter((name) => hasMethods(delegate, name))
  if (methods.length > 0 && !hooks.some((hook) => hasMethods(delegate, hook)))
    warnOfIgnored(logger, 'memberlist.use()', `ignores ${methods.join(', ')}: the hooks are ${hooks.join(', ')}`)
}
