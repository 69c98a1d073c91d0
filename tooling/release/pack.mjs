// Packs the packages of this checkout. Each bundles its workspace dependencies, so that it can be installed without a
// release.
//
//   npm run pack                         all packages, as tarballs in the folder `packed`
//   npm run pack -- --branch packed      branches that are installed from a git URL: `packed` is @hearsay/node with
//                                        both commands, and `packed-lease` and so on are the others; with --repository
//                                        DIR in another repository
//
// The packages are staged in a temporary folder. Two more options are for package managers: prepare.mjs passes --here
// to replace a temporary clone with the package, and a package's `postpack` script passes --replace.

import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, relative, resolve, sep } from 'node:path'
import { parseArgs } from 'node:util'
import { root, say } from '../bootstrap/checkout.mjs'
import { run } from '../bootstrap/commands.mjs'
import { install } from '../bootstrap/install.mjs'
import { commitFolder } from './branch.mjs'
import { buildInClone } from './clone.mjs'
import { published } from './published.mjs'
import { linkToRepository } from './readme.mjs'
import { repositoryOf } from './repository.mjs'
import { unpackedPackages, writeStandalone } from './standalone.mjs'
import { isTemporaryClone } from './temporary-clone.mjs'

const { values } = parseArgs({
  options: {
    branch: { type: 'string' },
    repository: { type: 'string', default: root },
    here: { type: 'boolean' },
    replace: { type: 'boolean' },
  },
})

if (values.replace) await replaceTarball()
else if (values.here) await packHere()
else if (values.branch) await writeBranches(values.branch, values.repository)
else await packAll()

async function packAll() {
  const target = join(root, 'packed')
  await withPackages(
    published(root).map(({ name }) => name),
    (packages, work) => {
      const names = Object.keys(packages)
      rmSync(target, { recursive: true, force: true })
      mkdirSync(target)
      packStandalone(packages, names, work, target)
      const tarball = (name) => join(target, `hearsay-${name}-${packages[`@hearsay/${name}`].manifest.version}.tgz`)
      console.log(`${names.length} packages are in ${target}. For createNode(), run this in your project:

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

/**
 * npm packs a package's manifest as it is, with `workspace:` versions that nobody can install. This overwrites its
 * tarball with the standalone package. pnpm resolves those versions itself.
 */
async function replaceTarball() {
  const { npm_config_user_agent = '', npm_command, npm_config_dry_run, npm_config_pack_destination = '.' } = process.env
  if (!npm_config_user_agent.startsWith('npm/')) return
  if (npm_command === 'publish') {
    say('nothing was published. To publish the packages, run this in the root: npm run release')
    process.exit(1)
  }
  if (npm_config_dry_run === 'true') return
  const { name } = JSON.parse(readFileSync('package.json', 'utf8'))
  const target = resolve(process.env.INIT_CWD, npm_config_pack_destination)
  await withPackages([name], (packages, work) => packStandalone(packages, [name], work, target))
  say('the tarball now holds the standalone package, and not the files that npm lists.')
}

/** Writes the tarballs of the named packages to the folder `target`. */
function packStandalone(packages, names, work, target) {
  const folders = names.map((name) => {
    const folder = join(work, 'standalone', basename(name))
    writeStandalone(packages, name, folder)
    return folder
  })
  run('npm', ['pack', '--silent', '--pack-destination', target, ...folders], work)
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
