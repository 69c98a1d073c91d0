// Goal: turbo's cache of `npm run generate` restores every generated file, and no hand-written one.
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../../bootstrap/checkout.mjs'
import { sourceFiles } from '../../bootstrap/source-files.mjs'

const read = (file) => readFileSync(join(root, file), 'utf8')

it('the cached outputs are the files which say that they are generated', () => {
  const { outputs } = JSON.parse(read('turbo.json')).tasks['//#generate:root']
  const files = sourceFiles(root)
  const cached = files.filter((file) => outputs.some((pattern) => posix.matchesGlob(file, pattern)))
  const generated = files
    .filter((file) => /^(apps|docs|packages)\/.*\.(md|ts)$/.test(file))
    .filter((file) => /generated\s+from\s[^.]*\sby\s+[`"]npm\s+run\s+generate/i.test(read(file)))
  expect(generated).toContain('docs/reference/errors.md')
  expect(cached).toEqual(generated)
})
