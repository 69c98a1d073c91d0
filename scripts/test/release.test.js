// Goal: nothing is published unless the nightly stage has passed on that commit.
// Method: the real scripts in a temporary repository, with one nightly suite and with stubs that build and publish.
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../lock.mjs'

const NIGHTLY = 'node scripts/gate.mjs nightly'

function createRepository() {
  const cwd = mkdtempSync(join(tmpdir(), 'hearsay-release-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  cpSync(join(root, 'scripts'), join(cwd, 'scripts'), { recursive: true })
  mkdirSync(join(cwd, 'node_modules/.bin'), { recursive: true })
  const files = {
    '.gitignore': '.hearsay/',
    'node_modules/.bin/turbo': '#!/bin/sh\n',
    'node_modules/.bin/changeset': '#!/bin/sh\necho published',
    'scripts/run.mjs': '',
    'scripts/gate/suites.mjs': `
      export const DEFAULT_NODE = process.versions.node
      export const stages = { nightly: [{ name: 'suite', run: process.env.SUITE ?? 'true', lane: 'alone' }] }`,
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text, { mode: 0o755 })
  const shell = (command) => spawnSync(command, { cwd, shell: true, encoding: 'utf8', env: { PATH: process.env.PATH } })
  shell('git init && git config user.name test && git config user.email test@localhost && git add . && git commit -m a')
  return shell
}

it('a release publishes after the nightly stage has passed', () => {
  const shell = createRepository()
  expect(shell(NIGHTLY).stdout).toMatch(/Slowest suites\n.*\n +\d+ +alone +suite\n[\s\S]*\n1 passed, 0 failed\n$/)
  expect(shell('node scripts/release.mjs')).toMatchObject({ status: 0, stdout: 'published\n' })
})

it.each([
  ['has not run', 'true'],
  ['has failed after an earlier pass', `${NIGHTLY} && ! SUITE=false ${NIGHTLY}`],
  ['has passed on another commit', `${NIGHTLY} && git commit --allow-empty -m b`],
  ['has passed with uncommitted changes', `touch fix && ${NIGHTLY} && rm fix`],
  ['has passed with changes made meanwhile', `SUITE='touch fix' ${NIGHTLY} && rm fix`],
])('a release is refused if the nightly stage %s', (_, steps) => {
  const shell = createRepository()
  expect(shell(steps).status).toBe(0)
  const refusal = { status: 1, stdout: '', stderr: expect.stringContaining('npm run nightly') }
  expect(shell('node scripts/release.mjs')).toMatchObject(refusal)
})
