// Packed packages depend on exact versions of each other. An `/internal` entry point may change in any release, so its
// importers need the version that they were built with. The other dependencies are pinned too: with a range, npm could
// install a second, newer copy of a package, and its objects would reach code that relies on the internals of the
// first.

import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const INTERNAL_IMPORT = /\b(?:from|import)\s*\(?\s*["'](@hearsay\/[\w.-]+)\/internal["']/g

/** Throws if a dependency among the packages is not pinned. `packed` is the result of `unpackedPackages`. */
export function assertPinned(packed) {
  const packages = new Map(
    Object.values(packed).map(({ manifest, folder }) => [
      manifest.name,
      { ...manifest, internals: internalsOf(folder) },
    ]),
  )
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

/** Returns the packages whose `/internal` entry point the code or the declarations in `folder` import. */
function internalsOf(folder) {
  return readdirSync(folder, { recursive: true })
    .filter((file) => /\.(js|d\.ts)$/.test(file))
    .flatMap((file) =>
      Array.from(readFileSync(join(folder, file), 'utf8').matchAll(INTERNAL_IMPORT), ([, name]) => name),
    )
}
