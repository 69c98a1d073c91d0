/** Converts the settings of a recorded member to hearsay options. */
import type { Compression } from '../../src/compression.ts'
import { type Encryption, Keyring } from '../../src/encryption.ts'
import type { Vector } from './vectors.ts'

/** The keys of the recordings: 00, 01, 02 and so on. */
export const keyOf = (sizeBytes: number): Uint8Array => Uint8Array.from({ length: sizeBytes }, (_, at) => at)

type Settings = Vector['settings']

/** Returns the keys of a recorded member, which has at most one. */
export const keysOf = (settings: Settings): readonly Uint8Array[] =>
  settings.keyBytes ? [keyOf(settings.keyBytes)] : []

/** Returns a recorded member's encryption settings, or `undefined` if it has no key. `nonces` are used in order. */
export function encryptionOf(settings: Settings, nonces: readonly Uint8Array[] = []): Encryption | undefined {
  if (!settings.keyBytes) return undefined
  let next = 0
  return {
    keyring: new Keyring(keysOf(settings)),
    version: settings.protocol === 1 ? 0 : 1,
    verifyOutgoing: settings.verifyOutgoing ?? true,
    nonce: () => {
      const nonce = nonces[next++]
      if (!nonce) throw new Error('more was encrypted than in the recording')
      return nonce
    },
  }
}

export const compressionOf = (settings: Settings): Compression =>
  settings.compression ? (settings.algorithm ?? 'lzw') : 'none'
