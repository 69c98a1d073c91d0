// Builds a clean checkout, and publishes every package whose version is not in the registry yet. `--dry-run` does
// everything except publishing, and lists the contents of each package. `--registry=URL` overrides npm's registry.

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { parseArgs } from 'node:util'
import { root, say } from '../bootstrap/checkout.mjs'
import { run, runAttached } from '../bootstrap/commands.mjs'
import { install } from '../bootstrap/install.mjs'
import { published } from './published.mjs'
import { linkToRepository } from './readme.mjs'
import { repositoryOf } from './repository.mjs'

const flags = parseFlags()
// npm consumes the flag in `npm run release --dry-run`, and passes it as a variable.
const isRehearsal = flags['dry-run'] || process.env.npm_config_dry_run === 'true'

if (!existsSync(join(root, '.git')))
  refuse('this folder is not a git repository. Run "git init" and commit every file first.')
await install()
const registry = targetRegistry()
const changed = run('git', ['status', '--porcelain'], root)
if (changed !== '') refuse(`the checkout has uncommitted changes. Commit or discard them first:\n${changed.trimEnd()}`)
const pending = pendingChangesets()
if (pending.length > 0 && !isRehearsal)
  refuse(`changesets are pending (${pending.join(', ')}). Run "npm run version-packages" and commit first.`)

const repository = repositoryOf(root)
const remedy = 'Point the remote "origin" at GitHub, GitLab or Bitbucket, or set GITHUB_REPOSITORY to OWNER/NAME.'
if (!repository)
  say(`warning: no git remote names a host, so the packages get no "repository" and dead README links. ${remedy}`)
else if (!repository.files)
  say(`warning: the web pages of ${repository.url} are unknown, so the packages get dead README links. ${remedy}`)

// Bypasses the cache, because restoring from it leaves the files of other builds in `dist`.
runAttached('turbo', ['run', 'build', '--force', '--output-logs=errors-only'])
if (repository) {
  const folders = published(root).map(({ folder }) => folder)
  restoreOnExit(folders.flatMap((folder) => [join(folder, 'package.json'), join(folder, 'README.md')]))
  for (const folder of folders) nameRepository(folder)
}
const publish = isRehearsal
  ? ['pnpm', '--recursive', 'publish', '--dry-run', '--no-git-checks', '--access=public']
  : ['changeset', 'publish']
say(`${isRehearsal ? 'rehearsing a release' : 'publishing'} to ${new URL(registry).origin} …`)
// Changesets ignores the registry of an .npmrc, and would use the public one. `npm exec` passes it as a variable.
runAttached('npm', ['exec', '--yes=false', `--registry=${registry}`, '--', ...publish])

/** Refuses unknown arguments, because a mistyped `--dry-run` would publish for good. */
function parseFlags() {
  try {
    return parseArgs({ options: { 'dry-run': { type: 'boolean' }, registry: { type: 'string' } } }).values
  } catch (error) {
    refuse(`${error.message}. The options are --dry-run and --registry=URL.`)
  }
}

/** @returns {string} */
function targetRegistry() {
  const setting = (key) => run('npm', ['config', 'get', key], root).trim()
  const requested = flags.registry ?? process.env.npm_config_registry
  if (requested !== undefined && !(/^https?:/.test(requested) && URL.canParse(requested)))
    refuse(`the registry "${requested}" is not a URL. Write it like http://localhost:4873.`)
  const scoped = setting('@hearsay:registry')
  if (scoped === 'undefined') return requested ?? setting('registry')
  if (requested && new URL(requested).origin !== new URL(scoped).origin)
    refuse(`npm would publish to ${scoped} instead of ${requested}. Remove "@hearsay:registry" from your .npmrc.`)
  return scoped
}

/** @returns {string[]} */
function pendingChangesets() {
  // In prerelease mode, applied changesets stay in the folder, and this file lists them.
  const prerelease = join(root, '.changeset/pre.json')
  const applied = existsSync(prerelease) ? JSON.parse(readFileSync(prerelease, 'utf8')).changesets : []
  return readdirSync(join(root, '.changeset')).filter(
    (file) => file.endsWith('.md') && file !== 'README.md' && !applied.includes(file.slice(0, -'.md'.length)),
  )
}

/**
 * Keeps the checkout clean, so that a failed or interrupted release can be repeated.
 *
 * @param {string[]} files
 */
function restoreOnExit(files) {
  const originals = files.map((file) => [file, readFileSync(file)])
  process.on('exit', () => {
    for (const [file, content] of originals) writeFileSync(file, content)
  })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1))
}

/** @param {string} folder */
function nameRepository(folder) {
  const file = join(folder, 'package.json')
  const manifest = JSON.parse(readFileSync(file, 'utf8'))
  const directory = relative(root, folder).replaceAll(sep, '/')
  manifest.repository = { type: 'git', url: repository.url, directory }
  writeFileSync(file, `${JSON.stringify(manifest, undefined, 2)}\n`)
  linkToRepository(join(folder, 'README.md'), directory, repository)
}

/** @param {string} reason */
function refuse(reason) {
  process.stderr.write(`release: ${reason}\n`)
  process.exit(1)
}
