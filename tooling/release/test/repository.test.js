// Goal: published packages link to the checkout's repository, and never contain the credentials of its remote.
// Method: real git repositories with remotes that are never contacted.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { run } from '../../bootstrap/commands.mjs'
import { repositoryOf } from '../repository.mjs'

function withRemotes(remotes, env = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-remote-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const git = (...args) => run('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...args], folder)
  git('init')
  git('commit', '--allow-empty', '--message=test')
  for (const [name, url] of Object.entries(remotes)) git('remote', 'add', name, url)
  return { repository: repositoryOf(folder, env), commit: git('rev-parse', 'HEAD').trim() }
}

it.each([
  'https://github.com/example/hearsay',
  'https://github.com/example/hearsay.git/',
  'https://token@github.com/example/hearsay.git',
  'https://user:secret@github.com/example/hearsay.git',
  'git@github.com:example/hearsay.git',
  'ssh://git@github.com/example/hearsay.git',
])('the remote %s links to the commit on GitHub', (origin) => {
  const { repository, commit } = withRemotes({ origin })
  expect(repository).toEqual({
    url: 'git+https://github.com/example/hearsay.git',
    files: `https://github.com/example/hearsay/blob/${commit}`,
  })
})

it.each([
  ['https://user:secret@git.example/team/hearsay.git', 'git+https://git.example/team/hearsay.git'],
  ['git@git.example:team/hearsay.git', 'git+ssh://git@git.example/team/hearsay.git'],
])('the self-hosted remote %s has a URL but no web pages', (origin, url) => {
  expect(withRemotes({ origin }).repository).toEqual({ url })
})

it.each([{}, { origin: '/srv/hearsay' }, { origin: 'C:\\hearsay' }, { origin: 'file:///srv/hearsay' }])(
  'the remotes %o name no repository',
  (remotes) => expect(withRemotes(remotes).repository).toBeUndefined(),
)

it('GITHUB_REPOSITORY takes precedence over origin, and origin over other remotes', () => {
  const fork = 'git@github.com:fork/hearsay'
  const origin = 'git@github.com:origin/hearsay'
  expect(withRemotes({ fork }).repository.url).toContain('/fork/')
  expect(withRemotes({ fork, origin }).repository.url).toContain('/origin/')
  expect(withRemotes({ origin }, { GITHUB_REPOSITORY: 'workflow/hearsay' }).repository.url).toContain('/workflow/')
})
