/** The name and the arguments of an event for clients, in the encodings that servers need. */
import { PacketType } from 'socket.io-parser'
import { copyOf, decodePacket, decodeValues, type EncodedPacket, encodePacket, encodeValues } from './codec.ts'
import { fromTagged, toTagged } from './tagged-values.ts'

/**
 * `json` is the encoding of Socket.IO's default parser, which a server passes to its clients unchanged. `tagged` is for
 * a server with a custom parser, which needs the original values.
 */
export type Encoding = 'json' | 'tagged'

/** An event's name and arguments, with each encoding computed at most once. */
export class Payload {
  readonly #nsp: string
  #data: unknown[] | undefined
  readonly #encoded: { [Name in Encoding]?: EncodedPacket } = {}

  private constructor(nsp: string) {
    this.#nsp = nsp
  }

  static of(nsp: string, data: unknown[]): Payload {
    const payload = new Payload(nsp)
    payload.#data = data
    return payload
  }

  static decode(nsp: string, encoding: Encoding, parts: EncodedPacket): Payload {
    const payload = new Payload(nsp)
    payload.#encoded[encoding] = parts
    return payload
  }

  get data(): unknown[] {
    const { json, tagged } = this.#encoded
    this.#data ??= (tagged ? fromTagged(decodeValues(tagged)) : decodePacket(json!).data) as unknown[]
    return this.#data
  }

  /** Encodes the event. Throws for a value that the encoding cannot represent. */
  encode(encoding: Encoding): EncodedPacket {
    this.#encoded[encoding] ??=
      encoding === 'json'
        ? encodePacket({ type: PacketType.EVENT, nsp: this.#nsp, data: this.data })
        : encodeValues(toTagged(this.data) as unknown[])
    return this.#encoded[encoding]
  }

  /** Returns a copy that is unaffected by later changes to the arguments. */
  snapshot(): Payload {
    const copy = Payload.decode(this.#nsp, 'tagged', copyOf(this.encode('tagged')))
    if (this.#encoded.json) copy.#encoded.json = copyOf(this.#encoded.json)
    return copy
  }

  /** The same event with an offset for connection state recovery as its last argument. */
  withOffset(offset: string, encoding: Encoding): Payload {
    if (encoding === 'tagged') return Payload.of(this.#nsp, [...this.data, offset])
    // The text ends with the JSON array of the arguments.
    const [text, ...attachments] = this.encode('json')
    const extended = `${(text as string).slice(0, -1)},${JSON.stringify(offset)}]`
    const payload = Payload.decode(this.#nsp, 'json', [extended, ...attachments])
    if (this.#data) payload.#data = [...this.#data, offset]
    return payload
  }
}
