import { expect, it } from 'vitest'
import { argumentChecks, isIteration } from '../src/validation/arguments.ts'
import { assertOptions, checkedLater } from '../src/validation/option-checks.ts'

const toError = (message: string): Error => new RangeError(message)
const check = (options: unknown): void =>
  argumentChecks(toError).assertKnownOptions('watch()', options, ['signal', 'ttlMs'])

it.each([undefined, null, {}, Object.create(null), new (class {})(), { ttlMs: 1, other: undefined }])(
  'accepts known, unset and absent options: %#',
  (options) => expect(() => check(options)).not.toThrow(),
)

it('throws the error of the package for a misspelt option, and suggests the right name', () => {
  expect(() => check({ ttl: 1 })).toThrow(toError('watch() got "ttl": no such option; did you mean ttlMs?'))
})

it.each<[unknown, string]>([
  [() => {}, 'a function'],
  [0, 'a number'],
  ['secret', 'a string'],
  [[], 'a list'],
  [new Date(), 'a Date'],
  [new Map([['ttlMs', 1]]), 'a Map'],
  [Promise.resolve({}), 'a promise'],
  [new AbortController().signal, 'an AbortSignal'],
])('rejects a value that cannot hold options, also against a table of checks: %#', (options, kind) => {
  expect(() => check(options)).toThrow(`watch() got ${kind} in the place of its options: use { signal, ttlMs }`)
  expect(() => assertOptions(options as object, { signal: checkedLater }, toError)).toThrow('must be an object')
})

it('recognizes the arguments of a callback of an array or a set, and no others', () => {
  expect([...['a', Number.NaN].map(isIteration), isIteration('a', 'a', new Set('a'))]).toEqual([true, true, true])
  for (const [index, collection] of [[0], ['b', {}], [0, {}], [0, ['b']], ['b', new Set('a')]])
    expect(isIteration('a', index, collection)).toBe(false)
})
