// Compares the seed lookups of hearsay and real dskit, in namespaces from which no query can escape.
import { join } from 'node:path'
import { goBinary } from '@hearsay/test-kit/go/go-build.ts'
import { run } from '@hearsay/test-kit/namespaces/tools.ts'
import { beforeAll, expect, it } from 'vitest'
import { situations } from '../src/names/situations.ts'

let results: Record<string, object>

beforeAll(async () => {
  const program = [process.execPath, '-C', '@hearsay/source', join(import.meta.dirname, '../src/names/compare.ts')]
  results = JSON.parse(await run('unshare', ['--net', '--mount', '--uts', ...program, goBinary('dskit-peer')]))
}, 240_000)

for (const { title, only } of situations)
  it(`${only ? `only ${only} finds` : 'dskit and hearsay find'} the seed with ${title}`, () => {
    expect(Object.keys(results[title]!).sort()).toEqual(only ? [only] : ['dskit', 'hearsay'])
  })
