import type { AnyValueType } from '../contract.ts'
import { counter } from './counter.ts'
import { lastWriterMap } from './last-writer-map.ts'
import { orSet } from './or-set.ts'
import { register } from './register.ts'

export const builtInTypes: readonly AnyValueType[] = [register, lastWriterMap, orSet, counter]

const stateMethods = ['encode', 'decode', 'merge', 'replace', 'dropTombstones'] as const

/** Whether a type handles its states as a built-in one does. An application may have copied one under its own codec id. */
export const hasBuiltInStates = (type: AnyValueType): boolean =>
  builtInTypes.some((builtIn) => stateMethods.every((method) => builtIn[method] === type[method]))
