// @ts-check
// Keeps the number of modules that a start loads low. Node.js resolves, reads and links each module separately, and
// two entry points with a shared chunk would be three modules.
//
// In a package with the entry point `internal`, `dist/internal.js` has the code and all exports, and `dist/index.js`
// re-exports the public ones. The other packages import only the former.

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { build } from 'esbuild'

export const PUBLIC_ENTRY = 'src/index.ts'
export const INTERNAL_ENTRY = 'src/internal.ts'

/** @type {(folder: string) => { readonly dependencies?: object; readonly exports: object }} */
const manifestOf = (folder) => JSON.parse(readFileSync(resolve(folder, 'package.json'), 'utf8'))

/**
 * The folder of a dependency, which may be hoisted. The packages do not export their manifests.
 *
 * @param {string} name
 */
function folderOf(name) {
  const folders = createRequire(resolve('package.json')).resolve.paths(name) ?? []
  const found = folders.find((folder) => existsSync(resolve(folder, name, 'package.json')))
  if (found === undefined) throw new Error(`${name} is not installed`)
  return resolve(found, name)
}

/** Matches the main entry point of a hearsay package. */
export const OWN_PACKAGE = /^@hearsay\/[^/]+$/

/**
 * Adds the public exports to the internal entry point, and imports dependencies through theirs.
 *
 * @type {import('esbuild').Plugin}
 */
export const throughInternalEntries = {
  name: 'internal-entries',
  setup(bundler) {
    bundler.onLoad({ filter: /internal\.ts$/ }, ({ path }) =>
      path === resolve(INTERNAL_ENTRY)
        ? { contents: `${readFileSync(path, 'utf8')}\nexport * from './index.ts'`, loader: 'ts' }
        : undefined,
    )
    bundler.onResolve({ filter: OWN_PACKAGE }, ({ path }) => {
      // Only a dependency is pinned to this version. A peer may have another layout.
      const isPinned = path in (manifestOf('.').dependencies ?? {})
      const hasInternal = isPinned && './internal' in manifestOf(folderOf(path)).exports
      return { path: hasInternal ? `${path}/internal` : path, external: true }
    })
  },
}

/** Writes `dist/index.js`. Throws if an internal export would hide a public one. */
export async function writePublicEntry() {
  const { metafile } = await build({
    absWorkingDir: process.cwd(),
    entryPoints: [PUBLIC_ENTRY, INTERNAL_ENTRY],
    outdir: 'dist',
    bundle: true,
    packages: 'external',
    format: 'esm',
    metafile: true,
    write: false,
  })
  const [names = [], internal = []] = ['index', 'internal'].map(
    (entry) => metafile.outputs[`dist/${entry}.js`]?.exports,
  )
  const shared = internal.filter((name) => names.includes(name))
  if (shared.length > 0) throw new Error(`${INTERNAL_ENTRY} must not export the public names ${shared.join(', ')}`)
  writeFileSync('dist/index.js', `export {\n${names.map((name) => `  ${name},\n`).join('')}} from './internal.js'\n`)
}
