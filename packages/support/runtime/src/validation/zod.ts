/**
 * Runs Zod 4 schemas that call application functions. Zod leaves some promises unhandled, so one rejected check would
 * crash the process:
 *
 * - `~standard.validate` runs a schema synchronously first, and drops the promises of that run when it starts again.
 * - The checks of one schema start together, but are awaited one by one, and only until the first rejects.
 * - A function that throws abandons the promises of the checks and parts that have already started.
 * - A union drops the promises of its earlier options when a later one matches synchronously.
 *
 * The wrappers that this module installs on a schema do not change the results of the application's own `parse` calls.
 */
import { droppable } from '../async/cancellation.ts'
import { isInstance } from '../async/thrown.ts'

interface Payload {
  readonly value: unknown
  readonly issues: unknown[]
}

/** The `_zod` property of a schema or a check. */
interface Internals {
  readonly def: Record<string, unknown>
  /** The wrapped schema, if this is a lazy schema. */
  readonly innerType?: unknown
  run?: (
    payload: Payload,
    context: { readonly [OWN_RUN]?: Run; readonly async?: boolean },
  ) => Payload | Promise<Payload>
  check?: (payload: Payload) => unknown
}

/** The state of one validation started by {@link runZod}. */
interface Run {
  /** Errors thrown by the application's functions during this validation. */
  readonly errors: unknown[]
}

/** Maximum number of subschemas inspected, because a lazy schema can generate them indefinitely. */
const INSPECTED_PARTS = 10_000
/** The properties of a definition that hold schemas or checks, apart from `shape`. */
const PART_NAMES =
  'checks schema catchall element options left right items rest keyType valueType innerType in out'.split(' ')

/**
 * The context key that marks a {@link runZod} validation. Its context omits `async`, so a synchronous schema stays
 * synchronous.
 */
const OWN_RUN = Symbol('hearsay')
/** Maps each payload to its validation, since Zod passes only the payload to checks, not the context. */
const runsByPayload = new WeakMap<Payload, Run>()
const wrapped = new WeakSet<Internals>()
const hasFunctions = new WeakMap<Internals, boolean>()

const internalsOf = (schema: unknown): Internals | undefined => (schema as { _zod?: Internals } | undefined)?._zod

/** Whether this is a Zod 4 schema that needs {@link runZod}. The first call installs the wrappers on the schema. */
export function needsZodWorkaround(schema: unknown): boolean {
  const root = internalsOf(schema)
  if (typeof root?.run !== 'function') return false
  return hasFunctions.getOrInsertComputed(root, () => prepare(root))
}

/** Runs the schema once. `standardValidate` calls its `~standard.validate`, which turns raw issues into messages. */
export function runZod<Result>(
  schema: unknown,
  value: unknown,
  standardValidate: () => Result,
): Result | Promise<Result> {
  const internals = internalsOf(schema)!
  const run = internals.run!
  const ownRun: Run = { errors: [] }
  const toResult = (payload: Payload): Result => {
    if (ownRun.errors.length > 0) throw ownRun.errors[0]
    internals.run = () => payload
    try {
      return standardValidate()
    } finally {
      internals.run = run
    }
  }
  const outcome = internals.run!({ value, issues: [] }, { [OWN_RUN]: ownRun })
  return outcome instanceof Promise ? outcome.then(toResult) : toResult(outcome)
}

/**
 * Returns whether the schema may call application code. If so, wraps every subschema, since any may create a promise
 * that Zod drops.
 */
function prepare(root: Internals): boolean {
  const parts = new Set([root])
  let isFound = false
  for (const part of parts) {
    if (parts.size > INSPECTED_PARTS) break
    const { def } = part
    isFound ||= def.check === 'custom' || typeof def.transform === 'function'
    const children = [part.innerType, Object.values(def.shape ?? {}), ...PART_NAMES.map((name) => def[name])]
    for (const child of children.flat().map(internalsOf)) if (child) parts.add(child)
  }
  if (!isFound && parts.size <= INSPECTED_PARTS) return false
  for (const part of parts) wrap(part)
  return true
}

const handled = <T>(result: T): T => (result instanceof Promise ? (droppable(result) as T) : result)

/**
 * Records an exception as an issue and defers it until the validation ends, so that Zod still awaits its pending
 * promises.
 */
function postpone(error: unknown, ownRun: Run, payload: Payload): Payload {
  ownRun.errors.push(error)
  payload.issues.push({ code: 'custom', message: 'threw an exception', input: payload.value, path: [] })
  return payload
}

function wrap(part: Internals): void {
  if (wrapped.has(part)) return
  wrapped.add(part)
  const { def, run, check } = part
  const { transform } = def
  if (typeof transform === 'function') def.transform = (...args: unknown[]) => handled(transform.apply(def, args))
  if (check)
    part.check = (payload) => {
      try {
        return handled(check.call(part, payload))
      } catch (error) {
        const ownRun = runsByPayload.get(payload)
        if (ownRun === undefined) throw error
        return void postpone(error, ownRun, payload)
      }
    }
  if (run)
    part.run = (payload, context) => {
      const ownRun = context?.[OWN_RUN]
      if (ownRun === undefined) return run.call(part, payload, context)
      runsByPayload.set(payload, ownRun)
      try {
        return handled(run.call(part, payload, context))
      } catch (error) {
        // Zod Mini accepts a promise from a transform only in an asynchronous run.
        if (!isAsyncError(error)) return postpone(error, ownRun, payload)
        return handled((async () => run.call(part, payload, { ...context, async: true }))())
      }
    }
}

const isAsyncError = (error: unknown): boolean =>
  isInstance(error, Error) && error.constructor.name === '$ZodAsyncError'
