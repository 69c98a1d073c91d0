/** Bundles `program.ts` with the packages of the working tree, or with those of a commit. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'esbuild'

const interop = join(import.meta.dirname, '..', '..')
const root = join(interop, '..', '..')

/** A bundle in a temporary folder. Disposing of it removes the folder. */
export interface Program extends Disposable {
  readonly path: string
}

export async function buildProgram(commit?: string): Promise<Program> {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-busy-'))
  const path = join(folder, 'node.mjs')
  if (commit !== undefined) extractPackages(commit, join(folder, 'node_modules', '@hearsay'))
  await build({
    stdin: {
      contents: readFileSync(join(import.meta.dirname, 'program.ts'), 'utf8'),
      loader: 'ts',
      resolveDir: commit === undefined ? interop : folder,
    },
    // The store is the only package with a third-party dependency.
    nodePaths: [join(root, 'packages', 'kv', 'node_modules')],
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    conditions: ['@hearsay/source'],
    outfile: path,
    logLevel: 'silent',
  })
  return { path, [Symbol.dispose]: () => rmSync(folder, { recursive: true }) }
}

function extractPackages(commit: string, into: string): void {
  mkdirSync(into, { recursive: true })
  for (const tree of [['--prefix=node/', `${commit}:apps/node`], [`${commit}:packages`]]) {
    const input = execFileSync('git', ['archive', ...tree], { cwd: root, maxBuffer: 256 * 1024 * 1024 })
    execFileSync('tar', ['-x', '-C', into], { input })
  }
}
