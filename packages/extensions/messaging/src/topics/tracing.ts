/** The spans of topic messages, which follow OpenTelemetry's semantic conventions for messaging. */
import { droppable } from '@hearsay/runtime/internal'
import { MessagingError } from '../errors.ts'
import { OpenSpan, type Sdk, spanKinds } from '../telemetry/opentelemetry.ts'
import { encodeHeaders, type MessageHeaders } from '../wire/headers.ts'
import type { TopicContext, TopicListener } from './definition.ts'

/**
 * Returns the span attributes. The topic is an attribute instead of part of the span name, since there may be one topic
 * per user.
 */
const attributesOf = (topic: string, name: string, type: string): Record<string, string> => ({
  'messaging.system': 'hearsay',
  'messaging.destination.name': topic,
  'messaging.operation.name': name,
  'messaging.operation.type': type,
})

/** The PRODUCER span of one message. */
export class PublishSpan {
  readonly #span: OpenSpan

  constructor(sdk: Sdk, topic: string) {
    const attributes = attributesOf(topic, 'publish', 'send')
    this.#span = new OpenSpan(sdk, 'publish', { kind: spanKinds.producer, attributes })
  }

  /**
   * Encodes the headers of the application with the trace context. Returns `undefined` if they are invalid or exceed
   * `roomBytes`.
   */
  headers(own: MessageHeaders | undefined, roomBytes: number): Uint8Array | undefined {
    try {
      const bytes = encodeHeaders({ ...own, ...this.#span.headers() })
      return bytes.length <= roomBytes ? bytes : undefined
    } catch {
      return undefined
    }
  }

  /**
   * Ends the span when `sent` settles, and returns its result. As without tracing, only caller errors cause an
   * unhandled rejection.
   */
  endWith(sent: Promise<void>): Promise<void> {
    const result: Promise<void> = sent.then(
      () => this.#span.end(),
      (error: unknown) => {
        this.#span.fail(error)
        if (error instanceof MessagingError && error.code !== 'BODY_INVALID') droppable(result)
        throw error
      },
    )
    return result
  }
}

/** Calls a listener in a CONSUMER span. */
export function callInSpan(sdk: Sdk, listener: TopicListener, body: unknown, context: TopicContext): unknown {
  const attributes = { ...attributesOf(context.topic, 'process', 'process'), 'hearsay.peer': context.from }
  const span = new OpenSpan(sdk, 'process', { kind: spanKinds.consumer, attributes }, context.headers)
  return span.run(() => listener(body, context))
}
