// Goal: the first hour with hearsay goes as docs/getting-started.md says. Method: its files and commands, in the order of the page, as
// processes. The files are bundled from our sources; `tests/packages/main.mjs` does the same with the installed packages.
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
  const script = pathToFileURL(join(import.meta.dirname, '../../tests/packages/getting-started.mjs'))
  const { followGettingStarted } = await import(script.href)
  await followGettingStarted(folder, (outfile: string, contents: string) =>
    build({ ...bundling, stdin: { contents, resolveDir: import.meta.dirname }, outfile }),
  )
})
