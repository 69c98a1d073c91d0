// Goal: users can look up a log message or an error code. Method: the text that the pages quote must occur in the
// sources.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageFolders } from '@hearsay/bootstrap/package-folders.mjs'
import { expect, it } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const page = readFileSync(join(root, 'docs', 'troubleshooting.md'), 'utf8')

const sources = packageFolders(root).flatMap((name) => {
  const folder = join(root, name, 'src')
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => readFileSync(join(folder, file), 'utf8'))
})

it('every message quoted on the troubleshooting page exists in the sources', () => {
  const cells = Array.from(page.matchAll(/^\| ([^|]+?) +\|/gm), ([, cell]) => cell!)
  const messages = cells.flatMap((cell) => Array.from(cell.matchAll(/`([a-z][a-z’']* [^`]*)`/g), ([, text]) => text!))
  expect(messages.length).toBeGreaterThan(3)
  for (const part of messages.flatMap((text) => text.split('…')).map((text) => text.trim()))
    expect(
      sources.some((source) => source.includes(part)),
      part,
    ).toBe(true)
})
