// Goal: the recipes compile, and are formatted. Method: the repository's compiler options and formatter.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { recipes } from '../src/recipe-page.ts'

const root = join(import.meta.dirname, '../../../..')
const biome = createRequire(join(root, 'package.json')).resolve('@biomejs/biome/bin/biome')

it.for(['cache.ts', 'limiter.ts', 'rooms.ts'])('the recipe %s is formatted', (name) => {
  const code = recipes.get(name)
  const formatted = execFileSync(process.execPath, [biome, 'format', `--stdin-file-path=${name}`], {
    cwd: root,
    input: code ?? '',
    encoding: 'utf8',
  })
  expect(formatted).toBe(code)
})

it('the recipes pass the type checker', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-recipe-types-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  symlinkSync(join(import.meta.dirname, '../node_modules'), join(folder, 'node_modules'), 'junction')
  const compilerOptions = { typeRoots: [join(root, 'node_modules/@types')] }
  const config = { extends: join(root, 'tsconfig.base.json'), compilerOptions, files: [...recipes.keys(), 'store.ts'] }
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(config))
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  for (const [name, code] of recipes) writeFileSync(join(folder, name), code)
  writeFileSync(
    join(folder, 'store.ts'),
    `import type { Store } from 'express-rate-limit'
    import { clusterLimiter } from './limiter.ts'
    clusterLimiter satisfies (...args: never[]) => Promise<Store>`,
  )
  const tsc = join(root, 'node_modules/typescript7/bin/tsc')
  const { status, stdout } = spawnSync(process.execPath, [tsc, '--project', folder], { encoding: 'utf8' })
  expect({ status, stdout }).toEqual({ status: 0, stdout: '' })
})
