/** Resolves a value type into its rules. No other code of the store tests which kind of type it has. */

import { isRing, SOFT_STATE_CODECS } from '../types/dskit-codecs.ts'
import type { AnyValueType } from '../types/value-type.ts'
import { builtInTraits } from '../values/built-in-types.ts'
import type { BuiltIn } from '../values/traits.ts'
import { sticky, stickyRing } from './sticky.ts'
import { timestamped } from './timestamped.ts'
import type { TypeRules } from './type-rules.ts'

const resolved = new WeakMap<AnyValueType, TypeRules>()

/** Returns the rules of a type. They are resolved by the first call, when the type is declared. */
export function rulesOf(type: AnyValueType): TypeRules {
  return resolved.getOrInsertComputed(type, () => resolve(type))
}

/**
 * Applications derive types by spreading a built-in one and overriding some methods. Such a type inherits each rule for
 * which it has kept the relevant methods.
 */
function resolve(type: AnyValueType): TypeRules {
  const origin = (...methods: (keyof AnyValueType)[]): BuiltIn<unknown> | undefined =>
    builtInTraits.find((builtIn) => methods.every((method) => builtIn.type[method] === type[method]))
  const isPackable = origin('merge', 'replace', 'encode', 'decode', 'dropTombstones') !== undefined
  // Inherited `removals` may not fit the states of another `merge`.
  const logsParts = type.removals && type.tombstonesFor && origin('removals') === origin('removals', 'merge')
  const isSoftState = SOFT_STATE_CODECS.includes(type.codecId)
  // It is `replace` that renews the timestamp of a rewrite.
  const withoutRewrites = origin('empty', 'replace')?.withoutRewrites
  // The methods of a derived type may edit the stored state.
  const frozen = isPackable ? origin('empty') : undefined
  const empty = frozen?.type.empty()
  return {
    ...(type.writtenAfter ? timestamped : isRing(type.codecId) ? stickyRing : sticky),
    type,
    logs: !type.writtenAfter ? 'nothing' : logsParts ? 'parts' : 'keys',
    hasDurableParts: isSoftState && type.onlyDurable !== undefined,
    usesMergeContext: origin('merge', 'replace') !== undefined,
    changesInPlace: type.changesInPlace === true,
    isClearedByDeletion: type.changesInPlace === true && origin('merge', 'replace') !== undefined,
    isPackable,
    isSoftState,
    guardsRecreatedKeys: !type.writtenAfter && !isSoftState,
    stateClass: origin('empty')?.stateClass,
    absent: frozen?.absent,
    sharedEmpty: empty,
    readOnly: (state) => (frozen ? (state === empty ? frozen.absent : Object.freeze(state)) : state),
    traits: origin('merge') ?? (withoutRewrites ? { withoutRewrites } : {}),
    encodeBorrowed: (isPackable && type.encodePooled) || ((state) => type.encode(state)),
  }
}
