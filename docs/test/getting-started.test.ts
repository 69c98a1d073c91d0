// Goal: docs/getting-started.md works as written. Method: its commands run as processes, in page order. Its files are
// bundled from the sources; `tests/install/main.mjs` repeats the test with the installed packages.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { afterAll, it } from 'vitest'
import { bundling } from './bundling.ts'

const folder = mkdtempSync(join(tmpdir(), 'hearsay-started-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

it('the commands of getting-started.md behave as documented', async () => {
  const script = pathToFileURL(join(import.meta.dirname, '../../tests/install/getting-started.mjs'))
  const { followGettingStarted } = await import(script.href)
  await followGettingStarted(folder, (outfile: string, contents: string) =>
    build({ ...bundling, stdin: { contents, resolveDir: import.meta.dirname }, outfile }),
  )
})
