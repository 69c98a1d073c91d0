/**
 * Finds the OpenTelemetry SDK that the application has registered. All copies of `@opentelemetry/api` 1.x in a process
 * share their state through one global symbol. Reading that symbol needs no import, so it works without the package, in
 * bundles, and when the SDK is registered after the node has started.
 */

import { isInstance, isThenable, textProperty } from '@hearsay/runtime/internal'
import type {
  Context,
  ContextManager,
  DiagLogger,
  Span,
  SpanOptions,
  TextMapGetter,
  TextMapPropagator,
  TextMapSetter,
  TracerProvider,
} from '@opentelemetry/api'
import type { MessageHeaders } from '../wire/headers.ts'

const API_KEY: unique symbol = Symbol.for('opentelemetry.js.api.1')
const SPAN_KEY = Symbol.for('OpenTelemetry Context Key SPAN')
const TRACER_NAME = '@hearsay/messaging'
/** `SpanStatusCode.ERROR`. */
const STATUS_ERROR = 2

/** The values of `SpanKind`. */
export const spanKinds = { server: 1, client: 2, producer: 3, consumer: 4 } as const

/** The global objects that an OpenTelemetry SDK has registered. */
export interface Sdk {
  readonly trace: TracerProvider
  readonly context?: ContextManager
  readonly propagation?: TextMapPropagator
  readonly diag?: DiagLogger
}

/** Returns the registered OpenTelemetry SDK, or `undefined` if there is no tracer provider. */
export function registeredSdk(): Sdk | undefined {
  const api = (globalThis as { [API_KEY]?: Partial<Sdk> })[API_KEY]
  return api?.trace === undefined ? undefined : (api as Sdk)
}

function contextOf(values: ReadonlyMap<symbol, unknown>): Context {
  return {
    getValue: (key) => values.get(key),
    setValue: (key, value) => contextOf(new Map(values).set(key, value)),
    deleteValue: (key) => contextOf(new Map(Array.from(values).filter(([other]) => other !== key))),
  }
}

const emptyContext = contextOf(new Map())
const getter: TextMapGetter<MessageHeaders> = { keys: Object.keys, get: (headers, name) => headers[name] }
const setter: TextMapSetter<Record<string, string>> = {
  set: (headers, name, value) => {
    headers[name] = value
  },
}

/** A span that has started, with the context in which it is active. */
export class OpenSpan {
  readonly #sdk: Sdk
  readonly #span: Span
  readonly #context: Context
  #hasEnded = false

  /**
   * @param received The headers that identify the parent span. Without them, the parent is the active span. With them,
   * nothing is inherited from the active context, which belongs to unrelated code such as the call that opened the
   * connection.
   */
  constructor(sdk: Sdk, name: string, options: SpanOptions, received?: MessageHeaders) {
    const parent =
      (received ? sdk.propagation?.extract(emptyContext, received, getter) : sdk.context?.active()) ?? emptyContext
    this.#sdk = sdk
    this.#span = sdk.trace.getTracer(TRACER_NAME).startSpan(name, options, parent)
    this.#context = parent.setValue(SPAN_KEY, this.#span)
  }

  /** The headers that continue the trace, with its baggage. */
  headers(): MessageHeaders {
    const headers: Record<string, string> = {}
    this.#sdk.propagation?.inject(this.#context, headers, setter)
    return headers
  }

  /** Calls a function with this span active, and ends the span with its outcome. */
  run<T>(call: () => T | Promise<T>): T | Promise<T> {
    const succeed = (result: T): T => {
      this.end()
      return result
    }
    const fail = (error: unknown): never => {
      this.fail(error)
      throw error
    }
    // A lazy thenable, such as a query builder, starts its work in `then`.
    const start = (): T | Promise<T> => {
      const result = call()
      return isThenable(result) ? Promise.resolve(result).then(succeed, fail) : succeed(result)
    }
    try {
      return this.#sdk.context ? this.#sdk.context.with(this.#context, start) : start()
    } catch (error) {
      return fail(error)
    }
  }

  /** Ends the span with the status ERROR. Never throws. */
  fail(error: unknown): void {
    this.#finish(() => {
      const message = textProperty(error, 'message')
      this.#span.setAttribute('error.type', textProperty(error, 'code') ?? textProperty(error, 'name') ?? '_OTHER')
      this.#span.setStatus({ code: STATUS_ERROR, ...(message !== undefined && { message }) })
      if (isInstance(error, Error)) this.#span.recordException(error)
    })
  }

  /** Ends the span, unless it has ended. Never throws. */
  end(): void {
    this.#finish()
  }

  #finish(describe?: () => void): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    try {
      try {
        describe?.()
      } finally {
        this.#span.end()
      }
    } catch (error) {
      // Logs the error instead of rethrowing it, because spans end while a batch is being read and the rest of the
      // batch would be lost.
      this.#sdk.diag?.error(`${TRACER_NAME}: ending a span failed`, error)
    }
  }
}
