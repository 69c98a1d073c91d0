/** Serializes large JSON documents over many turns of the event loop. */
import { inSteps } from '../pace.ts'

/** JSON text in pieces. Producing a piece is one step of work, so a step without output yields an empty piece. */
export type JsonText = Iterable<string>

/** Length from which the collected pieces are encoded as one chunk. */
const CHUNK_LENGTH = 64 * 1024

/** Returns the text of an object with `fields`, followed by the fields in `large`. */
export function* objectText(fields: object, large: Readonly<Record<string, JsonText>>): JsonText {
  const start = JSON.stringify(fields).slice(0, -1)
  let separator = start === '{' ? start : `${start},`
  for (const [name, text] of Object.entries(large)) {
    yield `${separator}${JSON.stringify(name)}:`
    yield* text
    separator = ','
  }
  yield '}'
}

/** Returns the text of an object with a member for each item. `memberOf` returns its name and its value. */
export function* membersText<T>(items: Iterable<T>, memberOf: (item: T) => readonly [string, JsonText]): JsonText {
  let separator = ''
  yield '{'
  for (const item of items) {
    const [name, text] = memberOf(item)
    yield `${separator}${JSON.stringify(name)}:`
    yield* text
    separator = ','
  }
  yield '}'
}

/** Returns the text of an array with the JSON form of each item. */
export function* arrayText<T>(items: Iterable<T>, jsonOf: (item: T) => object): JsonText {
  let separator = ''
  yield '['
  for (const item of items) {
    yield `${separator}${JSON.stringify(jsonOf(item))}`
    separator = ','
  }
  yield ']'
}

/** A JSON document as UTF-8. */
export class EncodedJson {
  readonly chunks: Uint8Array[] = []
  sizeBytes = 0

  /** Encodes text in steps. It stops early once the size exceeds `maxBytes`. */
  static of(text: JsonText, maxBytes = Number.POSITIVE_INFINITY): Promise<EncodedJson> {
    return inSteps(EncodedJson.#encode(text, maxBytes))
  }

  static *#encode(text: JsonText, maxBytes: number): Generator<void, EncodedJson> {
    const json = new EncodedJson()
    let pending = ''
    for (const piece of text) {
      pending += piece
      if (pending.length >= CHUNK_LENGTH) {
        json.#add(pending)
        pending = ''
        if (json.sizeBytes > maxBytes) break
      }
      yield
    }
    if (pending !== '') json.#add(pending)
    return json
  }

  response(headers: Readonly<Record<string, string>> = {}): Response {
    const chunks = this.chunks.values()
    const body = new ReadableStream<Uint8Array>({
      pull(controller) {
        const { done, value } = chunks.next()
        if (done) controller.close()
        else controller.enqueue(value)
      },
    })
    const all = { 'content-type': 'application/json', 'content-length': String(this.sizeBytes), ...headers }
    return new Response(body, { headers: all })
  }

  #add(text: string): void {
    const chunk = Buffer.from(text)
    this.chunks.push(chunk)
    this.sizeBytes += chunk.length
  }
}

/** Responds with JSON text. */
export const jsonResponse = async (text: JsonText, headers?: Readonly<Record<string, string>>): Promise<Response> =>
  (await EncodedJson.of(text)).response(headers)
