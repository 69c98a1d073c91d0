/**
 * Warnings about arguments that have no effect. Released programs may pass such arguments, so the call still succeeds.
 */
import { loggerOf, MAX_LOGGED_SUBJECTS, type ProblemLogger } from './logger.ts'
import { noSuchOption, shown } from './options.ts'

type Warner = Pick<ProblemLogger, 'warn'>

const logged = new WeakMap<Warner, Set<string>>()
let fallback: Warner | undefined

/**
 * Logs `HEARSAY_ARGUMENT_IGNORED` once for each logger and message. Without a logger, it emits a process warning.
 *
 * @param call The call as a user writes it, such as `key.watch()`.
 * @param problem Completes a sentence that begins with `call`, and says what to write instead.
 */
export function warnOfIgnored(logger: Warner | undefined, call: string, problem: string): void {
  fallback ??= loggerOf<'warn'>(undefined)
  const target = logger ?? fallback
  const message = `${call} ${problem}`
  const messages = logged.get(target) ?? new Set()
  if (messages.has(message) || messages.size >= MAX_LOGGED_SUBJECTS) return
  logged.set(target, messages.add(message))
  target.warn(message, { call, code: 'HEARSAY_ARGUMENT_IGNORED' })
}

/**
 * Warns if `options` is not an object, or sets an option that is not in `known`.
 *
 * @param usage The correct call, shown if `options` is not an object, such as `for await (const value of key.watch())`.
 */
export function warnOfIgnoredOptions(
  logger: Warner | undefined,
  call: string,
  options: unknown,
  known: readonly string[],
  usage: string = `an object with ${known.join(', ')}`,
): void {
  if (options === undefined || options === null) return
  if (typeof options !== 'object' || options instanceof AbortSignal) {
    // The kind of value, because the value itself may be secret, and may differ in every call.
    const kind = typeof options === 'object' ? 'an AbortSignal' : `a ${typeof options}`
    const remedy = typeof options === 'object' && known.includes('signal') ? '`{ signal }`' : usage
    warnOfIgnored(logger, call, `ignores ${kind} in the place of its options: use ${remedy}`)
    return
  }
  for (const name in options)
    if (!known.includes(name) && Object.hasOwn(options, name) && Reflect.get(options, name) !== undefined)
      warnOfIgnored(logger, call, `ignores ${shown(name)}: ${noSuchOption(name, known)}`)
}
