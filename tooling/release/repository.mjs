// Finds the repository that published packages link to.

import { createRequire } from 'node:module'
import { run } from '../bootstrap/commands.mjs'

/**
 * @typedef {object} Repository
 * @property {string} url The URL for a manifest. It has no credentials.
 * @property {string} [files] The URL below which the commit's files can be read, if the host's layout is known.
 */

/**
 * Returns the repository of `GITHUB_REPOSITORY`, of the remote `origin`, or of the only remote, in that order. The
 * variable comes first, because the registry checks a manifest against the workflow that published it.
 *
 * @param {string} checkout
 * @param {NodeJS.ProcessEnv} [env]
 * @returns {Repository | undefined}
 */
export function repositoryOf(checkout, env = process.env) {
  const git = (...args) => run('git', args, checkout).trim()
  const commit = git('rev-parse', 'HEAD')
  if (env.GITHUB_REPOSITORY) return parseRemote(`https://github.com/${env.GITHUB_REPOSITORY}`, commit)
  const remotes = git('remote').split('\n')
  const remote = remotes.length === 1 ? remotes[0] : remotes.find((name) => name === 'origin')
  return remote ? parseRemote(git('remote', 'get-url', remote), commit) : undefined
}

/**
 * @param {string} remote
 * @param {string} commit
 * @returns {Repository | undefined} `undefined` for a local path.
 */
function parseRemote(remote, commit) {
  // Expands the scp-like syntax, `user@host:path`. A single letter before the colon is a drive.
  const text = remote.replace(/^([^/:]{2,}):(?!\/\/)\/?/, 'ssh://$1/').replace(/^git\+|\/+$/g, '')
  if (!/^(https?|ssh|git):\/\//.test(text) || !URL.canParse(text)) return undefined
  const { protocol, username, host, pathname } = new URL(text)
  // Over HTTP, the user name may be a token.
  const url = `${protocol}//${protocol === 'ssh:' && username ? `${username}@` : ''}${host}${pathname}`
  // Loaded on demand, because scripts import this module before they install the dependencies.
  const hosted = createRequire(import.meta.url)('hosted-git-info').fromUrl(url)
  if (!hosted) return { url: protocol === 'git:' ? url : `git+${url}` }
  return { url: hosted.https(), files: hosted.browseFile('', { committish: commit }).replace(/\/$/, '') }
}
