/**
 * Drafts: the argument of an update function, and the results of its edits. A draft is a proxy of an immutable state,
 * and ties that state to one call of the function. A state that was read from a store is frozen, and cannot be edited.
 */
import { compareBytes } from '@hearsay/encoding/internal'
import { KvError } from '../contract/errors.ts'
import { decodeValue, encodeStored, encodeWritten } from './msgpack.ts'
import { isReadOf } from './shared-value.ts'

/** A store that may lack the cluster's values, because it has found its first peer only just now, or not yet. */
export interface Newcomer {
  readonly hasHadPeer: boolean
  /** The wall-clock time at which the store was created. */
  readonly startedAtMs: number
}

/** The value of a register, of a map entry or of a set element. */
interface Stored {
  readonly bytes: Uint8Array | undefined
  readonly value: unknown
}

export const EDIT_THE_ARGUMENT: string =
  'Edit the argument of the update function, and return the result: key.update((map) => map.set(name, value)).'

export const WRITE_A_COPY: string = 'Use a changed copy, such as { ...value, count } or [...list, item].'

/** What one call of an update function has done, beyond returning its result. */
export class UpdateCall {
  readonly argument: object | undefined
  readonly newcomer: Newcomer | undefined
  isFinished = false
  /** Number of edit results that were neither edited further, nor inspected, nor returned. */
  unusedCount = 0
  /** Whether the function has set a value that was already stored. */
  hasRewrite = false
  /** The entries with a deadline whose values the function has read by name. */
  expiringReads: Set<string> | undefined
  /** The entries that the function of a newcomer has looked up, and of which the cluster may have a better value. */
  doubts: Set<string> | undefined
  /** Whether the function of a newcomer has found that there are no entries at all. */
  hasFoundEmpty = false
  /** The frozen objects that the function has read. */
  objects: Set<unknown> | undefined
  /** Whether the function has written one of {@link objects}, or an equal copy, back. */
  hasWrittenBack = false
  /** Set for a trial run, whose reads return mutable copies: the original encoding of each. */
  readonly copies: Map<unknown, Uint8Array> | undefined
  /** Whether a trial run has set an object that was read before the call. */
  hasSetEarlierRead = false

  constructor(argument: object | undefined, newcomer: Newcomer | undefined, isTrial: boolean) {
    this.argument = argument
    this.newcomer = newcomer
    this.copies = isTrial ? new Map() : undefined
  }

  /** Whether a trial run has shown that the function may rely on changing a frozen object. */
  get hasAssigned(): boolean {
    if (this.hasSetEarlierRead) return true
    try {
      return [...(this.copies ?? [])].some(([copy, bytes]) => compareBytes(encodeWritten(copy), bytes) !== 0)
    } catch {
      // Only an assignment can have made a decoded value impossible to encode.
      return true
    }
  }

  /** Returns the value of an entry for the function. */
  read({ bytes, value }: Stored): unknown {
    if (typeof value !== 'object' || value === null) return value
    if (this.copies === undefined) {
      this.objects ??= new Set()
      this.objects.add(value)
      return value
    }
    const copy = decodeValue(bytes!)
    this.copies.set(copy, encodeStored(copy))
    return copy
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

/** The property under which a proxy returns its {@link Draft}, also to another copy of this package. */
const DRAFT = Symbol.for('hearsay.kv.draft')

/** The properties that are read without inspecting a draft: by `await`, by `console.log`, and to edit it. */
const NOT_INSPECTING: ReadonlySet<string> = new Set(['then', 'constructor', 'set', 'add', 'delete', 'clear'])

function rejectAssignment(): never {
  throw new KvError('VALUE_INVALID', `the properties of a stored value cannot be changed. ${EDIT_THE_ARGUMENT}`)
}

/** The handler of a draft's proxy. */
export class Draft implements ProxyHandler<object> {
  readonly call: UpdateCall
  readonly state: object
  /** Whether the draft derives from the function's argument, as opposed to `empty()` or a decoded state. */
  readonly isOfArgument: boolean
  readonly isEdit: boolean
  #isUsed: boolean

  constructor(call: UpdateCall, state: object, isOfArgument: boolean, isEdit: boolean) {
    this.call = call
    this.state = state
    this.isOfArgument = isOfArgument
    this.isEdit = isEdit
    this.#isUsed = !isEdit
    if (isEdit) call.unusedCount++
  }

  use(): void {
    if (!this.#isUsed) this.call.unusedCount--
    this.#isUsed = true
  }

  get(state: object, property: string | symbol, proxy: object): unknown {
    if (property === DRAFT) return this
    if (!this.#isUsed && (typeof property === 'string' ? !NOT_INSPECTING.has(property) : property === Symbol.iterator))
      this.use()
    const value: unknown = Reflect.get(state, property, proxy)
    if (value === 0 && property === 'size' && this.isOfArgument && this.call.newcomer) this.call.hasFoundEmpty = true
    return value
  }

  // These throw, because returning false is ignored outside strict mode.
  set(): never {
    return rejectAssignment()
  }

  deleteProperty(): never {
    return rejectAssignment()
  }
}

export const draftOf = (value: unknown): Draft | undefined =>
  (value as { readonly [DRAFT]?: Draft } | undefined | null)?.[DRAFT]

/** Returns the state behind a draft, or any other value itself. */
export const stateOf = <State>(value: State): State => (draftOf(value)?.state as State | undefined) ?? value

/** Returns the call in progress whose argument `value` is or derives from. */
export function callOf(value: object): UpdateCall | undefined {
  const draft = draftOf(value)
  return draft?.isOfArgument && !draft.call.isFinished ? draft.call : undefined
}

/** Returns the state to which an edit of `value` applies. Throws VALUE_INVALID if `value` was read from a store. */
export function editable<State extends object>(value: State): State {
  const draft = draftOf(value)
  if (draft ? draft.isOfArgument && draft.call.isFinished : Object.isFrozen(value))
    throw new KvError('VALUE_INVALID', `a value that was read from the store cannot be edited. ${EDIT_THE_ARGUMENT}`)
  return (draft?.state as State | undefined) ?? value
}

/** Returns the result of an edit of `from`, which is a draft if an update function made the edit. */
export function editResult<State extends object>(from: State, result: State): State {
  const draft = draftOf(from)
  draft?.use()
  const call = draft && !draft.call.isFinished ? draft.call : running
  return call ? new Proxy<State>(result, new Draft(call, result, draft?.isOfArgument ?? false, true)) : result
}

/**
 * Checks a value that an edit is about to write. Outside strict mode, JavaScript ignores an assignment to a frozen
 * object, so writing that object back would lose the assignment. `same` is the stored value if it has equal contents.
 * Throws VALUE_INVALID if `value` is that very object, unless the call has read it itself, which a trial run can check.
 */
export function checkWriteBack(call: UpdateCall | undefined, value: unknown, same: Stored | undefined): void {
  if (call === undefined || typeof value !== 'object' || value === null) return
  const isOwnRead = call.objects?.has(value) ?? false
  if (isOwnRead || same) call.hasWrittenBack = true
  if (isOwnRead || !same || !Object.isFrozen(value) || !isReadOf(value, same.value)) return
  call.hasSetEarlierRead = true
  throw storedObjectError()
}

export const storedObjectError = (): KvError =>
  new KvError(
    'VALUE_INVALID',
    `the new value is the stored object itself, which is frozen, so an assignment to it has no effect. ${WRITE_A_COPY}`,
  )
