// Goal: a stream's records are the documented AES-256-GCM, and any change to them is detected.
// Method: a second implementation of the format decrypts them; every bit is flipped; records are reordered.
import { createDecipheriv, randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { newStreamHello, streamKeys } from '../src/wire/stream-hello.ts'
import { MAX_STREAM_RECORD_BYTES, RecordReader, RecordWriter } from '../src/wire/stream-records.ts'

const key = randomBytes(32)
const bodies = ['first', '', 'third']

function encoded(withKey: Uint8Array | undefined): Buffer[] {
  const writer = new RecordWriter(withKey)
  return bodies.map((body, type) => Buffer.concat(writer.encode(type, Buffer.from(body))))
}

function decoded(chunks: readonly Uint8Array[], withKey: Uint8Array | undefined) {
  const reader = new RecordReader(withKey)
  const taken: string[] = []
  const isValid = chunks.every((chunk) => reader.read(chunk, (_, pieces) => taken.push(`${Buffer.concat(pieces)}`)))
  return { isValid, taken }
}

it('encrypts each record under its number, with its header as associated data', () => {
  const record = encoded(key)[2]!
  const decipher = createDecipheriv('aes-256-gcm', key, Buffer.from('000000000000000000000002', 'hex'))
  decipher.setAAD(Buffer.of(2, 0, 0, 5)).setAuthTag(record.subarray(-16))
  expect(`${decipher.update(record.subarray(4, -16))}${decipher.final()}`).toBe('third')
})

it.each([key, undefined])('reads records that are split anywhere', (withKey) => {
  const bytes = Buffer.concat(encoded(withKey))
  for (let at = 0; at <= bytes.length; at++)
    expect(decoded([bytes.subarray(0, at), bytes.subarray(at)], withKey)).toEqual({ isValid: true, taken: bodies })
})

it('delivers nothing from a record with a flipped bit, or after it', () => {
  const bytes = Buffer.concat(encoded(key))
  for (let bit = 0; bit < 8 * encoded(key)[0]!.length; bit++) {
    const damaged = Buffer.from(bytes)
    damaged[bit >> 3]! ^= 1 << (bit & 7)
    expect(decoded([damaged], key).taken).toEqual([])
  }
})

it('rejects a record that is repeated, or follows a missing one', () => {
  const [first, , third] = encoded(key) as [Buffer, Buffer, Buffer]
  for (const next of [first, third]) expect(decoded([first, next], key)).toEqual({ isValid: false, taken: ['first'] })
})

it('rejects an oversized record at its header', () => {
  const header = Buffer.alloc(4)
  header.writeUIntBE(MAX_STREAM_RECORD_BYTES + 1, 1, 3)
  expect(decoded([header], undefined).isValid).toBe(false)
})

it('gives each direction of each stream its own key, if either member encrypts', () => {
  const [opener, acceptor, plain] = [newStreamHello(true), newStreamHello(false), newStreamHello(false)]
  const keys = streamKeys(opener, acceptor, true)!
  expect(streamKeys(acceptor, opener, false)).toEqual({ sending: keys.receiving, receiving: keys.sending })
  expect(keys.sending).not.toEqual(keys.receiving)
  expect(streamKeys(opener, plain, true)!.sending).not.toEqual(keys.sending)
  expect(streamKeys(plain, acceptor, true)).toBeUndefined()
})
