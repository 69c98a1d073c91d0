import { argumentChecks, hasMethods } from '@hearsay/runtime/internal'
import { MemberlistError } from '../errors.ts'
import type { Delegate } from '../io/delegates.ts'

export const { invalidCall, assertKnownOptions, assertNoSurplus } = argumentChecks(
  (message) => new MemberlistError('INVALID_ARGUMENT', message),
)

/** The name of the object that the application calls. */
export type Receiver = 'node' | 'memberlist'

/** Throws for a filter passed to `members()`. Other values come from using the method as a callback. */
export function assertNoMemberFilter(receiver: Receiver, filter: unknown): void {
  if (
    typeof filter === 'string' ||
    typeof filter === 'function' ||
    (Object(filter) === filter && filter?.constructor === Object)
  )
    throw invalidCall(
      `${receiver}.members()`,
      "takes no argument: use members().filter(({ status }) => status === 'alive')",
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

/** Throws for a delegate that has methods but no hook. Beside a hook, other methods may be its helpers. */
export function assertHooks(delegate: Delegate): void {
  const methods = Object.keys(delegate).filter((name) => hasMethods(delegate, name))
  if (methods.length > 0 && !hooks.some((hook) => hasMethods(delegate, hook)))
    throw invalidCall('memberlist.use()', `would never call ${methods.join(', ')}: the hooks are ${hooks.join(', ')}`)
}
