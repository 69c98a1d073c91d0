// Publishes every package whose version is not in the registry yet. Run by .github/workflows/release.yml. From a clean
// checkout, `--dry-run` does everything except publishing, and lists the contents of each package.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { hasNightlyPassed } from './gate/nightly-record.mjs'
import { root } from './lock.mjs'
import { published } from './packages/published.mjs'
import { linkToRepository } from './packages/readme.mjs'
import { run } from './packages/run.mjs'

const isRehearsal = process.argv.includes('--dry-run')
const { GITHUB_REPOSITORY: repository } = process.env

const changed = run('git', ['status', '--porcelain'], root)
if (changed !== '') {
  process.stderr.write(
    `release: there are changes that no commit has, but what is published must be found again:\n${changed}`,
  )
  process.exit(1)
}
if (!hasNightlyPassed()) {
  process.stderr.write('release: the nightly stage has not passed on this commit. Run `npm run nightly` first.\n')
  if (!isRehearsal) process.exit(1)
}
run('turbo', ['run', 'build'], root)
// The registry checks the manifest's repository against the package's provenance.
if (repository) for (const { folder } of published(root)) nameRepository(folder)
process.stdout.write(
  isRehearsal
    ? run('pnpm', ['--recursive', 'publish', '--dry-run', '--no-git-checks', '--access=public'], root)
    : run('changeset', ['publish'], root),
)

function nameRepository(folder) {
  const file = join(folder, 'package.json')
  const manifest = JSON.parse(readFileSync(file, 'utf8'))
  const directory = folder.slice(root.length + 1).replaceAll('\\', '/')
  manifest.repository = { type: 'git', url: `git+https://github.com/${repository}.git`, directory }
  writeFileSync(file, `${JSON.stringify(manifest, undefined, 2)}\n`)
  linkToRepository(join(folder, 'README.md'), directory)
}
