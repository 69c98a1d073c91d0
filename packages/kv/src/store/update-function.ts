/** Calls the function of an `update` or `cas`, and rejects a result that would lose an edit or undo other writes. */
import { isThenable, shown } from '@hearsay/runtime/internal'
import type { TypeRules } from '../rules/type-rules.ts'
import { KvError } from '../types/errors.ts'
import { createDraft, draftOf, EDIT_THE_ARGUMENT, stateOf, type UpdateCall, use, within } from '../values/drafts.ts'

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
  const output = within(call, fn, argument as never)
  // Promises from other realms and libraries are not instances of `Promise`.
  return isThenable(output) ? Promise.resolve(output) : output
}

/** Returns the state that `fn` wants to store, or a promise of it. Throws or rejects with VALUE_INVALID. */
export function runUpdateFunction(fn: UpdateFunction, attempt: Attempt): unknown {
  const { call } = attempt
  const argument = call.argument && createDraft(call, call.argument, true, false)
  let output: unknown
  try {
    output = invoke(fn, argument, call)
  } finally {
    call.isFinished = !(output instanceof Promise)
  }
  if (!(output instanceof Promise)) return checked(attempt, argument, output)
  return output
    .finally(() => {
      call.isFinished = true
    })
    .then((result) => checked(attempt, argument, result))
}

const rejection = (key: string, problem: string): KvError =>
  new KvError('VALUE_INVALID', `${shown(key)}: nothing was written, because the update function ${problem}`)

/** Whether a property was assigned to a draft, as in `map[name] = value`. */
const hasAddedProperty = (value: unknown): boolean =>
  draftOf(value) !== undefined && Object.keys(value as object).length > Object.keys(stateOf(value as object)).length

function checked(attempt: Attempt, argument: unknown, output: unknown): unknown {
  const { key, rules, call } = attempt
  const draft = draftOf(output)
  use(output)
  if (hasAddedProperty(argument) || hasAddedProperty(output))
    throw rejection(key, `assigned a property to a map, set, counter or register. ${EDIT_THE_ARGUMENT}`)
  if (call.unusedCount > 0)
    throw rejection(
      key,
      "discarded the result of set, add, delete or clear. Values are immutable: return the result, as in (map) => map.set('a', 1).set('b', 2).",
    )
  const state = draft?.state ?? output
  call.isReplacement = !draft?.isOfArgument
  if (draft?.isOfArgument && draft.isEdit && draft.call !== call)
    throw rejection(key, `returned an edit from another call. ${EDIT_THE_ARGUMENT}`)
  if (!(draft?.isOfArgument && draft.call === call) && removesLaterWrites(attempt, state))
    throw rejection(
      key,
      `returned a copy that lacks some of the stored data. ${EDIT_THE_ARGUMENT} To restore a saved value, call kv.mergeIn(name, type, saved).`,
    )
  const { stateClass, traits } = rules
  const result = state ?? call.argument
  // A value of another type is rejected when it is written.
  if (call.copies.hasLostChange((name) => (result instanceof stateClass! ? traits.bytesOf?.(result, name) : undefined)))
    throw rejection(
      key,
      'changed its copy of a value, and did not set it afterwards. Return map.set(name, value) or register.set(value) after the change. In a set, delete the element, change it, and add it again.',
    )
  return state
}

/** Whether `state` is a copy of a stored value, and storing it would remove data that the key has now. */
function removesLaterWrites({ rules: { stateClass, traits }, call, mayReplace }: Attempt, state: unknown): boolean {
  // A value of another type is rejected when it is written.
  if (mayReplace || call.argument === undefined || state === call.argument || !(state instanceof stateClass!))
    return false
  return (Object.isFrozen(state) || !!traits.wasStored?.(state)) && !!traits.removesAny?.(call.argument, state)
}
