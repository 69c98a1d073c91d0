import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findProgram } from '@hearsay/test-kit/processes/debian-packages.mjs'
import { describe, expect, it, onTestFinished } from 'vitest'
import { root } from '../../bootstrap/checkout.mjs'

/** Runs `.ci/run` with a PATH of stand-in programs, each of which prints the given text. */
function runWith(programs, ...args) {
  const PATH = mkdtempSync(join(tmpdir(), 'hearsay-path-'))
  onTestFinished(() => rmSync(PATH, { recursive: true }))
  for (const name of ['bash', 'dirname', 'grep']) symlinkSync(findProgram(name), join(PATH, name))
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(PATH, name), `#!/bin/sh\necho ${text}\n`, { mode: 0o755 })
  return spawnSync('bash', [join(root, '.ci/run'), ...args], {
    env: { PATH },
    stdio: ['ignore', 'pipe', 'pipe'],
    encoding: 'utf8',
  })
}

describe.skipIf(process.platform === 'win32')('.ci/run', () => {
  it('names all missing and outdated prerequisites at once, and counts them as failed', () => {
    const { status, stdout } = runWith({ node: 'v24.9.0', go: 'go version go1.26.8 linux/amd64' })
    for (const name of ['Node.js', 'npm', 'git', 'pgrep', 'root', 'Go', 'micromamba'])
      expect(stdout).toContain(`  - ${name}`)
    expect(stdout.split('\n').at(-2)).toBe(`0 passed, ${stdout.match(/^ {2}- /gm).length} failed`)
    expect(status).toBe(1)
  })

  it('starts the check stage without Go, micromamba or namespaces', () => {
    const result = runWith({ node: 'v26.0.0 "$@"', npm: '', git: '', ps: '', pgrep: '' }, 'check')
    expect(result).toMatchObject({ status: 0, stdout: 'v26.0.0 tooling/gate/main.mjs check\n' })
  })
})
