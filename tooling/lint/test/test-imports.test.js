import { expect, it } from 'vitest'
import { problemsOf } from '../test-imports.mjs'

it.each([
  ['tests/bench/a.ts', "import { b } from '../programs/databases/b.ts'"],
  ['tests/bench/a.ts', "import type { B } from '../programs/databases/b.ts'"],
  ['tests/bench/a.mjs', "const b = await import('../programs/databases/b.ts')"],
  ['tests/programs/interop/a.ts', "import { b } from '../databases/b.ts'"],
  ['tests/kit/a.ts', "export { b } from '../programs/databases/b.ts'"],
  ['packages/kv/test/a.ts', "import '../../../tests/programs/databases/b.ts'"],
])('reports %s with %s', (file, code) => {
  expect(problemsOf(file, code)).toEqual([expect.stringContaining(`${file}: imports tests/programs/databases/b.ts`)])
})

it('reports an import of a suite by its name', () => {
  expect(problemsOf('tests/fuzz/a.ts', "import '@hearsay/bench/src/main.mjs'")).toEqual([
    expect.stringContaining('imports tests/bench/src/main.mjs'),
  ])
})

it.each([
  "import { b } from './src/b.ts'",
  "import { b } from '@hearsay/test-kit/steps.ts'",
  "import { b } from '@hearsay/kv'",
  "const sample = `import { b } from '../programs/databases/b.ts'`",
])('accepts %s', (code) => {
  expect(problemsOf('tests/bench/a.ts', code)).toEqual([])
})
