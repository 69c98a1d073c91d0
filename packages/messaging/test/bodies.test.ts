import { expect, it } from 'vitest'
import { encodeBody, encodePooledBody } from '../src/wire/bodies.ts'

it('gives a pooled body the format and bytes of one with its own buffer', () => {
  for (const value of [undefined, null, Uint8Array.of(1), { a: [1, 'text'] }, 'x'.repeat(10_000)])
    expect(encodePooledBody(value)).toEqual(encodeBody(value))
})

it('names the place of what a pooled body cannot hold', () => {
  expect(() => encodePooledBody({ a: [new Map()] }, 'answer')).toThrow(
    expect.objectContaining({ code: 'INVALID_ARGUMENT', message: expect.stringMatching(/^answer\.a\[0\]: /) }),
  )
})
