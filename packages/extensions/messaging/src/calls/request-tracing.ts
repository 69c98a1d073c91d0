/** The spans of requests and notifications, which follow OpenTelemetry's semantic conventions for RPC. */

import type { Call, RetainedCall } from '../sessions/call.ts'
import { OpenSpan, registeredSdk, type Sdk, spanKinds } from '../telemetry/opentelemetry.ts'
import type { Body } from '../wire/bodies.ts'
import type { MessageHeaders } from '../wire/headers.ts'
import { type RequestHeaders, requestHeaders } from '../wire/request-headers.ts'
import type { RequestBody, RequestHandler } from './handlers.ts'

/** A request or notification that has headers, a CLIENT span, or both. */
export class OutgoingCall {
  readonly body: RequestBody
  readonly span: OpenSpan | undefined

  /**
   * Returns `undefined` if the call needs neither headers nor a span. `drops` counts trace headers that cannot be
   * sent.
   */
  static start(
    to: string,
    name: string,
    body: Body,
    headers: RequestHeaders | undefined,
    drops: { refuse(reason: string): void },
  ): OutgoingCall | undefined {
    const sdk = registeredSdk()
    if (sdk === undefined && headers === undefined) return undefined
    let all = headers
    const span = sdk && startSpan(sdk, name, to)
    try {
      if (span) all = requestHeaders({ ...all?.values, ...span.headers() })
    } catch {
      // Large baggage must not fail a call that would succeed without tracing.
      drops.refuse('trace-headers-invalid')
    }
    return new OutgoingCall({ format: body.format, bytes: body.bytes, headers: all }, span)
  }

  private constructor(body: RequestBody, span: OpenSpan | undefined) {
    this.body = body
    this.span = span
  }

  /**
   * Wraps the call of a notification, so that the span ends with the acknowledgement. The result has no promise, so it
   * is not batched.
   */
  call(call: Call | RetainedCall): Call | RetainedCall {
    const span = this.span
    const resolve = (): void => {
      span?.end()
      call.resolve()
    }
    return {
      isMessage: true,
      resolve,
      reject: (error) => {
        span?.fail(error)
        call.reject(error)
      },
      ...('retained' in call && { retained: resolve }),
    }
  }
}

/** Runs each call of a handler in a SERVER span while an SDK is registered. */
export const tracedHandler =
  (name: string, handler: RequestHandler): RequestHandler =>
  (body, context) => {
    const sdk = registeredSdk()
    if (sdk === undefined) return handler(body, context)
    return startSpan(sdk, name, context.from, context.headers).run(() => handler(body, context))
  }

/** Starts a SERVER span if headers were received, and a CLIENT span otherwise. */
function startSpan(sdk: Sdk, name: string, peer: string, received?: MessageHeaders): OpenSpan {
  // The conventions have renamed `rpc.system` to `rpc.system.name`, and backends read either.
  const attributes = { 'rpc.system': 'hearsay', 'rpc.system.name': 'hearsay', 'rpc.method': name, 'hearsay.peer': peer }
  return new OpenSpan(sdk, name, { kind: received ? spanKinds.server : spanKinds.client, attributes }, received)
}
