// Imports TypeScript sources into scripts. They are bundled, so that scripts need no `--conditions` flag.

import { mkdtempSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { root } from '../bootstrap/checkout.mjs'

/** Returns the combined exports of `files`, whose paths are relative to a folder of the checkout. */
export async function importSource(folder, ...files) {
  const { build } = createRequire(join(root, 'docs', 'package.json'))('esbuild')
  const scratch = mkdtempSync(join(tmpdir(), 'hearsay-source-'))
  const outfile = join(scratch, 'source.mjs')
  try {
    await build({
      stdin: {
        contents: files.map((file) => `export * from './${file}'`).join('\n'),
        resolveDir: join(root, folder),
      },
      bundle: true,
      platform: 'node',
      format: 'esm',
      conditions: ['@hearsay/source'],
      banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
      outfile,
      logLevel: 'error',
    })
    return await import(pathToFileURL(outfile).href)
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}
