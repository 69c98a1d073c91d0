// Goal: the recipes stay as short as the page says. Method: format each one as the repository does, and count its lines.
import { execFileSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { recipes } from '../src/recipe-page.ts'

const root = join(import.meta.dirname, '../../..')
const biome = createRequire(join(root, 'package.json')).resolve('@biomejs/biome/bin/biome')

it.for(['cache.ts', 'limiter.ts', 'rooms.ts'])('%s is formatted and has under 15 lines of glue', (name) => {
  const code = recipes.get(name)
  const formatted = execFileSync(process.execPath, [biome, 'format', `--stdin-file-path=${name}`], {
    cwd: root,
    input: code ?? '',
    encoding: 'utf8',
  })
  expect(formatted).toBe(code)
  expect(formatted.split('\n').filter((line) => !/^\s*(import |\/\/|$)/.test(line)).length).toBeLessThan(15)
})
