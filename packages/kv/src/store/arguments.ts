/** Argument checks that the store, its keys and its wrappers share. */
import { shown } from '@hearsay/runtime/internal'
import { assertNoSurplus, callChecks, checkOptionsOf, invalidCall } from '../types/options.ts'
import type { WatchOptions } from './subscribers.ts'

/** Throws OPTION_INVALID for the arguments of a `watch` by name that it does not take. */
export function assertWatchArguments(options: WatchOptions, surplus: unknown): void {
  const usage = '`for await (const change of kv.watch(name, { signal }))`'
  checkOptionsOf('kv.watch()', options, callChecks.watch, usage)
  assertNoSurplus('kv.watch()', surplus, `use ${usage}`)
  if (typeof options.prefix === 'string')
    throw invalidCall('kv.watch()', 'takes a boolean as `prefix`: use `kv.watch(text, { prefix: true })`')
}

export function assertPrefix(prefix: unknown): void {
  if (typeof prefix !== 'string')
    throw invalidCall('kv.keys()', `takes a string, not ${shown(prefix)}: use \`kv.keys('users/')\``)
}

/** Returns the error for a surplus argument of `delete`. Even `undefined` counts, since it may be a missing name. */
export const surplusOfDelete = (call: string): Error =>
  invalidCall(
    call,
    'deletes the whole key, and got an argument that it does not take. To remove one entry, call update() with `(map) => map.delete(name)`',
  )
