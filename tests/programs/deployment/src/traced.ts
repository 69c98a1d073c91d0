/** Registers the OpenTelemetry SDK in a process, with an exporter in memory. */

import { startTracing, stopTracing } from '@hearsay/test-kit/tracing.ts'
import { SpanKind } from '@opentelemetry/api'

export interface FinishedSpan {
  readonly kind: string
  readonly traceId: string
  readonly spanId: string
  readonly parentId: string | undefined
}

export function registerSdk(): { spans(): FinishedSpan[] } & Disposable {
  const exporter = startTracing()
  return {
    spans: () =>
      exporter.getFinishedSpans().map((span) => {
        const { traceId, spanId } = span.spanContext()
        return { kind: SpanKind[span.kind], traceId, spanId, parentId: span.parentSpanContext?.spanId }
      }),
    [Symbol.dispose]: stopTracing,
  }
}
