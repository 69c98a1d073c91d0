/** Registers the OpenTelemetry SDK in a process, with an exporter in memory. */
import { context, propagation, SpanKind, trace } from '@opentelemetry/api'
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node'

export interface FinishedSpan {
  readonly kind: string
  readonly traceId: string
  readonly spanId: string
  readonly parentId: string | undefined
}

export function registerSdk(): { spans(): FinishedSpan[] } & Disposable {
  const exporter = new InMemorySpanExporter()
  new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register()
  return {
    spans: () =>
      exporter.getFinishedSpans().map((span) => {
        const { traceId, spanId } = span.spanContext()
        return { kind: SpanKind[span.kind], traceId, spanId, parentId: span.parentSpanContext?.spanId }
      }),
    [Symbol.dispose]: () => {
      for (const api of [trace, context, propagation]) api.disable()
    },
  }
}
