/**
 * Drafts: the argument of an update function, and the results of its edits. A draft is a shallow copy of an immutable
 * state that belongs to one call of the function. A state that was read from a store is frozen, and cannot be edited.
 */
import { KvError } from '../types/errors.ts'
import type { Iteration } from './iterations.ts'
import { OwnCopies } from './own-copies.ts'
import { isReadOf } from './shared-value.ts'

/** A store that may lack the cluster's values, because it has found its first peer only just now, or not yet. */
export interface Newcomer {
  readonly hasHadPeer: boolean
  /** The wall-clock time at which the store was created. */
  readonly startedAtMs: number
}

/** The entry that a lookup has found. A tombstone has no bytes. */
interface FoundEntry {
  readonly bytes: Uint8Array | undefined
  readonly isProvisional: boolean
}

/** The state of a built-in type. */
export interface Draftable {
  /** Returns another object with the same contents, in constant time. */
  shallowCopy(): this
}

export const EDIT_THE_ARGUMENT: string =
  'Edit the argument of the update function, and return the result: key.update((map) => map.set(name, value)).'

/** What one call of an update function has done, beyond returning its result. */
export class UpdateCall {
  readonly argument: Draftable | undefined
  readonly newcomer: Newcomer | undefined
  readonly copies: OwnCopies = new OwnCopies()
  isFinished = false
  /** Number of edit results that were neither edited further, nor inspected, nor returned. */
  unusedCount = 0
  /** Whether the function has set a value that was already stored. */
  hasRewrite = false
  /** The names of the entries with a deadline whose values the function has read by name. */
  expiringReads: Set<string> | undefined
  iterations: Iteration[] | undefined
  /** What the function of a newcomer has found by name, where the cluster may have a better value. */
  doubts: Map<string, FoundEntry | undefined> | undefined
  /** Whether the function has found that there are no entries at all. */
  hasFoundEmpty = false
  /** The names that the function has tried to remove but not found, or `all` if it has cleared an empty value. */
  missed: string[] | 'all' | undefined
  /** Whether the function has returned a value that does not derive from its argument. */
  isReplacement = false

  constructor(argument: Draftable | undefined, newcomer: Newcomer | undefined) {
    this.argument = argument
    this.newcomer = newcomer
  }
}

/** The call that is executing synchronously, to which edits of `empty()` belong. */
let running: UpdateCall | undefined

/** Returns `fn(argument)`, which runs as part of `call`, or of no call. */
export function within<Argument, Result>(
  call: UpdateCall | undefined,
  fn: (argument: Argument) => Result,
  argument: Argument,
): Result {
  const outer = running
  running = call
  try {
    return fn(argument)
  } finally {
    running = outer
  }
}

/** Runs code that an update function may trigger but that is not part of it, such as the listeners of another key. */
export const outsideUpdates = (run: () => void): void => within(undefined, run, undefined)

/** The property that holds the {@link Draft} of a draft, also for another copy of this package. */
const DRAFT = Symbol.for('hearsay.kv.draft')

/** The origin of a draft. */
interface Draft {
  readonly call: UpdateCall
  readonly state: object
  /** Whether the draft derives from the function's argument, as opposed to `empty()` or a decoded state. */
  readonly isOfArgument: boolean
  readonly isEdit: boolean
  isUnused: boolean
}

export function createDraft<State extends Draftable>(
  call: UpdateCall,
  state: State,
  isOfArgument: boolean,
  isEdit: boolean,
): State {
  if (isEdit) call.unusedCount++
  const draft: Draft = { call, state, isOfArgument, isEdit, isUnused: isEdit }
  return Object.defineProperty(state.shallowCopy(), DRAFT, { value: draft })
}

/** Returns the origin of a draft, or `undefined` for any other value. */
export const draftOf = (value: unknown): Draft | undefined =>
  (value as { readonly [DRAFT]?: Draft } | undefined | null)?.[DRAFT]

/** Returns the state behind a draft, or any other value itself. */
export const stateOf = <State>(value: State): State => (draftOf(value)?.state as State | undefined) ?? value

/**
 * Records that `value` was read, edited or returned, so that it is no discarded edit. Returns the call in progress
 * whose argument it is or derives from.
 */
export function use(value: unknown): UpdateCall | undefined {
  const draft = draftOf(value)
  if (draft === undefined) return undefined
  if (draft.isUnused) draft.call.unusedCount--
  draft.isUnused = false
  return draft.isOfArgument && !draft.call.isFinished ? draft.call : undefined
}

/** Returns the state to which an edit of `value` applies. Throws VALUE_INVALID if `value` was read from a store. */
export function editable<State extends object>(value: State): State {
  const draft = draftOf(value)
  if (draft ? draft.isOfArgument && draft.call.isFinished : Object.isFrozen(value))
    throw new KvError('VALUE_INVALID', `a value that was read from the store cannot be edited. ${EDIT_THE_ARGUMENT}`)
  return (draft?.state as State | undefined) ?? value
}

/** Returns the result of an edit of `from`, which is a draft if an update function made the edit. */
export function editResult<State extends Draftable>(from: State, result: State): State {
  use(from)
  const draft = draftOf(from)
  const call = draft && !draft.call.isFinished ? draft.call : running
  return call ? createDraft(call, result, draft?.isOfArgument ?? false, true) : result
}

/** Records that the removal of a name, or of everything, has found nothing in `state`. Returns `state`. */
export function foundNothing<State>(state: State, name?: string): State {
  const call = draftOf(state)?.call
  if (call === undefined || call.missed === 'all') return state
  if (name === undefined) call.missed = 'all'
  else if (call.missed) call.missed.push(name)
  else call.missed = [name]
  return state
}

/** The body of a setter. Without one, JavaScript would ignore the assignment outside strict mode. */
export function rejectAssignment(): never {
  throw new KvError('VALUE_INVALID', `the properties of a stored value cannot be changed. ${EDIT_THE_ARGUMENT}`)
}

/**
 * Throws VALUE_INVALID if `value` is what a read of `same` returned, which has equal contents. Outside strict mode,
 * JavaScript ignores an assignment to that frozen object, so writing it back would lose the assignment.
 */
export function assertNotStoredObject(value: unknown, same: { readonly value: unknown }): void {
  if (typeof value === 'object' && Object.isFrozen(value) && isReadOf(value, same.value)) throw storedObjectError()
}

export const storedObjectError = (): KvError =>
  new KvError(
    'VALUE_INVALID',
    'the new value is the stored object itself, which is frozen, so an assignment to it has no effect. Change the argument of an update function, or write a changed copy, such as { ...value, count }.',
  )
