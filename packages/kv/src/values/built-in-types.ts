import type { AnyValueType } from '../contract.ts'
import { counter } from './counter.ts'
import { lastWriterMap } from './last-writer-map.ts'
import { orSet } from './or-set.ts'
import { register } from './register.ts'

export const builtInTypes: readonly AnyValueType[] = [register, lastWriterMap, orSet, counter]

const stateMethods = ['encode', 'decode', 'merge', 'replace', 'dropTombstones'] as const

/** Whether a type is built in, or is a copy of a built-in type under another codec id. */
export const hasBuiltInStates = (type: AnyValueType): boolean =>
  builtInTypes.some((builtIn) => stateMethods.every((method) => builtIn[method] === type[method]))
