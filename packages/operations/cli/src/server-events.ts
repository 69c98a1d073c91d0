/** Parses a stream of server-sent events. */
import { createParser } from 'eventsource-parser'
import { CommandError } from './errors.ts'

/** Maximum size of one event in a stream from the daemon. An event may hold a whole value as JSON. */
const MAX_EVENT_BYTES = 256 * 1024 * 1024

export interface ServerEvent {
  readonly event: string
  readonly data: string
}

/** Yields the events in `body`. Throws a {@link CommandError}, which names `source`, if one is too large. */
export async function* serverEvents(
  body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  source: string,
  maxBytes: number = MAX_EVENT_BYTES,
): AsyncGenerator<ServerEvent> {
  const decoder = new TextDecoder()
  // The parser buffers an unfinished event without a limit.
  let pendingBytes = 0
  const parsed: ServerEvent[] = []
  const parser = createParser({
    onEvent: ({ event = 'message', data }) => {
      parsed.push({ event, data })
      pendingBytes = 0
    },
    // Keep-alive comments must not add up to the limit on a quiet stream.
    onComment: () => {
      pendingBytes = 0
    },
  })
  let unfed = ''
  for await (const bytes of body) {
    pendingBytes += bytes.length
    const text = decoder.decode(bytes, { stream: true })
    unfed += text
    // The parser would search a long line again for each of its chunks.
    if (/[\r\n]/.test(text)) {
      parser.feed(unfed)
      unfed = ''
    }
    if (pendingBytes > maxBytes) throw new CommandError(`${source} sent an event that is larger than ${maxBytes} bytes`)
    yield* parsed.splice(0)
  }
}
