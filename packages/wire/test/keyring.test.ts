// Tests that the keyring behaves like memberlist's, and reports why it rejects an operation.
import { describe, expect, it } from 'vitest'
import { Keyring, KeyringError, keyFingerprint } from '../src/encryption.ts'
import { MAX_KEYS } from '../src/limits.ts'

const key = (first: number, bytes = 16): Uint8Array => Uint8Array.from({ length: bytes }, (_, index) => first + index)
const [a, b, c] = [key(1), key(2, 24), key(3, 32)] as const
const firsts = (ring: Keyring): number[] => ring.keys().map((each) => each[0]!)
const codeOf = (run: () => unknown): string | undefined => {
  try {
    run()
  } catch (error) {
    if (error instanceof KeyringError) return error.code
    throw error
  }
  return undefined
}

describe('a keyring', () => {
  it('makes the first key primary, and removes duplicates', () => {
    const ring = new Keyring([a, b, a, c, b])
    expect(firsts(ring)).toEqual([1, 2, 3])
    expect(ring.primary).toEqual(a)
    expect(ring.size).toBe(3)
  })

  it('has no primary key while empty, and makes the first added key primary', () => {
    const ring = new Keyring()
    expect(ring.primary).toBeUndefined()
    ring.add(b)
    expect(ring.primary).toEqual(b)
  })

  it('moves the used key to the front and keeps the order of the others', () => {
    const ring = new Keyring([a, b, c])
    ring.use(c)
    expect(firsts(ring)).toEqual([3, 1, 2])
    ring.add(a)
    expect(firsts(ring)).toEqual([3, 1, 2])
  })

  it('removes any key but the primary one, and ignores unknown ones', () => {
    const ring = new Keyring([a, b, c])
    expect(codeOf(() => ring.remove(a))).toBe('PRIMARY_KEY')
    ring.remove(b)
    ring.remove(b)
    expect(firsts(ring)).toEqual([1, 3])
    expect(codeOf(() => new Keyring().remove(a))).toBeUndefined()
  })

  it.each([0, 1, 15, 17, 31, 33, 64])('rejects a key of %i bytes', (bytes) => {
    expect(codeOf(() => new Keyring([key(1, bytes)]))).toBe('KEY_LENGTH')
    expect(codeOf(() => new Keyring([a]).add(key(1, bytes)))).toBe('KEY_LENGTH')
  })

  it('throws when use is called with a key that is not installed', () => {
    expect(codeOf(() => new Keyring([a]).use(b))).toBe('UNKNOWN_KEY')
  })

  it('limits the number of keys', () => {
    const ring = new Keyring(Array.from({ length: MAX_KEYS }, (_, index) => key(index)))
    expect(codeOf(() => ring.add(key(100, 32)))).toBe('TOO_MANY_KEYS')
  })

  it('replaces all keys atomically', () => {
    const ring = new Keyring([a, b])
    expect(codeOf(() => ring.replace([c, key(1, 5)]))).toBe('KEY_LENGTH')
    expect(firsts(ring)).toEqual([1, 2])
    ring.replace([c, a])
    expect(firsts(ring)).toEqual([3, 1])
  })

  it('copies its keys, and identifies them by fingerprint', () => {
    const mine = key(7)
    const ring = new Keyring([mine])
    mine.fill(0)
    expect(ring.primary?.[0]).toBe(7)
    expect(ring.fingerprints()).toEqual([keyFingerprint(key(7))])
    // The expected value is the SHA-256 prefix of the bytes 7 to 22, computed independently.
    expect(keyFingerprint(key(7))).toBe('2f4ff75e744865f2')
  })
})

describe('keys as text', () => {
  const [old, next] = [new Uint8Array(32).fill(1), new Uint8Array(24).fill(2)]
  const [OLD, NEW] = [old, next].map((bytes) => Buffer.from(bytes).toString('base64')) as [string, string]

  it.each([
    [`${OLD},${NEW}`],
    [` ${OLD}, ${NEW}\r\n`],
    [`${OLD}\n${NEW}`],
    [[OLD, next]],
    [[`${OLD},${NEW}`, undefined]],
  ])('a keyring reads every key of %j', (keys) => {
    expect(new Keyring(keys).keys()).toEqual([old, next])
    const replaced = new Keyring(NEW)
    replaced.replace(keys)
    expect(replaced.keys()).toEqual([old, next])
  })

  it.each([[undefined], [''], [[undefined]], [['']]])('%j is no key, and cannot replace a key', (keys) => {
    expect(new Keyring(keys).size).toBe(0)
    expect(codeOf(() => new Keyring(OLD).replace(keys!))).toBe('PRIMARY_KEY')
  })

  it('add, use and remove take one key each', () => {
    const keyring = new Keyring(OLD)
    for (const call of ['add', 'use', 'remove'] as const)
      expect(() => keyring[call](`${NEW},${OLD}`)).toThrow('takes one key')
    keyring.add(`${NEW}\n`)
    keyring.use(NEW)
    keyring.remove(OLD)
    expect(keyring.keys()).toEqual([next])
  })
})
