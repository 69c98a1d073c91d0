// Goal: the intended breaks and the changesets that begin with an upgrade step are the same. Method: the changesets
// that are pending, and those that were added since the release and are in a changelog by now.
import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { COMMITS, checkoutRoot, git, RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { BREAKS } from '../breaks.ts'

const folder = join(checkoutRoot(), '.changeset')

function changesets(): Map<string, string> {
  const range = `${COMMITS[RELEASE]}..HEAD`
  // The commit that writes the changelogs deletes the changesets.
  const versioning = String(git('log', '--format=%H', range, '--', 'apps/node/CHANGELOG.md')).match(/\w+/g) ?? []
  const applied = versioning.flatMap((commit) =>
    (
      String(git('diff', '--name-only', '--diff-filter=D', `${commit}~`, commit, '--', '.changeset')).match(/.+/g) ?? []
    ).map((path) => [basename(path), String(git('show', `${commit}~:${path}`))] as const),
  )
  const pending = globSync('**/*.md', { cwd: folder }).map(
    (file) => [basename(file), readFileSync(join(folder, file), 'utf8')] as const,
  )
  // A release may be recorded afterwards, by a commit that deletes the changesets that it had.
  const ofRelease = String(git('ls-tree', '--name-only', `${COMMITS[RELEASE]}:.changeset`)).split('\n')
  return new Map([...applied.filter(([file]) => !ofRelease.includes(file)), ...pending])
}

it('each intended break has a changeset that begins with the upgrade step, and no other changeset has one', () => {
  const breaking = [...changesets()].filter(([file, text]) => file !== 'README.md' && text.includes('**Upgrade:**'))
  expect(breaking.map(([file]) => file).sort()).toEqual(BREAKS.map(({ changeset }) => `${changeset}.md`).sort())
  for (const [file, text] of breaking)
    expect(text, file).toMatch(/^---\n(['"]@hearsay\/[\w.-]+['"]: (minor|major)\n)+---\n\n\*\*Upgrade:\*\* \S/)
})
