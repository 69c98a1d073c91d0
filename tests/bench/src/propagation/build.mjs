// Builds the programs of the propagation benchmark.

import { join } from 'node:path'
import { libraryFolders } from '@hearsay/bootstrap/package-folders.mjs'
import { RELEASE } from '@hearsay/release/releases.mjs'
import { go } from '@hearsay/test-kit/go/go-library.mjs'
import { git, packagesAt } from '@hearsay/test-kit/releases.ts'
import { bundle } from '../messaging/build.mjs'

const bench = join(import.meta.dirname, '..', '..')
const root = join(bench, '..', '..')
const outdir = join(bench, '.build', 'propagation')

const entryPoints = {
  coordinator: join(import.meta.dirname, 'coordinator.mjs'),
  member: join(import.meta.dirname, 'member.ts'),
  bare: join(import.meta.dirname, 'bare.ts'),
  throughput: join(import.meta.dirname, '..', 'messaging', 'processes', 'members.ts'),
}

/** The path of one of the bundles that {@link buildBundles} makes. */
export const bundlePath = (name) => join(outdir, `${name}.mjs`)

/** Bundles the Node programs, with the packages of `commit` if it is given, else with those of the working tree. */
export const buildBundles = (commit) => bundleAt(commit, { entryPoints, outdir, splitting: true })

/** Adds the bundle `release/member`, with the packages of the latest release. Call it after {@link buildBundles}. */
export const buildReleasedMember = () =>
  bundleAt(RELEASE, { entryPoints: { member: entryPoints.member }, outdir: join(outdir, 'release'), splitting: true })

/** Bundles with the packages of `commit`, or of the working tree if that is `undefined`. */
export async function bundleAt(commit, options) {
  if (commit === undefined) return bundle(options)
  await bundle({
    ...options,
    // An alias is resolved from the working directory, even one that maps a name to itself.
    absWorkingDir: packagesAt(String(git('rev-parse', commit)).trim()),
    alias: { '@hearsay/node': '@hearsay/node', '@hearsay/sharding': '@hearsay/sharding' },
    // Third-party dependencies are those installed now.
    nodePaths: libraryFolders(root).map((folder) => join(root, folder, 'node_modules')),
  })
}

/** Builds the interop suite's dskit peer, whose go.mod pins the version. Returns the command of a member. */
export function buildDskit() {
  const binary = join(bench, 'bin', 'dskit-peer')
  go(['build', '-buildvcs=false', '-o', binary, '.'], join(root, 'tests/programs/interop/go/dskit-peer'))
  return [binary, 'propagation']
}

/** The abbreviated hash of a branch, tag or commit. */
export function resolveCommit(ref) {
  try {
    return `${git('rev-parse', '--quiet', '--verify', '--short', `${ref}^{commit}`)}`.trim()
  } catch (error) {
    throw new Error(`--commit: ${ref} is not a commit of this repository`, { cause: error })
  }
}
