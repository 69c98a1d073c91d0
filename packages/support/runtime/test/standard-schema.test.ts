// Goal: results of any Standard Schema become an output or a short, printable description of the issues.
// Method: hand-written schemas that return each form of result that the specification allows.
import { describe, expect, it } from 'vitest'
import { isStandardSchema, type StandardSchema, validate } from '../src/validation/standard-schema.ts'

const schemaOf = (check: StandardSchema['~standard']['validate']): StandardSchema => ({
  '~standard': { version: 1, vendor: 'test', validate: check },
})

describe('isStandardSchema', () => {
  it('accepts objects and functions', () => {
    const schema = schemaOf((value) => ({ value }))
    expect([schema, Object.assign(() => {}, schema)].map(isStandardSchema)).toEqual([true, true])
  })

  it.each([
    undefined,
    null,
    'text',
    {},
    { '~standard': { version: 1 } },
    { '~standard': { version: 2, validate() {} } },
  ])('rejects %j', (value) => expect(isStandardSchema(value)).toBe(false))
})

describe('validate', () => {
  it('returns the output of a synchronous schema without a promise', () => {
    expect(
      validate(
        schemaOf((value) => ({ value: Number(value) })),
        '7',
      ),
    ).toEqual({ ok: true, value: 7 })
  })

  it('awaits an asynchronous schema', async () => {
    const schema = schemaOf(async () => ({ issues: [{ message: 'taken' }] }))
    await expect(validate(schema, 1)).resolves.toEqual({ ok: false, problem: 'taken' })
  })

  it('fails if the result has issues, even if it also has a value', () => {
    expect(
      validate(
        schemaOf((value) => ({ value, issues: [{ message: 'no' }] })),
        1,
      ),
    ).toEqual({ ok: false, problem: 'no' })
  })

  it('prefixes each issue with its path, in both forms of segments', () => {
    const issues = [
      { message: 'required', path: ['users', 0, { key: 'id' }] },
      { message: 'odd', path: [Symbol('s')] },
    ]
    expect(
      validate(
        schemaOf(() => ({ issues })),
        1,
      ),
    ).toEqual({ ok: false, problem: 'users.0.id: required; Symbol(s): odd' })
  })

  it('lists eight issues and counts the rest', () => {
    const issues = Array.from('abcdefghijk', (message) => ({ message }))
    expect(
      validate(
        schemaOf(() => ({ issues })),
        1,
      ),
    ).toEqual({ ok: false, problem: 'a; b; c; d; e; f; g; h; and 3 more' })
  })

  it('truncates an issue and replaces control characters', () => {
    const issues = [{ message: `a\n\u001b${'x'.repeat(500)}` }]
    expect(
      validate(
        schemaOf(() => ({ issues })),
        1,
      ),
    ).toEqual({ ok: false, problem: `a  ${'x'.repeat(197)}` })
  })

  it('propagates an exception from the schema', () => {
    expect(() =>
      validate(
        schemaOf(() => expect.fail('broken schema')),
        1,
      ),
    ).toThrow('broken schema')
  })
})
