import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { library } from '@hearsay/tsup-config'
import { build } from 'esbuild'
import { defineConfig } from 'tsup'
import { commands } from './tsup.commands.ts'

// A second tsup configuration would run while this one cleans `dist`.
export default defineConfig(library(['src/index.ts'], bundleCommands))

async function bundleCommands(): Promise<void> {
  const { metafile } = await build(commands)
  // A path with a colon is not a file.
  const folders = Object.keys(metafile.inputs).flatMap(
    (path) => /^[^:]*node_modules\/(?!@hearsay\/)(?:@[^/]+\/)?[^/]+/.exec(path) ?? [],
  )
  writeFileSync('dist/THIRD-PARTY-LICENSES.txt', [...new Set(folders)].map(licenseOf).sort().join('\n\n'))
}

function licenseOf(folder: string): string {
  const { name, version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each))
  if (file === undefined) throw new Error(`${name} cannot be bundled: it has no license file`)
  return `${name} ${version}\n\n${readFileSync(join(folder, file), 'utf8')}`
}
