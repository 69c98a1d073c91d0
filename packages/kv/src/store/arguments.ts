/** Warnings about arguments that plain JavaScript can pass to a store, and that have no effect. */

import type { ProblemLogger } from '@hearsay/runtime'
import { type Checks, loggerOf, warnOfIgnored, warnOfIgnoredOptions } from '@hearsay/runtime/internal'
import { checkCallOptions } from '../contract/options.ts'

/** A store, whose `logger` is `undefined` if its warnings are disabled. */
export interface Logging {
  readonly logger: Pick<ProblemLogger, 'warn'> | undefined
}

/** Warns once that a call ignores an argument. `problem` continues a sentence that begins with `call`. */
export function warnOfArgument({ logger }: Logging, call: string, problem: string): void {
  if (logger) warnOfIgnored(logger, call, problem)
}

/** The default options of a write, which need no check. */
export const NO_OPTIONS = Object.freeze({})

/** Returns whether `options` is an object. If not, it warns, unless {@link checkCallOptions} throws. */
export function checkOptionsOf<Options extends object>(
  { logger }: Logging,
  call: string,
  options: Options,
  checks: Checks<NoInfer<Options>>,
  usage?: string,
): boolean {
  if (options === NO_OPTIONS) return true
  checkCallOptions(options, checks)
  if (typeof options === 'object' && !(options instanceof AbortSignal)) return true
  if (logger) warnOfIgnoredOptions(logger, call, options, Object.keys(checks), usage)
  return false
}

/**
 * Whether a call has an argument too many. A callback of `forEach` or `map` also receives an index and the collection,
 * which do not count.
 */
export const isSurplus = (argument: unknown, next: unknown): boolean =>
  argument !== undefined && typeof next !== 'object'

/** Returns what logs for a client. One that is not a store has no logger, so it emits process warnings. */
export const loggingOf = (client: object): Logging =>
  'useLimits' in client ? (client as unknown as Logging) : { logger: loggerOf<'warn'>(undefined) }

/** Warns of the arguments of a `watch` by name that have no effect. Unknown options are left to the store. */
export function warnOfWatchArguments(store: Logging, options: unknown, surplus: unknown): void {
  const usage = '`for await (const change of kv.watch(name, { signal }))`'
  if (surplus !== undefined) warnOfArgument(store, 'kv.watch()', `ignores its third argument: use ${usage}`)
  if (typeof options !== 'object' || options instanceof AbortSignal) {
    if (store.logger) warnOfIgnoredOptions(store.logger, 'kv.watch()', options, ['signal', 'prefix'], usage)
  } else if (typeof Object(options).prefix === 'string')
    warnOfArgument(store, 'kv.watch()', 'ignores the text of `prefix`: use `kv.watch(text, { prefix: true })`')
}

/** Completes the warning about an argument of `delete`, which would otherwise look like the removal of one entry. */
export const DELETES_WHOLE_KEY =
  'and deletes the whole key. To remove one entry, call update() with `(map) => map.delete(name)`'
