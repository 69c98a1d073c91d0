// Packs the packages of this checkout. Each bundles its workspace dependencies, so that it can be installed without a
// release.
//
//   npm run pack                         all packages, as tarballs in the folder `packed`
//   npm run pack -- --branch packed      branches that are installed from a git URL: `packed` is @hearsay/node with
//                                        both commands, and `packed-lease` and so on are the others; with --repository
//                                        DIR in another repository
//   node tooling/release/pack.mjs --here         replaces a package manager's clone with the package, for tooling/release/prepare.mjs
//
// `npm pack` in the folder of a package runs this script with --before and with --after.

import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, relative, sep } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../bootstrap/checkout.mjs'
import { run } from '../bootstrap/commands.mjs'
import { install } from '../bootstrap/install.mjs'
import { commitFolder } from './branch.mjs'
import { buildInClone } from './clone.mjs'
import { published } from './published.mjs'
import { linkToRepository } from './readme.mjs'
import { repositoryOf } from './repository.mjs'
import { CODE, unpackedPackages, writeStandalone } from './standalone.mjs'
import { isTemporaryClone } from './temporary-clone.mjs'

const { values } = parseArgs({
  options: {
    branch: { type: 'string' },
    repository: { type: 'string', default: root },
    here: { type: 'boolean' },
    before: { type: 'boolean' },
    after: { type: 'boolean' },
  },
})
const here = process.cwd()
/** Backup of the package's manifest, kept while `npm pack` reads a generated one. */
const manifestOfSource = join(root, '.hearsay', `${basename(here)}.package.json`)
// pnpm calls the same scripts, and writes a manifest for the registry by itself.
const isNpm = process.env.npm_config_user_agent?.startsWith('npm/') ?? false

if (values.after) {
  if (isNpm) restore()
} else if (values.before) {
  if (isNpm) await replace()
} else if (values.here) await packHere()
else if (values.branch) await writeBranches(values.branch, values.repository)
else await packAll()

async function packAll() {
  const target = join(root, 'packed')
  await withPackages(
    published(root).map(({ name }) => name),
    (packages, work) => {
      const folders = Object.keys(packages).map((name) => {
        const folder = join(work, 'standalone', basename(name))
        writeStandalone(packages, name, folder)
        return folder
      })
      rmSync(target, { recursive: true, force: true })
      mkdirSync(target)
      run('npm', ['pack', '--silent', '--pack-destination', target, ...folders], work)
      const tarball = (name) => join(target, `hearsay-${name}-${packages[`@hearsay/${name}`].manifest.version}.tgz`)
      console.log(`${folders.length} packages are in ${target}. For createNode(), run this in your project:

  npm install "${tarball('node')}"

For the commands hearsay and hearsayd:

  npm install --global "${tarball('daemon')}"

The others are beside them, such as ${basename(tarball('lease'))}.`)
    },
  )
}

async function packHere() {
  if (!isTemporaryClone()) throw new Error('--here would overwrite this checkout. Run: npm run pack')
  const names = ['@hearsay/daemon']
  await buildInClone(names)
  withBuiltPackages(names, (packages) => {
    const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
    const manifest = writeStandalone(packages, '@hearsay/node', root, '@hearsay/daemon')
    // npm has already read the dependencies from the root manifest, so they must match.
    if (JSON.stringify(dependencies) !== JSON.stringify(manifest.dependencies))
      throw new Error(`package.json of the repository must have ${JSON.stringify(manifest.dependencies)}`)
  })
}

async function writeBranches(branch, repository) {
  const all = published(root)
  await withPackages(
    all.map(({ name }) => name),
    (packages, work) => {
      const remote = repositoryOf(root)
      for (const { name, folder: source } of all) {
        const isNode = name === '@hearsay/node'
        const target = isNode ? branch : `${branch}-${basename(name)}`
        const folder = join(work, target, 'branch')
        writeStandalone(packages, name, folder, isNode ? '@hearsay/daemon' : name)
        linkToRepository(join(folder, 'README.md'), relative(root, source).replaceAll(sep, '/'), remote)
        console.log(`The branch ${target} is at ${commitFolder(folder, repository, target, root)}.`)
      }
      console.log(`To publish them: git push origin "refs/heads/${branch}*:refs/heads/${branch}*"`)
    },
  )
}

async function replace() {
  // A backup exists if the previous run was interrupted.
  if (existsSync(manifestOfSource)) restore()
  const { name } = JSON.parse(readFileSync('package.json', 'utf8'))
  await withPackages([name], (packages) => {
    mkdirSync(join(root, '.hearsay'), { recursive: true })
    copyFileSync('package.json', manifestOfSource)
    writeStandalone(packages, name, here)
  })
}

function restore() {
  renameSync(manifestOfSource, 'package.json')
  for (const file of [CODE, 'LICENSE']) rmSync(file, { recursive: true, force: true })
}

/** Installs and builds as needed, then calls `use` with the named packages and their workspace dependencies. */
async function withPackages(names, use) {
  console.error('building the packages, which takes up to a minute …')
  await install()
  const filters = names.map((name) => `--filter=${name}`)
  run('turbo', ['run', 'build', ...filters, '--output-logs=errors-only'], root)
  withBuiltPackages(names, use)
}

function withBuiltPackages(names, use) {
  const work = mkdtempSync(join(tmpdir(), 'hearsay-pack-'))
  try {
    const packed = join(work, 'packages')
    mkdirSync(packed)
    use(unpackedPackages(names, packed), work)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}
