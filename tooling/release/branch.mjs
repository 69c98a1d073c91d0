// Commits a folder to a separate git branch, without touching the working tree or the index.

import { join } from 'node:path'
import { run } from '../bootstrap/commands.mjs'

/**
 * Commits all files of a folder to a branch, if they have changed. Earlier commits stay, since lockfiles name them. The
 * author is that of the last commit of the checkout `source`, from which the files were made.
 */
export function commitFolder(folder, repository, branch, source) {
  const [made, name, email] = run('git', ['log', '-1', '--format=%H%n%an%n%ae'], source).split('\n')
  const env = {
    GIT_AUTHOR_NAME: name,
    GIT_AUTHOR_EMAIL: email,
    GIT_COMMITTER_NAME: name,
    GIT_COMMITTER_EMAIL: email,
    GIT_DIR: run('git', ['rev-parse', '--absolute-git-dir'], repository).trim(),
    GIT_WORK_TREE: folder,
    GIT_INDEX_FILE: join(folder, '..', 'index'),
  }
  const git = (...args) => run('git', args, folder, env).trim()
  git('add', '--all', '--force', '.')
  const tree = git('write-tree')
  // The local branch takes precedence over the remote one.
  const places = [`refs/heads/${branch}`, `refs/remotes/origin/${branch}`]
  const [last] = git('for-each-ref', '--format=%(objectname) %(tree)', ...places).split('\n')
  const [parent, treeOfParent] = last.split(' ')
  const parents = parent ? ['-p', parent] : []
  const commit = treeOfParent === tree ? parent : git('commit-tree', ...parents, '-m', `Pack ${made}`, tree)
  git('update-ref', `refs/heads/${branch}`, commit)
  return commit
}
