// Compares the search order of hearsay and real glibc, in namespaces from which no query can escape.
import { join } from 'node:path'
import { run } from '@hearsay/test-kit/namespaces/tools.ts'
import { beforeAll, expect, it } from 'vitest'
import { variablesCases } from '../src/names/variables.ts'

let results: { glibc: string[]; hearsay: string[] }[]

beforeAll(async () => {
  const program = join(import.meta.dirname, '../src/names/compare-glibc.ts')
  const node = [process.execPath, '-C', '@hearsay/source']
  results = JSON.parse(await run('unshare', ['--net', '--mount', '--uts', ...node, program]))
}, 60_000)

for (const [index, lookup] of variablesCases.entries())
  it(`hearsay queries the same names as glibc for ${JSON.stringify(lookup)}`, () => {
    const { glibc, hearsay } = results[index]!
    expect(glibc).not.toEqual([])
    expect(hearsay).toEqual(glibc)
  })
