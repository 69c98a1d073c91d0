// Goal: a seed's digest is the same in every process, whichever seeds ran before it, and a comparison reports another.
// Method: the real command, because it replaces the random source of its process.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const program = join(import.meta.dirname, '../src/main.mjs')
const digests = (...args: string[]) => spawnSync(process.execPath, [program, 'digests', ...args], { encoding: 'utf8' })

it('compares the digests of a seed with those of an earlier process', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-digests-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'digests.txt')
  const compareWith = (earlier: string) => {
    writeFileSync(file, earlier)
    return digests('--from', '2', '--seeds', '1', '--compare', file)
  }
  const { stdout } = digests('--seeds', '2')
  expect(compareWith(stdout)).toMatchObject({ status: 0, stdout: expect.stringContaining('13 passed, 0 failed') })
  expect(compareWith(stdout.replace('outages 2 ', 'outages 2 0'))).toMatchObject({
    status: 1,
    stdout: expect.stringContaining('FAIL outages 2 '),
  })
})
