/**
 * The records of an application's stream: a type byte, a 24-bit length, and the body. With a key, the body is encrypted
 * with AES-256-GCM and followed by its tag. The nonce is the record's number, and the header is the associated data.
 */
import { createCipheriv, createDecipheriv, type DecipherGCM } from 'node:crypto'
import { dispose, markDisposable } from '@hearsay/runtime/internal'

export const RecordType = { data: 0, credit: 1, end: 2, received: 3, close: 4 } as const

/** The largest body of one record of a stream. Larger writes are split. */
export const MAX_STREAM_RECORD_BYTES = 128 * 1024

const CIPHER = 'aes-256-gcm'
const HEADER_BYTES = 4
const TAG_BYTES = 16

/** The nonces of one direction. Each key belongs to one direction of one stream, so a counter never repeats. */
class Nonces {
  readonly #nonce = Buffer.alloc(12)
  #count = 0

  next(): Buffer {
    this.#nonce.writeUIntBE(this.#count++, 6, 6)
    return this.#nonce
  }
}

export class RecordWriter {
  readonly #key: Uint8Array | undefined
  readonly #nonces = new Nonces()

  constructor(key: Uint8Array | undefined) {
    this.#key = key
  }

  /** Returns the pieces of a record, which share no memory with `body`. */
  encode(type: number, body: Uint8Array): Uint8Array[] {
    const header = Buffer.allocUnsafe(HEADER_BYTES)
    header.writeUIntBE(body.length, header.writeUInt8(type), 3)
    if (!this.#key) return [markDisposable(Buffer.concat([header, body]))]
    const cipher = createCipheriv(CIPHER, this.#key, this.#nonces.next()).setAAD(header)
    const encrypted = markDisposable(cipher.update(body))
    cipher.final()
    return [header, encrypted, cipher.getAuthTag()]
  }
}

/** Decrypts a record as its bytes arrive, and releases it once it is authenticated. */
export class RecordReader {
  readonly #key: Uint8Array | undefined
  readonly #nonces = new Nonces()
  readonly #header = Buffer.alloc(HEADER_BYTES)
  readonly #tag = Buffer.alloc(TAG_BYTES)
  #part: 'header' | 'body' | 'tag' = 'header'
  /** The bytes that the current part lacks. */
  #missing = HEADER_BYTES
  #pieces: Uint8Array[] = []
  #decipher: DecipherGCM | undefined

  constructor(key: Uint8Array | undefined) {
    this.#key = key
  }

  /** Passes each complete record to `take`. Returns false for invalid input, after which it must not be called. */
  read(chunk: Uint8Array, take: (type: number, pieces: Uint8Array[], length: number) => void): boolean {
    for (let at = 0; at < chunk.length;) {
      const piece = chunk.subarray(at, at + this.#missing)
      if (this.#part === 'body') this.#pieces.push(this.#decipher?.update(piece) ?? piece)
      else if (this.#part === 'header') this.#header.set(piece, HEADER_BYTES - this.#missing)
      else this.#tag.set(piece, TAG_BYTES - this.#missing)
      at += piece.length
      this.#missing -= piece.length
      while (this.#missing === 0) if (!this.#finishPart(take)) return false
    }
    // Without a key, the pieces are views of the chunk.
    if (this.#key) dispose(chunk)
    return true
  }

  #finishPart(take: (type: number, pieces: Uint8Array[], length: number) => void): boolean {
    const length = this.#header.readUIntBE(1, 3)
    if (this.#part === 'header') {
      this.#decipher = this.#key && createDecipheriv(CIPHER, this.#key, this.#nonces.next()).setAAD(this.#header)
      this.#expect('body', length)
      return length <= MAX_STREAM_RECORD_BYTES
    }
    if (this.#part === 'body' && this.#decipher) {
      this.#expect('tag', TAG_BYTES)
      return true
    }
    try {
      this.#decipher?.setAuthTag(this.#tag).final()
    } catch {
      return false
    }
    const pieces = this.#pieces
    this.#pieces = []
    this.#expect('header', HEADER_BYTES)
    take(this.#header[0]!, pieces, length)
    return true
  }

  #expect(part: 'header' | 'body' | 'tag', length: number): void {
    this.#part = part
    this.#missing = length
  }
}
