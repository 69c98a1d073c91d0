import type { AnyValueType } from '../types/value-type.ts'
import { counter, counterTraits } from './counter.ts'
import { lastWriterMap, mapTraits } from './last-writer-map.ts'
import { orSet, setTraits } from './or-set.ts'
import { register, registerTraits } from './register.ts'
import type { BuiltIn } from './traits.ts'

export const builtInTypes: readonly AnyValueType[] = [register, lastWriterMap, orSet, counter]

export const builtInTraits: readonly BuiltIn<unknown>[] = [registerTraits, mapTraits, setTraits, counterTraits]
