// Embeds the sources of the live page and of the demo's page as strings, so that their handlers work both from source
// and from the build. With `--check` it fails if the strings are out of date.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { root } from '../bootstrap/checkout.mjs'

embed('packages/operations/admin', {
  pageScript: await bundled('packages/operations/admin/page/main.ts'),
  pageStyle: await bundled('packages/operations/admin/page/style.css'),
})
embed('apps/demo', {
  pageHtml: readFileSync(join(root, 'apps/demo/page/index.html'), 'utf8'),
  pageScript: await bundled('apps/demo/page/main.ts'),
  pageStyle: await bundled('apps/demo/page/style.css'),
})

function embed(folder, assets) {
  const file = join(root, folder, 'src/page/generated/assets.ts')
  const constants = Object.entries(assets).map(([name, text]) => `export const ${name} = ${JSON.stringify(text)}\n`)
  const text = `/** Generated from ${folder}/page by "npm run generate". */\n${constants.join('')}`
  if (!process.argv.includes('--check')) writeFileSync(file, text)
  else if (readFileSync(file, 'utf8') !== text) {
    console.error(`the assets of ${folder}/page are out of date: run npm run generate`)
    process.exitCode = 1
  } else console.log(`the assets of ${folder}/page are up to date`)
}

async function bundled(entry) {
  const { outputFiles } = await build({
    entryPoints: [join(root, entry)],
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
