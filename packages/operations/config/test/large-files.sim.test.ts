// Goal: no file within the size limits exhausts the heap. Method: a process with a small heap reads each file.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runCapped } from '@hearsay/test-kit/processes/capped.ts'
import { isFull } from '@hearsay/vitest-config/runs'
import { afterAll, expect, it } from 'vitest'

const folder = mkdtempSync(join(tmpdir(), 'hearsay-capped-files-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Returns what the expression `read` makes of a `file` with this text. */
function outcomeOf(text: string, read: string): Promise<unknown> {
  const file = join(folder, 'large.yaml')
  writeFileSync(file, text)
  return runCapped(
    import.meta.dirname,
    `import { parseConfig, problemLines } from '../src/config.ts'
    import { readMultiSwitch } from '../src/runtime-config.ts'
    const file = ${JSON.stringify(file)}
    console.log(JSON.stringify(${read}))`,
  )
}

// Parsing takes seconds of CPU time, so the gate reads a third of the size.
const mebibytes = isFull ? 15 : 5

it(`reads a runtime file of ${mebibytes} MiB within a heap of 256 MiB`, async () => {
  const limits = Array.from({ length: 10 }, (_, at) => `    max_global_series_per_user_${at}: 150000\n`).join('')
  const tenants = Array.from({ length: mebibytes * 2470 }, (_, at) => `  tenant-${at}:\n${limits}`).join('')
  expect(tenants.length).toBeGreaterThan(mebibytes * 1024 * 1024)
  const text = `overrides:\n${tenants}multi_kv_config: {primary: etcd}\n`
  expect(await outcomeOf(text, 'readMultiSwitch([file])')).toEqual({ primary: 'etcd' })
})

it.each([
  ['opening brackets', '['.repeat(2_000_000), 'MAX_YAML_DEPTH'],
  ['closing brackets', ']'.repeat(2_000_000), 'MAX_YAML_TOKENS'],
  ['empty lists', `[${'[],'.repeat(700_000)}]`, 'MAX_YAML_TOKENS'],
  ['commas that stay within the limits', `[${','.repeat(399_000)}]`, 'is not YAML'],
])('refuses a configuration file of %s within a heap of 256 MiB', async (_, text, message) => {
  const read = "problemLines(parseConfig(['-config.file=' + file], {}).problems)"
  expect(await outcomeOf(text, read)).toContain(message)
})
