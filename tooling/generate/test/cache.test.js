// Goal: turbo's cache of `npm run generate` restores every generated file, and no hand-written one.
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../../bootstrap/checkout.mjs'
import { sourceFiles } from '../../bootstrap/source-files.mjs'

const read = (file) => readFileSync(join(root, file), 'utf8')
/** The generator allows no other file among the options pages. Every other generated file says what it is. */
const isGenerated = (file) =>
  file.startsWith('docs/reference/options/') ||
  /generated\s+from\s[^.]*\sby\s+[`"]npm\s+run\s+generate/i.test(read(file))

it('the cached outputs are exactly the generated files', () => {
  const { outputs } = JSON.parse(read('turbo.json')).tasks['//#generate:root']
  const files = sourceFiles(root)
  const cached = files.filter((file) => outputs.some((pattern) => posix.matchesGlob(file, pattern)))
  const generated = files.filter((file) => /^(apps|docs|packages)\/.*\.(md|ts)$/.test(file) && isGenerated(file))
  expect(generated).toContain('docs/reference/errors.md')
  expect(cached).toEqual(generated)
})
