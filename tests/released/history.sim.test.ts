// Goal: a suite that needs history explains its absence in one line. Method: real archives and clones of this
// repository.
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { sourceFiles } from '@hearsay/bootstrap/source-files.mjs'
import { checkoutRoot, git } from '@hearsay/release/releases.mjs'
import { expect, it, onTestFinished } from 'vitest'

const root = checkoutRoot()
const gitIn = (cwd: string, ...args: readonly string[]) => execFileSync('git', args, { cwd, stdio: 'pipe' })

function emptyFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-history-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

function requireHistoryIn(folder: string, env = process.env) {
  mkdirSync(folder, { recursive: true })
  cpSync(join(root, 'tooling/release/releases.mjs'), join(folder, 'releases.mjs'))
  writeFileSync(join(folder, 'pnpm-workspace.yaml'), '')
  const program = "import('./releases.mjs').then(({ requireHistory }) => requireHistory())"
  const { status, stderr } = spawnSync(process.execPath, ['-e', program], { cwd: folder, env, encoding: 'utf8' })
  return { status, stderr }
}

const failure = (text: string) => ({ status: 1, stderr: expect.stringMatching(new RegExp(`^.*${text}.*\n$`)) })

it('the history check advises a clone in a source archive, even inside another repository', () => {
  const folder = emptyFolder()
  expect(requireHistoryIn(folder)).toEqual(failure('not a clone.*git clone'))
  gitIn(folder, 'init')
  expect(requireHistoryIn(join(folder, 'archive'))).toEqual(failure('not a clone.*git clone'))
})

it('the history check names the missing commits in a repository with a different history', () => {
  const folder = emptyFolder()
  gitIn(folder, 'init')
  expect(requireHistoryIn(folder)).toEqual(failure('lacks 607bccd, 46ded5b.*git clone'))
  expect(requireHistoryIn(folder, { PATH: '' })).toEqual(failure('install git'))
})

it('the history check advises fetching the full history in a shallow clone', () => {
  const folder = emptyFolder()
  gitIn(folder, 'clone', '--depth=1', '--no-checkout', pathToFileURL(root).href, '.')
  expect(requireHistoryIn(folder)).toEqual(failure('git fetch --unshallow'))
})

it('sourceFiles lists the same files as git', () => {
  const list = (...flags: string[]): string[] =>
    String(git('ls-files', '-z', ...flags))
      .split('\0')
      .slice(0, -1)
  const deleted = list('--deleted')
  const files = list('--cached', '--others', '--exclude-from=.gitignore').filter((file) => !deleted.includes(file))
  // Other suites may be writing other kinds of files.
  const isSource = (file: string): boolean => /\.(md|ts)$/.test(file)
  expect(sourceFiles(root).filter(isSource)).toEqual(files.filter(isSource).sort())
})
