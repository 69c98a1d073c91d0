import { expect, it } from 'vitest'
import { dispose, MIN_DISPOSABLE_BYTES, markDisposable } from '../src/host/disposable-bytes.ts'

const SIZE = 4 * MIN_DISPOSABLE_BYTES

it('frees the buffer of a marked array, once', () => {
  const bytes = markDisposable(new Uint8Array(SIZE))
  dispose(bytes)
  dispose(bytes)
  expect(bytes.buffer.byteLength).toBe(0)
})

it.each<[string, () => Uint8Array]>([
  ['an array that is not marked', () => new Uint8Array(SIZE)],
  ['another view of a marked array', () => markDisposable(new Uint8Array(SIZE)).subarray(0)],
  ['a slice of a pool', () => markDisposable(new Uint8Array(SIZE).subarray(SIZE / 2))],
  ['a small array', () => markDisposable(new Uint8Array(MIN_DISPOSABLE_BYTES - 1))],
])('does not free %s', (_, make) => {
  const bytes = make()
  dispose(bytes)
  expect(bytes.length).toBeGreaterThan(0)
})
