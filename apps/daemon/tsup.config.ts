import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { defineConfig } from 'tsup'
import { writeDeclarations } from '../../tsup.declarations.ts'
import { library, REQUIRE_BANNER } from '../../tsup.shared.ts'

const entry = ['src/index.ts', 'src/internal.ts']

export default defineConfig({
  ...library(entry),
  // Bundle in this hook, because a second tsup configuration would run while this one cleans `dist`.
  async onSuccess() {
    writeDeclarations(entry)
    await bundleCommands()
  },
})

/**
 * Bundles both commands with their dependencies, because loading hundreds of modules takes half of their start-up time.
 */
async function bundleCommands(): Promise<void> {
  const { metafile } = await build({
    absWorkingDir: process.cwd(),
    entryPoints: ['src/hearsayd.ts', 'src/hearsay.ts'],
    outdir: 'dist',
    chunkNames: 'commands-[hash]',
    bundle: true,
    splitting: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    // Bundle from source, because a fresh clone builds this package before its dependencies.
    conditions: ['@hearsay/source'],
    banner: { js: REQUIRE_BANNER },
    metafile: true,
  })
  const folders = Object.keys(metafile.inputs).flatMap(
    (path) => /^.*node_modules\/(?!@hearsay\/)(?:@[^/]+\/)?[^/]+/.exec(path) ?? [],
  )
  writeFileSync('dist/THIRD-PARTY-LICENSES.txt', [...new Set(folders)].map(licenseOf).sort().join('\n\n'))
}

function licenseOf(folder: string): string {
  const { name, version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each))
  if (file === undefined) throw new Error(`${name} cannot be bundled: it has no license file`)
  return `${name} ${version}\n\n${readFileSync(join(folder, file), 'utf8')}`
}
