import { expect, it } from 'vitest'
import { encodeBody, encodePooledBody } from '../src/wire/bodies.ts'

it('encodePooledBody produces the same format and bytes as encodeBody', () => {
  for (const value of [undefined, null, Uint8Array.of(1), { a: [1, 'text'] }, 'x'.repeat(10_000)])
    expect(encodePooledBody(value)).toEqual(encodeBody(value))
})

it('encodePooledBody reports the path of a value that cannot be encoded', () => {
  expect(() => encodePooledBody({ a: [new Map()] }, 'answer')).toThrow(
    expect.objectContaining({ code: 'INVALID_ARGUMENT', message: expect.stringMatching(/^answer\.a\[0\]: /) }),
  )
})
