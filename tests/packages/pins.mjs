// Packed packages depend on exact versions of each other. An `/internal` entry point may change in any release, so its
// importers need the version that they were built with. The other dependencies are pinned too: with a range, npm could
// install a second, newer copy of a package, and its objects would reach code that relies on the internals of the
// first.

import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../scripts/packages/run.mjs'

const INTERNAL_IMPORT = /\b(?:from|import)\s*\(?\s*["'](@hearsay\/[\w.-]+)\/internal["']/g

/** Unpacks the tarballs, `{ name: path }`, below `folder`, and throws if a dependency among them is not pinned. */
export function assertPinned(folder, tarballs) {
  const packages = new Map(Object.entries(tarballs).map(([name, path]) => [name, unpack(path, join(folder, name))]))
  assert.ok(
    [...packages.values()].some(({ internals }) => internals.length > 0),
    'found no import of an /internal entry point',
  )
  const problems = []
  for (const [name, { dependencies = {}, internals }] of packages)
    for (const other of new Set([...internals, ...Object.keys(dependencies).filter((each) => packages.has(each))])) {
      const { version } = packages.get(other)
      if (dependencies[other] === version) continue
      const use = internals.includes(other) ? `imports ${other}/internal` : `depends on ${other}`
      problems.push(`${name} ${use}, but asks for ${dependencies[other] ?? 'no version'} instead of ${version}`)
    }
  if (problems.length > 0) throw new Error(`${problems.join('\n')}\nUse "workspace:*" in dependencies.`)
}

/**
 * Returns the manifest, and as `internals` the packages whose `/internal` entry point the code or the declarations
 * import.
 */
function unpack(tarball, folder) {
  mkdirSync(folder, { recursive: true })
  run('tar', ['-xzf', tarball, '--strip-components=1'], folder)
  const internals = readdirSync(folder, { recursive: true })
    .filter((file) => /\.(js|d\.ts)$/.test(file))
    .flatMap((file) =>
      Array.from(readFileSync(join(folder, file), 'utf8').matchAll(INTERNAL_IMPORT), ([, name]) => name),
    )
  return { ...JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')), internals }
}
