/** Bundles `program.ts` with the packages of the working tree, or with those of a commit. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packagesAt } from '@hearsay/test-kit/releases.ts'
import { build } from 'esbuild'

const interop = join(import.meta.dirname, '..', '..')
const root = join(interop, '../../..')

/** A bundle in a temporary folder. Disposing of it removes the folder. */
export interface Program extends Disposable {
  readonly path: string
}

export async function buildProgram(commit?: string): Promise<Program> {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-busy-'))
  const path = join(folder, 'node.mjs')
  await build({
    stdin: {
      contents: readFileSync(join(import.meta.dirname, 'program.ts'), 'utf8'),
      loader: 'ts',
      resolveDir: commit === undefined ? interop : packagesAt(commit),
    },
    // The store is the only package with a third-party dependency.
    nodePaths: [join(root, 'packages', 'kv', 'node_modules')],
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    outfile: path,
    logLevel: 'silent',
  })
  return { path, [Symbol.dispose]: () => rmSync(folder, { recursive: true }) }
}
