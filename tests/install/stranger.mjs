// Uses installed packages as a new user does: imports and requires them, runs their README samples, and type-checks
// those.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'

/** Writes every ```ts block of each package's README as a separate program. Returns their names. */
export function writeReadmePrograms(folder, packages) {
  return packages.flatMap(({ name, folder: source }) => {
    const blocks = readFileSync(join(source, 'README.md'), 'utf8').matchAll(/^```ts\n([\s\S]*?)^```$/gm)
    return Array.from(blocks, ([, code], index) => {
      const program = `readme-${name.split('/')[1]}-${index}`
      writeFileSync(join(folder, `${program}.mts`), code)
      return program
    })
  })
}

const RESOLUTIONS = {
  node16: { module: 'node16', moduleResolution: 'node16' },
  bundler: { module: 'esnext', moduleResolution: 'bundler', noEmit: true },
}

/** Type-checks the programs under a module resolution mode. `node16` also compiles them to JavaScript. */
export async function checkTypes(folder, resolution) {
  const compilerOptions = {
    ...RESOLUTIONS[resolution],
    target: 'es2022',
    // The samples call `toBase64`. The checks of each package alone show that the declarations do not need it.
    lib: ['es2023', 'esnext.disposable', 'esnext.typedarrays'],
    strict: true,
    skipLibCheck: false,
    // Uses the Node.js type declarations of this checkout.
    typeRoots: [join(root, 'node_modules', '@types')],
    types: ['node'],
  }
  const project = `tsconfig.${resolution}.json`
  writeFileSync(join(folder, project), JSON.stringify({ compilerOptions, include: ['*.mts'] }))
  await check(`types resolve and hold under ${resolution}`, () =>
    run(process.execPath, [join(root, 'node_modules/typescript/bin/tsc'), '-p', project], folder),
  )
}

/** Type-checks a JavaScript program strictly against the packages that are installed beside it. */
export function typecheckProgram(folder, file) {
  const options = ['--allowJs', '--checkJs', '--strict', '--noEmit', '--skipLibCheck', '--module', 'node16']
  const libraries = ['--target', 'es2022', '--lib', 'es2023,esnext.disposable']
  const declarations = ['--typeRoots', join(root, 'node_modules/@types'), '--types', 'node']
  const compiler = join(root, 'node_modules/typescript7/bin/tsc')
  run(process.execPath, [compiler, ...options, ...libraries, ...declarations, file], folder)
}

/**
 * An application that exports values obtained from a node. Its declarations must be able to name their inferred types.
 */
const exported = `import { counter, createNode, lastWriterMap, memoryNetwork, observe, orSet, ringDesc } from '@hearsay/node'

export const network = memoryNetwork()
export const transport = network.transport()
export const node = await createNode({ transport: network })
export const metrics = node.metrics()
export const updated = await node.kv.update('regions', orSet, (regions) => regions.add('eu'))
export const regions = node.kv.get('regions', orSet)
export const flags = lastWriterMap<boolean>()
export const [beta, hits, desc] = [node.kv.get('f', flags), node.kv.get('h', counter), node.kv.get('r', ringDesc)]
export const [entries, undeclared] = [node.kv.entries(), node.kv.undeclared()]
export const proof = await node.kv.whenPropagated('regions')
export const ringType = ringDesc
export const ring = node.ring('workers')
export const [view, instances, shard] = [ring.view(), ring.instances(), ring.shard('tenant', 3)]
export const [owner, replicas, changes] = [ring.owner('job-42'), ring.replicas('job-42'), ring.changes()]
export const partitions = node.partitionRing('partitions')
export const [partitionView, partitionChanges] = [partitions.view(), partitions.changes()]
export const joined = await node.join([])
export const seen = await observe([node.address])
`

/**
 * Checks that an application's declarations do not import transitive dependencies. `installInto` installs a package in
 * a folder.
 */
export async function checkNames(folder, installInto) {
  installInto(folder, '@hearsay/node')
  writeFileSync(join(folder, 'exported.mts'), exported)
  const options = [
    '--module',
    'node16',
    '--target',
    'es2022',
    '--strict',
    '--skipLibCheck',
    '--declaration',
    '--outDir',
    'out',
  ]
  const declarations = ['--typeRoots', join(root, 'node_modules/@types'), '--types', 'node']
  const libraries = ['--lib', 'es2023,esnext.disposable']
  await check('@hearsay/node alone has a name for each type that it gives', () =>
    run(
      process.execPath,
      [join(root, 'node_modules/typescript/bin/tsc'), ...options, ...declarations, ...libraries, 'exported.mts'],
      folder,
    ),
  )
}

/** Loads every package with `import` and with `require`, and starts the daemon. */
export async function checkUse(folder, packages) {
  const node = process.execPath
  for (const [file, load] of Object.entries({ 'import.mjs': 'await import', 'require.cjs': 'require' }))
    await check(`${file} loads every package`, () => {
      const program = `for (const name of ${JSON.stringify(packages.map(({ name }) => name))})
  if (Object.keys(${load}(name)).length === 0) throw new Error(name + ' exports nothing')`
      writeFileSync(join(folder, file), program)
      run(node, [file], folder)
    })
  await check('hearsayd -version', () =>
    run(node, ['node_modules/@hearsay/daemon/dist/hearsayd.js', '-version'], folder),
  )
}
