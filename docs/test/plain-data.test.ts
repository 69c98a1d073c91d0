// Goal: the table of conversions is true. Method: each expression in it is written and read back, as a value and as a
// body.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runInThisContext } from 'node:vm'
import { decodeValue, encodeValue, type PlainValue } from '@hearsay/kv'
import { decodeBody, encodeBody } from '@hearsay/messaging/src/wire/bodies.ts'
import { expect, it } from 'vitest'

const page = readFileSync(join(import.meta.dirname, '..', 'reference', 'store.md'), 'utf8')
const rows = page
  .split('\n## Plain data\n')[1]!
  .split('\n## ')[0]!
  .match(/^\| `.*$/gm)!
const expressions = (cell: string): string[] => Array.from(cell.matchAll(/`([^`]+)`/g), ([, source]) => source!)
const cases = rows.flatMap((row) => {
  const [, written, read] = row.split('|')
  return expressions(written!).map((source) => [source, expressions(read!)[0] ?? read!.trim()] as const)
})
const evaluate = (source: string): PlainValue => runInThisContext(`(${source})`)

it.each(cases.filter(([, read]) => read !== 'rejected'))(
  'the plain data value %s is decoded as %s',
  (written, read) => {
    expect(decodeValue(encodeValue(evaluate(written)))).toStrictEqual(evaluate(read))
    expect(decodeBody(encodeBody([evaluate(written)]))).toStrictEqual([evaluate(read)])
  },
)

it.each(cases.filter(([, read]) => read === 'rejected'))('the value %s is rejected as plain data', (written) => {
  expect(() => encodeValue(evaluate(written))).toThrow(expect.objectContaining({ code: 'VALUE_INVALID' }))
  expect(() => encodeBody(evaluate(written))).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }))
})
