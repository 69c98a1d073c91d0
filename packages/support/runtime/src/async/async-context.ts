/**
 * Runs shared background work in an empty `AsyncLocalStorage` context. Otherwise a listener, a shared timer or a
 * connection would inherit the tenant or the trace of whichever caller happened to trigger it.
 */

interface Scope {
  runInAsyncScope<A, B, T>(run: (a: A, b: B) => T, self?: undefined, a?: A, b?: B): T
}

/**
 * `node:async_hooks`, loaded without an import so that this package also works outside Node.js. There, it is
 * missing, and work stays in its caller's context.
 */
const hooks = globalThis.process?.getBuiltinModule?.('node:async_hooks')

/** The descriptions of the symbols under which an `AsyncResource` keeps its context, in both implementations. */
const CONTEXT_SYMBOLS: readonly unknown[] = ['kResourceStore', 'context_frame']

/** A scope never keeps the process alive. Without `hasRef`, Jest's `--detectOpenHandles` would report it as open. */
const Resource =
  hooks &&
  class extends hooks.AsyncResource {
    hasRef(): boolean {
      return false
    }
  }

function newScope(): Scope {
  if (Resource === undefined) return { runInAsyncScope: (run, _self, a, b) => run(a!, b!) }
  return new Resource('hearsay', { requireManualDestroy: true })
}

/**
 * Clears a scope's context. Node.js has no API for an empty context, and this module may be loaded lazily, during a
 * request.
 */
function emptied(scope: Scope): Scope {
  for (const key of Object.getOwnPropertySymbols(scope))
    if (CONTEXT_SYMBOLS.includes(key.description)) Reflect.set(scope, key, undefined)
  return scope
}

const emptyScope = emptied(newScope())

/** With `--no-async-context-frame`, `run` and `enterWith` write to the current scope, so callbacks cannot share one. */
const areScopesMutable = hooks !== undefined && '_propagate' in hooks.AsyncLocalStorage.prototype

/** Calls `run` synchronously in an empty context, which the timers, sockets and promises that it creates inherit. */
export function detached<T>(run: () => T): T
export function detached<A, T>(run: (a: A) => T, a: A): T
export function detached<A, B, T>(run: (a: A, b: B) => T, a: A, b: B): T
export function detached<A, B, T>(run: (a: A, b: B) => T, a?: A, b?: B): T {
  const scope = areScopesMutable ? emptyScope.runInAsyncScope(newScope) : emptyScope
  return scope.runInAsyncScope(run, undefined, a, b)
}

/**
 * Binds a function to the current context. Timers are detached, so use this for one that continues the work of a single
 * call.
 */
export const inCurrentContext = (run: () => void): (() => void) => hooks?.AsyncResource.bind(run) ?? run

/** Calls `run(a, b)` synchronously in a fixed context. */
export type Detached = <A, B, T>(run: (a: A, b: B) => T, a: A, b: B) => T

/** Returns a variant of {@link detached} whose context contains only `store` in `storage`. */
export function detachedWith<S>(storage: { run<T>(store: S, run: () => T): T }, store: S): Detached {
  if (hooks === undefined) return (run, a, b) => storage.run(store, () => run(a, b))
  const scope = detached(() => storage.run(store, newScope))
  return (run, a, b) =>
    (areScopesMutable ? scope.runInAsyncScope(newScope) : scope).runInAsyncScope(run, undefined, a, b)
}

/** The part of OpenTelemetry's context manager that {@link untraced} uses. */
interface TraceContexts {
  active(): { setValue(key: symbol, value: unknown): unknown }
  with<T>(context: unknown, run: () => T): T
}

const OPENTELEMETRY_API: unique symbol = Symbol.for('opentelemetry.js.api.1')
const SUPPRESS_TRACING = Symbol.for('OpenTelemetry SDK Context Key SUPPRESS_TRACING')

/**
 * Like {@link detached}, but also suppresses OpenTelemetry's automatic spans. Use it for background I/O, which would
 * otherwise start a trace for each connection. The sockets inherit the suppression, so their events must reach the
 * application through {@link detached}.
 */
export function untraced<T>(run: () => T): T {
  const contexts = (globalThis as { [OPENTELEMETRY_API]?: { context?: TraceContexts } })[OPENTELEMETRY_API]?.context
  return detached(() => (contexts ? contexts.with(contexts.active().setValue(SUPPRESS_TRACING, true), run) : run()))
}
