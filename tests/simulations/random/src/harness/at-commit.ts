/** Runs a simulation of this checkout on the packages of a commit. The simulator stays that of the checkout. */
import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { checkoutRoot, git, packagesAt } from '@hearsay/test-kit/releases.ts'
import { build, type Plugin } from 'esbuild'
import { UsageError } from '../command-line/usage-error.ts'

export const commitUsage = '  --commit C    runs the packages of this commit instead of those of the checkout'

/** Imports a module, given by its path in `src`, with its `@hearsay` packages taken from a commit. */
export async function importAt<Exports>(commit: string, source: string): Promise<Exports> {
  const root = checkoutRoot()
  const outfile = join(root, `tests/simulations/random/.build/at-commit-${randomUUID()}.mjs`)
  await build({
    entryPoints: [join(root, 'tests/simulations/random/src', source)],
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    nodePaths: [join(root, 'packages/kv/node_modules')],
    outfile,
    logLevel: 'warning',
    plugins: [packagesFrom(packagesAt(hashOf(commit)), join(root, 'tests'))],
  })
  try {
    return await import(pathToFileURL(outfile).href)
  } finally {
    rmSync(outfile, { force: true })
  }
}

function hashOf(commit: string): string {
  try {
    return git('rev-parse', '--verify', '--quiet', '--end-of-options', `${commit}^{commit}`).toString().trim()
  } catch {
    throw new UsageError(`${JSON.stringify(commit)} is not a commit of this repository`)
  }
}

/** The simulator, the helpers of tests, and private modules, which no commit exports under a stable name. */
const OF_CHECKOUT = /^@hearsay\/(simulator|test-kit|vitest-config)\b|\.ts$/

const packagesFrom = (folder: string, testsFolder: string): Plugin => ({
  name: 'packages of a commit',
  setup(bundler) {
    bundler.onResolve({ filter: /^@hearsay\// }, ({ path, kind, resolveDir }) => {
      const isRedirected = resolveDir.startsWith(testsFolder) && !resolveDir.startsWith(folder)
      if (!isRedirected || OF_CHECKOUT.test(path)) return undefined
      return bundler.resolve(path, { kind, resolveDir: folder })
    })
  },
})
