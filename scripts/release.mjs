// Builds a clean checkout, and publishes every package whose version is not in the registry yet. `--dry-run` does
// everything except publishing, and lists the contents of each package.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './lock.mjs'
import { published } from './packages/published.mjs'
import { linkToRepository } from './packages/readme.mjs'
import { run, runAttached } from './packages/run.mjs'

// npm consumes the flag in `npm run release --dry-run`, and passes it as a variable.
const isRehearsal = process.argv.includes('--dry-run') || process.env.npm_config_dry_run === 'true'
const { GITHUB_REPOSITORY: repository } = process.env

const changed = run('git', ['status', '--porcelain'], root)
if (changed !== '') {
  process.stderr.write(`release: the checkout has uncommitted changes. Commit or discard them first:\n${changed}`)
  process.exit(1)
}
runAttached('node', ['scripts/run.mjs', 'install'])
// Bypasses the cache, because restoring from it leaves the files of other builds in `dist`.
runAttached('turbo', ['run', 'build', '--force', '--output-logs=errors-only'])
// The registry checks the manifest's repository against the package's provenance.
if (repository) for (const { folder } of published(root)) nameRepository(folder)
if (isRehearsal) runAttached('pnpm', ['--recursive', 'publish', '--dry-run', '--no-git-checks', '--access=public'])
else runAttached('changeset', ['publish'])

function nameRepository(folder) {
  const file = join(folder, 'package.json')
  const manifest = JSON.parse(readFileSync(file, 'utf8'))
  const directory = folder.slice(root.length + 1).replaceAll('\\', '/')
  manifest.repository = { type: 'git', url: `git+https://github.com/${repository}.git`, directory }
  writeFileSync(file, `${JSON.stringify(manifest, undefined, 2)}\n`)
  linkToRepository(join(folder, 'README.md'), directory)
}
