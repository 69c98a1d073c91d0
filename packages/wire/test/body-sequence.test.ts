/**
 * Tests counter-based nonces: the bodies keep the ordinary format, and preparing a cipher never changes what is
 * accepted.
 */
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { toHex } from '@hearsay/encoding'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { openBody, sealBody } from '../src/encryption.ts'
import { BodyOpener, BodySealer } from '../src/index.ts'

// Avoid `vi.mock`, which has no effect on modules that another test file has already loaded.
beforeEach(() => {
  vi.spyOn(crypto, 'createCipheriv')
  vi.spyOn(crypto, 'createDecipheriv')
  syncBuiltinESMExports()
  return () => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  }
})

const [key, otherKey] = [new Uint8Array(32).fill(1), new Uint8Array(16).fill(2)]
const aad = Uint8Array.of(9, 9)
const text = Uint8Array.of(1, 2, 3)

const nonceOf = (body: Uint8Array): bigint => BigInt(`0x${toHex(body.subarray(1, 13))}`)

/** Returns a sealer and an opener that have exchanged enough bodies for the opener to predict the next nonce. */
function warmedUp(): { sealer: BodySealer; opener: BodyOpener } {
  const [sealer, opener] = [new BodySealer(), new BodyOpener()]
  for (let count = 0; count < 2; count++) opener.open(sealer.seal(text, key, aad, 0), [key], aad)
  opener.prepare(key)
  return { sealer, opener }
}

describe('BodySealer', () => {
  it('writes bodies that openBody decrypts, with consecutive nonces, whether or not a cipher was prepared', () => {
    const sealer = new BodySealer()
    const nonces: bigint[] = []
    // 600 bodies cause at least two carries into the second byte of the nonce.
    for (let count = 0; count < 600; count++) {
      if (count % 3 !== 0) sealer.prepare(count % 3 === 1 ? key : otherKey)
      const body = sealer.seal(text, key, aad, 5).subarray(5)
      expect(openBody(body, [key], aad)).toEqual(text)
      nonces.push(nonceOf(body))
    }
    expect(nonces).toEqual(nonces.map((_, count) => nonces[0]! + BigInt(count)))
  })

  it('starts each connection with a different nonce', () => {
    const firsts = Array.from({ length: 1000 }, () => nonceOf(new BodySealer().seal(text, key, aad, 0)) >> 32n)
    expect(new Set(firsts).size).toBe(1000)
  })
})

describe('a body with a prepared cipher', () => {
  it('is encrypted and decrypted without creating another cipher', () => {
    const { sealer, opener } = warmedUp()
    sealer.prepare(key)
    vi.clearAllMocks()
    expect(opener.open(sealer.seal(text, key, aad, 0), [key], aad)).toEqual(text)
    expect(crypto.createCipheriv).not.toHaveBeenCalled()
    expect(crypto.createDecipheriv).not.toHaveBeenCalled()
    expect(opener.open(sealer.seal(text, key, aad, 0), [key], aad)).toEqual(text)
    expect(crypto.createDecipheriv).toHaveBeenCalledOnce()
  })

  it('is rejected if any byte or the associated data differs', () => {
    for (let at = 0; at < 1 + 12 + text.length + 16; at++) {
      const { sealer, opener } = warmedUp()
      const body = sealer.seal(text, key, aad, 0)
      body[at]! ^= 1
      expect(opener.open(body, [key], aad), `byte ${at}`).toBeUndefined()
    }
    const { sealer, opener } = warmedUp()
    expect(opener.open(sealer.seal(text, key, aad, 0), [key], Uint8Array.of(9))).toBeUndefined()
  })

  it('is rejected if it is truncated', () => {
    for (let length = 0; length < 1 + 12 + text.length + 16; length++) {
      const { sealer, opener } = warmedUp()
      expect(opener.open(sealer.seal(text, key, aad, 0).subarray(0, length), [key], aad)).toBeUndefined()
    }
  })

  it('is rejected if its key was removed after the cipher was prepared', () => {
    const { sealer, opener } = warmedUp()
    expect(opener.open(sealer.seal(text, key, aad, 0), [otherKey], aad)).toBeUndefined()
  })

  it('is decrypted after the sender changes its key', () => {
    const { sealer, opener } = warmedUp()
    expect(opener.open(sealer.seal(text, otherKey, aad, 0), [key, otherKey], aad)).toEqual(text)
  })
})

it('BodyOpener decrypts bodies with random nonces, creating one decipher for each', () => {
  const opener = new BodyOpener()
  for (const version of [1, 1, 0, 1] as const) {
    opener.prepare(key)
    expect(opener.open(sealBody(text, key, aad, version, crypto.randomBytes(12)), [key], aad)).toEqual(text)
  }
  expect(crypto.createDecipheriv).toHaveBeenCalledTimes(4)
})
