/** Bundles {@link program.ts} with the packages of the working tree or of a release. */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { COMMITS, intoPlace, packagesAt, type Release } from '@hearsay/test-kit/releases.ts'
import { build } from 'esbuild'

const interop = join(import.meta.dirname, '..', '..')
const root = join(interop, '../../..')
const bin = join(interop, 'bin')
const source = readFileSync(join(import.meta.dirname, 'program.ts'), 'utf8')

/** The version of the packages that a node is built from. */
export type Version = 'today' | Release

const programs = new Map<Version, Promise<string>>()

/** Builds the program once for each version, and returns its content-addressed path. */
export function nodeProgram(version: Version): Promise<string> {
  const program = programs.get(version) ?? bundle(version)
  programs.set(version, program)
  return program
}

async function bundle(version: Version): Promise<string> {
  const { outputFiles } = await build({
    stdin: {
      contents: source,
      loader: 'ts',
      resolveDir: version === 'today' ? interop : packagesAt(COMMITS[version]),
    },
    // A node's only third-party dependencies are those of the kv package.
    nodePaths: [join(root, 'packages', 'kv', 'node_modules')],
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    write: false,
    logLevel: 'silent',
  })
  const { contents } = outputFiles[0]!
  const program = join(bin, `node-${version}-${createHash('sha256').update(contents).digest('hex').slice(0, 16)}.mjs`)
  if (!existsSync(program)) intoPlace(program, (fresh) => writeFileSync(fresh, contents))
  return program
}
