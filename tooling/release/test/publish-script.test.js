// Goal: no package manager's script overwrites a checkout. Method: runs a copy of the scripts, in which packing only
// leaves a mark, with the variables that each manager sets.
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

function prepare(folder, manager, script) {
  const work = mkdtempSync(join(tmpdir(), 'hearsay-publish-'))
  onTestFinished(() => rmSync(work, { recursive: true, force: true }))
  const scripts = join(work, folder, 'tooling/release')
  for (const file of ['prepare.mjs', 'temporary-clone.mjs', '../bootstrap/checkout.mjs'])
    cpSync(join(import.meta.dirname, '..', file), join(scripts, file))
  writeFileSync(join(scripts, 'pack.mjs'), "(await import('node:fs')).writeFileSync('packed', '')")
  const env = { npm_config_user_agent: `${manager}/1.0.0`, npm_lifecycle_event: script }
  const { status, stderr } = spawnSync(process.execPath, [join(scripts, 'prepare.mjs')], { cwd: work, env })
  return { status, stderr: `${stderr}`, hasPacked: existsSync(join(work, 'packed')) }
}

it.each(['npm', 'pnpm', 'yarn', 'bun'])('%s leaves a checkout alone, and names the release command', (manager) => {
  const told = { status: 1, stderr: expect.stringContaining('npm run release'), hasPacked: false }
  expect(prepare('hearsay', manager, 'publish')).toEqual(told)
  expect(prepare('hearsay', manager, 'prepare')).toEqual({ status: 0, stderr: '', hasPacked: false })
})

it.each(['.tmpLigSog', `store/tmp/_tmp_7_${'a'.repeat(32)}`])('only pnpm packs in its temporary clone %s', (folder) => {
  expect(prepare(folder, 'pnpm', 'publish')).toMatchObject({ status: 0, hasPacked: true })
  expect(prepare(folder, 'npm', 'prepare')).toMatchObject({ status: 0, hasPacked: false })
})
