// Builds a clean checkout, and publishes every package whose version is not in the registry yet. `--dry-run` does
// everything except publishing, and lists the contents of each package. `--registry=URL` overrides npm's registry.

import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative, sep } from 'node:path'
import { parseArgs } from 'node:util'
import { root, say } from '../bootstrap/checkout.mjs'
import { run, runAttached } from '../bootstrap/commands.mjs'
import { install } from '../bootstrap/install.mjs'
import { isInPrereleaseMode, pendingChangesets } from './pending-changesets.mjs'
import { published } from './published.mjs'
import { linkToRepository } from './readme.mjs'
import { repositoryOf } from './repository.mjs'
import { unpackedPackages } from './standalone.mjs'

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
const { version } = published(root)[0]
if (version.includes('-') && !isInPrereleaseMode() && !isRehearsal)
  refuse(`${version} is the version between releases. Add a changeset, run "npm run version-packages", and commit.`)

const repository = repositoryOf(root)
const remedy = 'Point the remote "origin" at GitHub, GitLab or Bitbucket, or set GITHUB_REPOSITORY to OWNER/NAME.'
if (!repository)
  say(`warning: no git remote names a host, so the packages get no "repository" and dead README links. ${remedy}`)
else if (!repository.files)
  say(`warning: the web pages of ${repository.url} are unknown, so the packages get dead README links. ${remedy}`)

// Bypasses the cache, because restoring from it leaves the files of other builds in `dist`.
runAttached('turbo', ['run', 'build', '--force', '--output-logs=errors-only'])
const workspace = stage()
const env = {
  npm_config_registry: registry,
  // Changesets tags each package that it has published.
  GIT_DIR: run('git', ['rev-parse', '--absolute-git-dir'], root).trim(),
}
say(`${isRehearsal ? 'rehearsing a release' : 'publishing'} to ${new URL(registry).origin} …`)
if (isRehearsal) rehearse()
// Changesets inherits CHANGESETS_OUTPUT, the file in which it lists the tags for the release workflow.
else runAttached('changeset', ['publish'], workspace, env)

/** Lists the contents of each package that the registry lacks. */
function rehearse() {
  runAttached('changeset', ['publish-plan', '--output=plan.json'], workspace, env)
  const { plan } = JSON.parse(readFileSync(join(workspace, 'plan.json'), 'utf8'))
  const missing = plan.flat().filter(({ kind }) => kind === 'publish')
  if (missing.length === 0) return say('the registry already has this version of every package.')
  const selection = missing.map(({ name }) => `--workspace=${name}`)
  runAttached('npm', ['publish', '--dry-run', `--tag=${missing[0].tag}`, ...selection], workspace, env)
}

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

/** Returns a temporary workspace with the packages as they are published, so that the checkout is never edited. */
function stage() {
  const work = mkdtempSync(join(tmpdir(), 'hearsay-release-'))
  process.on('exit', () => rmSync(work, { recursive: true, force: true }))
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1))

  // An npm workspace, so that Changesets publishes with npm. pnpm ignores npm's variables, including the registry.
  writeFileSync(join(work, 'package.json'), JSON.stringify({ private: true, workspaces: ['packages/*'] }))
  writeFileSync(join(work, 'package-lock.json'), '{}')
  for (const settings of ['.changeset', '.npmrc'])
    if (existsSync(join(root, settings))) cpSync(join(root, settings), join(work, settings), { recursive: true })

  const sources = published(root)
  const names = sources.map(({ name }) => name)
  const packages = unpackedPackages(names, join(work, 'packages'))
  for (const source of sources) {
    // The scripts and the development dependencies belong to the checkout.
    const { scripts, devDependencies, ...manifest } = packages[source.name].manifest
    const { folder } = packages[source.name]
    const directory = relative(root, source.folder).replaceAll(sep, '/')
    if (repository) manifest.repository = { type: 'git', url: repository.url, directory }
    writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`)
    linkToRepository(join(folder, 'README.md'), directory, repository)
  }
  return work
}

/** @param {string} reason */
function refuse(reason) {
  process.stderr.write(`release: ${reason}\n`)
  process.exit(1)
}
