import { expect, it, vi } from 'vitest'
import { warnOfIgnored, warnOfIgnoredOptions } from '../src/ignored-arguments.ts'

function warningsOf(...options: unknown[]) {
  const warn = vi.fn()
  const logger = { warn }
  for (const each of options) warnOfIgnoredOptions(logger, 'key.watch()', each, ['signal', 'ttlMs'], 'a loop')
  return warn.mock.calls.map(([message]) => message)
}

it('accepts known, unset and absent options', () => {
  expect(warningsOf(undefined, null, {}, { ttlMs: 1, other: undefined })).toEqual([])
})

it('warns once of a misspelt option, and suggests the right name', () => {
  expect(warningsOf({ ttl: 1 }, { ttl: 2 })).toEqual(['key.watch() ignores "ttl": no such option; did you mean ttlMs?'])
})

it('warns once of each kind of value in the place of the options', () => {
  expect(warningsOf(() => {}, 1, 2, new AbortController().signal)).toEqual([
    'key.watch() ignores a function in the place of its options: use a loop',
    'key.watch() ignores a number in the place of its options: use a loop',
    'key.watch() ignores an AbortSignal in the place of its options: use `{ signal }`',
  ])
})

it('emits a process warning for each mistake if there is no logger', () => {
  using emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  for (const call of ['map.set()', 'set.add()', 'map.set()']) warnOfIgnored(undefined, call, 'ignores an argument')
  expect(emitWarning.mock.calls.map(([message]) => message)).toEqual([
    'map.set() ignores an argument (call=map.set())',
    'set.add() ignores an argument (call=set.add())',
  ])
})
