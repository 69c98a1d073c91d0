// Tests that text and other values that are not bytes are refused instead of becoming zeros.
import { inspect } from 'node:util'
import { runInNewContext } from 'node:vm'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { keyFingerprint, sealBody } from '../src/encryption.ts'
import {
  BodySealer,
  type Encryption,
  encodePacket,
  encodeStreamMessage,
  formatAddress,
  Keyring,
  openPacket,
  Part,
  StreamReader,
  sealPacket,
} from '../src/index.ts'

const key = Uint8Array.from({ length: 32 }, (_, index) => 8 * index)
const passphrase = 'correcthorsebatterystaplecorrect'
const base64 = Buffer.from(key).toString('base64')
const untyped = (value: unknown) => value as never

function errorOf(run: () => unknown): Error & { code?: string } {
  try {
    run()
  } catch (error) {
    return error as Error
  }
  throw new Error('nothing was thrown')
}

afterEach(() => void vi.restoreAllMocks())

describe('a keyring', () => {
  it.each<[string, unknown]>([
    ['a passphrase', 'correct-horse-battery-staple-ok!'],
    ['16 digits', '1234567890123456'],
    ['base64 without its padding', base64.slice(0, -1)],
    ['a list of letters', [...passphrase]],
    ['a list with gaps', new Array(32)],
    ['wider numbers', new Uint16Array(16).fill(256)],
    ['fractions', new Float64Array(16).fill(0.5)],
    ['an ArrayBuffer', key.buffer],
    ['a number', 32],
    ['null', null],
  ])('refuses %s, and shows how to generate a key without repeating it', (_, given) => {
    const keyring = new Keyring([key])
    const calls: [string, () => unknown][] = [
      ['KEY_LENGTH', () => new Keyring([untyped(given)])],
      ['KEY_LENGTH', () => keyring.add(untyped(given))],
      ['KEY_LENGTH', () => keyring.replace([untyped(given)])],
      ['KEY_LENGTH', () => keyring.remove(untyped(given))],
      ['UNKNOWN_KEY', () => keyring.use(untyped(given))],
    ]
    for (const [code, call] of calls) {
      const error = errorOf(call)
      expect(error).toMatchObject({ code, message: expect.stringContaining('openssl rand -base64 32') })
      if (typeof given === 'string') expect(inspect(error)).not.toContain(given.slice(0, 8))
    }
    expect(keyring.keys()).toEqual([key])
  })

  it('refuses bytes in the place of the list', () => {
    expect(() => new Keyring([key]).replace(untyped(key))).toThrow('takes a list of keys')
  })

  it.each<[string, unknown]>([
    ['a Buffer', Buffer.from(key)],
    ['an array', [...key]],
    ['decimal strings', key.join().split(',')],
    ['signed bytes', new Int8Array(key.buffer)],
    ['a Uint8ClampedArray', Uint8ClampedArray.from(key)],
    ['a Uint16Array of bytes', Uint16Array.from(key)],
    ['an array-like object', { ...key, length: 32 }],
    ['bytes of another realm', runInNewContext('Uint8Array').from(key)],
  ])('accepts %s', (_, given) => {
    expect(new Keyring([untyped(given)]).keys()).toEqual([key])
  })

  it('prints fingerprints only', () => {
    const keyring = new Keyring([key])
    expect(inspect(keyring)).toBe(`Keyring { fingerprints: [ '${keyFingerprint(key)}' ] }`)
    expect(JSON.stringify(keyring)).toBe(`{"fingerprints":["${keyFingerprint(key)}"]}`)
  })
})

describe('encoders', () => {
  const alive = { type: 'alive', incarnation: 1, node: 'a', address: key.slice(0, 4), port: 1, versions: null } as const

  it.each<[string, (value: never) => unknown]>([
    ['payload', (payload) => Part.of({ type: 'user', payload })],
    ['payload', (payload) => Part.of({ type: 'ack', seqNo: 1, payload })],
    ['meta', (meta) => Part.of({ ...alive, meta })],
    ['address', (address) => Part.of({ ...alive, address })],
    ['payload', (payload) => encodeStreamMessage({ type: 'user', payload })],
    ['userState', (userState) => encodeStreamMessage({ type: 'push-pull', join: false, nodes: [], userState })],
    ['payload', (payload) => sealPacket(payload, { label: 'a' })],
    ['nonce', (nonce) => sealBody(key, key, key, 1, nonce)],
  ])('refuse text and an ArrayBuffer as %s (%#)', (name, encode) => {
    for (const value of ['twelve chars', new ArrayBuffer(12)])
      expect(() => encode(untyped(value))).toThrow(`${name} must be a Uint8Array`)
  })
})

it.each<[string, () => unknown]>([
  ['sealPacket() has no option keyring', () => sealPacket(key, untyped({ keyring: new Keyring([key]) }))],
  [
    'encodeStreamMessage() has no option keyring',
    () => encodeStreamMessage({ type: 'user', payload: key }, untyped({ keyring: new Keyring([key]) })),
  ],
  ['takes one key', () => Object(new Keyring()).add(key, key)],
  ['takes bytes, not text', () => keyFingerprint(untyped(base64))],
])('throws: %s', (message, call) => {
  expect(call).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT', message: expect.stringContaining(message) }))
})

it.each([[undefined], [null], [[]], [new Set()]])('a keyring keeps its keys when they are replaced with %j', (keys) => {
  const keyring = new Keyring([key])
  expect(() => keyring.replace(untyped(keys))).toThrow(expect.objectContaining({ code: 'PRIMARY_KEY' }))
  expect(keyring.size).toBe(1)
})

it('a keyring cannot be emptied through the list of its keys', () => {
  const keyring = new Keyring([key])
  expect(() => Object(keyring.keys()).pop()).toThrow(TypeError)
  expect(keyring.size).toBe(1)
})

describe('text where bytes are needed', () => {
  const text = untyped('twelve chars')
  const encryption = { keyring: new Keyring([key]) }
  const entry = { name: 'a', address: key.slice(0, 4), port: 1, meta: null, incarnation: 1, state: 0, versions: null }
  const ping = { type: 'ping', seqNo: 1, node: 'a', sourceAddress: null, sourcePort: 1, sourceNode: 'b' } as const
  const state = (fields: object) =>
    encodeStreamMessage({ type: 'push-pull', join: false, nodes: [{ ...entry, ...fields }], userState: key })

  it.each<[string, () => unknown]>([
    ['a user message', () => encodePacket([new Part({ type: 'user', payload: text })])],
    ['an ack', () => new Part({ type: 'ack', seqNo: 1, payload: text }).bytes],
    ['the source of a ping', () => Part.of({ ...ping, sourceAddress: text }).bytes],
    ['the source of a stream ping', () => encodeStreamMessage({ ...ping, sourceAddress: text })],
    ['a target', () => Part.of({ type: 'indirect-ping', seqNo: 1, node: 'a', port: 1, target: text }).bytes],
    ['the address of an entry', () => state({ address: text })],
    ['the metadata of an entry', () => state({ meta: text })],
    ['a list of parts', () => encodePacket([text])],
    ['a plain packet', () => sealPacket(text)],
    ['an encrypted packet', () => sealPacket(text, { encryption })],
    ['a nonce', () => sealPacket(key, { encryption: { ...encryption, nonce: () => text } })],
    ['a body', () => new BodySealer().seal(text, key, key, 0)],
    ['the key of a body', () => new BodySealer().seal(key, untyped(passphrase), key, 0)],
    ['a chunk', () => new StreamReader({ role: 'acceptor' }).push(text)],
    ['an IP address', () => formatAddress(untyped('1234'), 1)],
  ])('is refused in %s', (_, call) => {
    expect(call).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }))
  })
})

describe('a missing key', () => {
  const message = { type: 'user', payload: key } as const
  const packet = encodePacket([new Part(message)])
  const read = (encryption: Encryption) => {
    const reader = new StreamReader({ role: 'acceptor', encryption })
    reader.push(encodeStreamMessage(message))
    return reader.next().kind
  }

  it.each([[undefined], [''], [' , '], [[undefined]], [['']]])('given as %j seals and opens nothing', (keys) => {
    const encryption = { keyring: new Keyring(keys) }
    const missing = expect.objectContaining({ code: 'KEY_MISSING' })
    expect(() => sealPacket(packet, { encryption })).toThrow(missing)
    expect(() => encodeStreamMessage(message, { encryption })).toThrow(missing)
    expect(openPacket(packet, { encryption })).toMatchObject({ ok: false, drop: { reason: 'not-encrypted' } })
    expect(read(encryption)).toBe('failed')

    const replaced = new Keyring()
    replaced.replace(untyped(keys))
    expect(() => sealPacket(packet, { encryption: { keyring: replaced } })).toThrow(missing)

    encryption.keyring.add(key)
    expect(openPacket(sealPacket(packet, { encryption }), { encryption })).toEqual({ ok: true, payload: packet })
  })

  it.each<Encryption>([
    { keyring: new Keyring() },
    { keyring: new Keyring([]) },
    { keyring: new Keyring(undefined), verifyIncoming: false, verifyOutgoing: false },
  ])('is not assumed where plain text is chosen (%#)', (encryption) => {
    expect(sealPacket(packet, { encryption })).toEqual(packet)
    expect([openPacket(packet, { encryption }).ok, read(encryption)]).toEqual([true, 'message'])
  })

  it.each<unknown>([new Keyring([key]), key, base64, { key }, { keys: [key] }, { encryptionKeys: base64 }])(
    'is reported if it was passed in the wrong place (%#)',
    (options) => {
      for (const call of [sealPacket, openPacket])
        expect(() => call(packet, untyped(options))).toThrow('pass { encryption: { keyring } }')
    },
  )
})
