/** What a built-in value type supplies to the store beyond the `ValueType` contract. */
import type { FindRemoval, ValueType } from '../types/value-type.ts'

/** The rules that follow from a type's merge function. */
export interface MergeTraits<State> {
  /** Set if a removal covers only observed writes, so that its log record is valid whatever its timestamp. */
  readonly removesObserved?: true
  /** Set if a writer's later edits inherit the expiry of earlier ones, which a wrong clock may have set. */
  readonly inheritsExpiry?: true
  /** Returns the parts of `visible` that must accompany tombstones, which alone would hide them on a peer. */
  replacementsFor?(visible: State, tombstones: State): State
  /** Omits the tombstones of re-added parts that `stored` has yet to receive. Returns `undefined` if none is left. */
  withoutPremature?(tombstones: State, stored: State, find: FindRemoval): State | undefined
  /** Returns a change without the parts that readers cannot notice, or `undefined` if it has no others. */
  withoutRewrites?(change: State, before: State): State | undefined
  /** Whether replacing `current` with `next` removes any visible data. */
  removesAny?(current: State, next: State): boolean
  /** Returns the array from which the value of an entry is decoded, if the state has that entry. */
  bytesOf?(state: State, name: string): Uint8Array | undefined
  /** Whether a state has or had parts that a store has stamped, as opposed to only edits of `empty()`. */
  wasStored?(state: State): boolean
  /** Keeps a state from being garbage collected while the application references only the value inside it. */
  anchor?(state: State): void
}

export interface BuiltIn<State> extends MergeTraits<State> {
  readonly type: ValueType<State>
  readonly stateClass: abstract new () => object
  /** The empty state that a read returns. Unlike `empty()`, it is frozen, so it cannot be edited. */
  readonly absent?: State
}
