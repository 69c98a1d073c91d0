// Goal: the scripts know which changesets are pending, and only a release has a release's version. Method: the real
// Changesets, in a workspace of one package.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../../bootstrap/checkout.mjs'
import { isInPrereleaseMode, pendingChangesets } from '../pending-changesets.mjs'
import { published } from '../published.mjs'

function workspace(version) {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-changesets-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const write = (file, text) => writeFileSync(join(folder, file), text)
  mkdirSync(join(folder, '.changeset'))
  write('package.json', JSON.stringify({ name: 'one', version }))
  write('.changeset/README.md', '# Changesets\n')
  const changelog = join(import.meta.dirname, '../changelog.mjs')
  write('.changeset/config.json', JSON.stringify({ changelog, format: false }))
  const cli = join(root, 'node_modules/@changesets/cli/bin.js')
  return {
    add: (name, type, text = 'A change.') => write(`.changeset/${name}.md`, `---\none: ${type}\n---\n\n${text}\n`),
    changeset: (...args) => execFileSync(process.execPath, [cli, ...args], { cwd: folder, stdio: 'pipe' }),
    pending: () => pendingChangesets(folder).sort(),
    read: (file) => readFileSync(join(folder, file), 'utf8'),
  }
}

it('a changeset is pending until a prerelease takes it, and again after prerelease mode has ended', () => {
  const { add, changeset, pending } = workspace('1.0.0')
  add('first', 'minor')
  changeset('pre', 'enter', 'beta')
  expect(pending()).toEqual(['first.md'])
  changeset('version')
  expect(pending()).toEqual([])
  add('second', 'patch')
  expect(pending()).toEqual(['second.md'])
  changeset('pre', 'exit')
  expect(pending()).toEqual([join('pre', 'first.md'), 'second.md'])
  changeset('version')
  expect(pending()).toEqual([])
})

it.each([
  ['patch', '1.2.4'],
  ['minor', '1.3.0'],
])('a %s changeset turns 1.2.4-next.0 into %s, whose changelog has only its text', (type, released) => {
  const { add, changeset, read } = workspace('1.2.4-next.0')
  add('step', type, '**Upgrade:** One\nstep.\n\nIts reason.')
  changeset('version')
  expect(JSON.parse(read('package.json')).version).toBe(released)
  expect(read('CHANGELOG.md')).toContain('\n- **Upgrade:** One\n  step.\n\n  Its reason.\n')
})

it('the checkout has a prerelease version exactly if it has pending changesets', () => {
  const versions = new Set([{ folder: root }, ...published(root)].map(({ folder }) => versionIn(folder)))
  expect([...versions]).toHaveLength(1)
  const isUnreleased = pendingChangesets().length > 0 || isInPrereleaseMode()
  const remedy = isUnreleased ? 'run "node tooling/release/version.mjs --next"' : 'add a changeset'
  expect(versionIn(root).includes('-'), remedy).toBe(isUnreleased)
})

const versionIn = (folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).version
