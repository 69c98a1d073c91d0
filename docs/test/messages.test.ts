// Goal: every messaging error code is documented. Method: the codes in the sources are compared with the table of
// failed calls.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const root = join(import.meta.dirname, '..', '..')

it('the table of failed calls lists every messaging error code', () => {
  const errors = readFileSync(join(root, 'packages/extensions/messaging/src/errors.ts'), 'utf8')
  const codes = Array.from(errors.matchAll(/^ {2}\| '([A-Z_]+)'/gm), ([, code]) => code!)
  const page = readFileSync(join(root, 'docs', 'messages.md'), 'utf8')
  const section = page.split(/^## /m).find((text) => text.startsWith('When a call fails'))!
  const table = section.match(/^\| `.*$/gm)!
  const explained = table.flatMap((row) => Array.from(row.matchAll(/`([A-Z_]+)`/g), ([, code]) => code!))
  expect(codes.length).toBeGreaterThan(10)
  expect(explained.toSorted()).toEqual(codes.toSorted())
})
