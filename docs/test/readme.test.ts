// Every ```ts block of a README or a page must run unmodified: it is bundled from the sources, run by Node.js, and must
// exit by itself with status 0.

import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { packageFolders } from '@hearsay/bootstrap/package-folders.mjs'
import { build, type Plugin } from 'esbuild'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { bundling } from './bundling.ts'

const root = join(import.meta.dirname, '..', '..')
const scratch = mkdtempSync(join(tmpdir(), 'hearsay-readme-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

const readmes = [
  'README.md',
  ...packageFolders(root).map((folder) => `${folder}/README.md`),
  ...readdirSync(join(root, 'docs')).flatMap((name) => (name.endsWith('.md') ? [`docs/${name}`] : [])),
].filter((file) => existsSync(join(root, file)) && /^```ts$/m.test(readFileSync(join(root, file), 'utf8')))

const programsOf = (file: string): readonly { code: string; number: number; name: string }[] =>
  Array.from(readFileSync(join(root, file), 'utf8').matchAll(/^```ts\n([\s\S]*?)^```$/gm), ([, code = ''], index) => ({
    code,
    number: index + 1,
    name: `${file.replaceAll('/', '-')}-${index + 1}`,
  }))

// All programs are bundled in one build, because they share the same sources. A build error names the program.
beforeAll(async () => {
  const programs = new Map(readmes.flatMap(programsOf).map(({ name, code }) => [name, code]))
  const fromPages: Plugin = {
    name: 'programs of pages',
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /\.md-\d+$/ }, ({ path }) => ({ path, namespace: 'program' }))
      onLoad({ filter: /./, namespace: 'program' }, ({ path }) => ({
        contents: programs.get(path) ?? '',
        resolveDir: import.meta.dirname,
        loader: 'ts',
      }))
    },
  }
  await build({
    ...bundling,
    entryPoints: Array.from(programs.keys(), (name) => ({ in: name, out: name })),
    plugins: [fromPages],
    // Otherwise the packages are linked and written once per program, which takes five times as long.
    splitting: true,
    outdir: scratch,
    outExtension: { '.js': '.mjs' },
  })
}, 60_000)

describe.concurrent.each(readmes)('%s', (file) => {
  it.each(programsOf(file))('code sample $number exits with status 0', async ({ name }) => {
    // Most programs wait for timers, so running them concurrently halves the time.
    const running = promisify(execFile)(process.execPath, [join(scratch, `${name}.mjs`)], { timeout: 250_000 })
    await running
    expect(running.child.exitCode).toBe(0)
  })
})
