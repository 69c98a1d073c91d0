/** Calls the function of an `update` or `cas`, and rejects a result that would lose an edit or undo other writes. */
import { isThenable, shown } from '@hearsay/runtime/internal'
import { KvError } from '../contract/errors.ts'
import type { TypeRules } from '../rules/type-rules.ts'
import { Draft, draftOf, EDIT_THE_ARGUMENT, UpdateCall, WRITE_A_COPY, within } from '../values/drafts.ts'

type UpdateFunction = (argument: never) => unknown

/** An attempt to write a key of a built-in type. */
export interface Attempt {
  readonly key: string
  readonly rules: TypeRules
  readonly call: UpdateCall
  /** Whether the caller has asked to replace the stored value with a copy, whatever that removes. */
  readonly mayReplace: boolean
}

/** Returns `fn(argument)`, as a native promise if it is asynchronous. Without `call`, its edits are not tracked. */
export function invoke(fn: UpdateFunction, argument: unknown, call?: UpdateCall): unknown {
  const given = call && argument ? new Proxy(argument, new Draft(call, argument, true, false)) : argument
  const output = within(call, fn, given as never)
  // Promises from other realms and libraries are not instances of `Promise`.
  return isThenable(output) ? Promise.resolve(output) : output
}

/** Returns the state that `fn` wants to store, or a promise of it. Throws or rejects with VALUE_INVALID. */
export function runUpdateFunction(fn: UpdateFunction, attempt: Attempt): unknown {
  const { call } = attempt
  let output: unknown
  try {
    output = invoke(fn, call.argument, call)
  } finally {
    call.isFinished = !(output instanceof Promise)
  }
  if (!(output instanceof Promise)) return checked(fn, attempt, output)
  return output
    .finally(() => {
      call.isFinished = true
    })
    .then((result) => checked(fn, attempt, result))
}

const rejection = (key: string, problem: string): KvError =>
  new KvError('VALUE_INVALID', `${shown(key)}: nothing was written, because the update function ${problem}`)

function checked(fn: UpdateFunction, attempt: Attempt, output: unknown): unknown {
  const { key, call } = attempt
  const draft = draftOf(output)
  draft?.use()
  if (call.unusedCount > 0)
    throw rejection(
      key,
      "discarded the result of set, add, delete or clear. Values are immutable: return the result, as in (map) => map.set('a', 1).set('b', 2).",
    )
  const state = draft?.state ?? output
  if (draft?.isOfArgument && draft.isEdit && draft.call !== call)
    throw rejection(key, `returned an edit from another call. ${EDIT_THE_ARGUMENT}`)
  if (!(draft?.isOfArgument && draft.call === call) && removesLaterWrites(attempt, state))
    throw rejection(
      key,
      `returned a copy that lacks some of the stored data. ${EDIT_THE_ARGUMENT} To restore a saved value, call kv.mergeIn(name, type, saved).`,
    )
  const writesNothing = state === call.argument || state === undefined || state === null
  return call.objects && (writesNothing || call.hasWrittenBack) ? afterTrial(fn, attempt, state) : state
}

/** Whether `state` is a copy of a stored value, and storing it would remove data that the key has now. */
function removesLaterWrites({ rules: { stateClass, traits }, call, mayReplace }: Attempt, state: unknown): boolean {
  // A value of another type is rejected when it is written.
  if (mayReplace || call.argument === undefined || state === call.argument || !(state instanceof stateClass!))
    return false
  return (Object.isFrozen(state) || !!traits.wasStored?.(state)) && !!traits.removesAny?.(call.argument, state)
}

/**
 * Returns `state`, unless the function assigns to the frozen objects that it reads. Outside strict mode, JavaScript
 * ignores that, so only a trial run on mutable copies reveals it. The first run does not get copies, because programs
 * compare these objects with those from `get()`.
 */
function afterTrial(fn: UpdateFunction, { key, call }: Attempt, state: unknown): unknown {
  const trial = new UpdateCall(call.argument, undefined, true)
  const verdict = (): unknown => {
    trial.isFinished = true
    if (trial.hasAssigned) throw rejection(key, `changed or returned a stored object, which is frozen. ${WRITE_A_COPY}`)
    return state
  }
  let output: unknown
  try {
    output = invoke(fn, call.argument, trial)
  } catch {
    // The first run has succeeded, and a trial decides only whether the function assigns.
  }
  return output instanceof Promise ? output.then(verdict, verdict) : verdict()
}
