/** Checks the format of encrypted batches by decrypting them with `node:crypto`. */
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { Keyring } from '@hearsay/wire'
import { beforeEach, expect, it, vi } from 'vitest'
import { BatchReader, BatchSealer, type Sealing } from '../src/wire/batches.ts'

// Avoids `vi.mock`, which does not affect modules that another test file has already loaded.
beforeEach(() => {
  vi.spyOn(crypto, 'createCipheriv')
  vi.spyOn(crypto, 'createDecipheriv')
  syncBuiltinESMExports()
  return () => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  }
})

const key = new Uint8Array(32).fill(3)
const connection = Uint8Array.of(7, 7, 7, 7)
const frames = Uint8Array.of(1, 2, 3)

function endOf(isDialler: boolean): { sealer: BatchSealer; reader: BatchReader } {
  const sealing: Sealing = { label: 'x', encryption: { keyring: new Keyring([key]) }, connection, isDialler }
  return { sealer: new BatchSealer(sealing), reader: new BatchReader(sealing) }
}

it('an encrypted batch authenticates its label, connection, direction and sequence number', async () => {
  const { sealer } = endOf(true)
  for (let number = 1; number <= 300; number++) {
    const batch = Buffer.from(sealer.seal(frames))
    expect([...batch.subarray(0, 6)]).toEqual([1, 0, 0, 0, 1 + 12 + frames.length + 16, 1])
    const decipher = crypto.createDecipheriv('aes-256-gcm', key, batch.subarray(6, 18))
    decipher.setAAD(Uint8Array.of(0x78, ...connection, 1, 0, 0, 0, 0, 0, 0, number >> 8, number))
    decipher.setAuthTag(batch.subarray(-16))
    expect([...decipher.update(batch.subarray(18, -16)), ...decipher.final()]).toEqual([...frames])
    if (number % 2 === 0) await Promise.resolve()
  }
})

it('batch ciphers are created ahead of time after each write, not while a batch is sealed or opened', async () => {
  const [a, b] = [endOf(true), endOf(false)]
  const createdOnTheWay: number[] = []
  for (let trip = 0; trip < 4; trip++)
    for (const [from, to] of [[a, b] as const, [b, a] as const]) {
      vi.clearAllMocks()
      const take = vi.fn()
      expect(to.reader.read(from.sealer.seal(frames), take)).toBeUndefined()
      expect(take).toHaveBeenCalledExactlyOnceWith(frames)
      createdOnTheWay.push(
        vi.mocked(crypto.createCipheriv).mock.calls.length + vi.mocked(crypto.createDecipheriv).mock.calls.length,
      )
      await Promise.resolve()
    }
  // A reader needs two batches to detect that the nonces are sequential.
  expect(createdOnTheWay).toEqual([2, 2, 1, 1, 0, 0, 0, 0])
})
