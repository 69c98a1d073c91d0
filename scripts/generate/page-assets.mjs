// Embeds the live page's script and style sheet from packages/admin/page as strings, so that the handler works both
// from source and from the build. With `--check` it fails if the strings are out of date.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { root } from '../lock.mjs'

const folder = join(root, 'packages/admin')
const made = join(folder, 'src/page/generated/assets.ts')
const script = await bundled('page/main.ts')
const style = await bundled('page/style.css')
const text = `/** Generated from packages/admin/page by "npm run generate". */
export const pageScript = ${JSON.stringify(script)}
export const pageStyle = ${JSON.stringify(style)}
`

if (!process.argv.includes('--check')) writeFileSync(made, text)
else if (readFileSync(made, 'utf8') !== text) {
  console.error("the page's script or style is not what its source says: run npm run generate")
  process.exit(1)
} else console.log("the page's script and style are what their sources say")

async function bundled(entry) {
  const { outputFiles } = await build({
    entryPoints: [join(folder, entry)],
    bundle: true,
    minify: true,
    write: false,
    format: 'esm',
    conditions: ['@hearsay/source'],
    target: ['chrome123', 'firefox121', 'safari17.5'],
    legalComments: 'none',
    charset: 'utf8',
  })
  return outputFiles[0].text
}
