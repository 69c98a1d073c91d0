// Creates standalone packages. Each bundles the code of its workspace dependencies, so that they need not be in a
// registry.

import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, posix, relative, sep } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { run } from '../bootstrap/commands.mjs'
import { published, withDependencies } from './published.mjs'

/** The folder for bundled code, with one subfolder per package. */
const CODE = 'bundled'

/** Matches a `@hearsay/...` module specifier after `from` or `import`. */
const imported = /(\b(?:from|import)\s*\(?\s*["'])(@hearsay\/[\w.-]+)(\/[\w./-]+)?(?=["'])/g

const shortName = (name) => name.slice('@hearsay/'.length)
const insideDist = (path) => posix.relative('dist', path)

/**
 * Packs built packages and their dependencies, and unpacks them below `work`. This makes pnpm replace `workspace:` and
 * `catalog:` in their manifests with versions. Returns `{ name: { tarball, folder, manifest } }`.
 */
export function unpackedPackages(names, work) {
  const sources = new Map(published(root).map((each) => [each.name, each]))
  const needed = withDependencies(names, (name) => sources.get(name))
  // Filters by folder, because the root package is also named `@hearsay/node`, for installs from the git URL.
  const filters = [...needed].map(
    (name) => `--filter=./${relative(root, sources.get(name).folder).replaceAll(sep, '/')}`,
  )
  // The packages' scripts act only for `npm pack`, and would start a process each.
  run('pnpm', ['--recursive', ...filters, '--config.ignore-scripts=true', 'pack', '--pack-destination', work], root)
  // Loaded on demand, because scripts import this module before they install the dependencies.
  const tar = createRequire(import.meta.url)('tar')
  const packages = {}
  for (const file of readdirSync(work).filter((name) => name.endsWith('.tgz'))) {
    const tarball = join(work, file)
    const folder = tarball.slice(0, -'.tgz'.length)
    mkdirSync(folder)
    tar.extractSync({ file: tarball, cwd: folder, strip: 1, strict: true })
    const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
    packages[manifest.name] = { tarball, folder, manifest }
  }
  return packages
}

/** Writes the package `name` into a folder, and returns its manifest. It has the commands of the package `commands`. */
export function writeStandalone(packages, name, into, commands = name) {
  mkdirSync(into, { recursive: true })
  const needed = withDependencies([name, commands], (each) => packages[each].manifest)
  for (const each of needed) copyCode(packages, each, join(into, CODE))

  const { folder, manifest } = packages[name]
  const { main, types, typesVersions, exports, bin, files, scripts, devDependencies, publishConfig, ...rest } = manifest
  const others = files.filter((file) => file !== 'dist')
  for (const file of ['LICENSE', ...others])
    if (existsSync(join(folder, file))) cpSync(join(folder, file), join(into, file), { recursive: true })
  const moved = (path, from = name) => `./${posix.join(CODE, shortName(from), insideDist(path))}`
  const mapValues = (object, change) => Object.fromEntries(Object.entries(object).map(([key, it]) => [key, change(it)]))
  const dependencies = [...needed].flatMap((each) => Object.entries(packages[each].manifest.dependencies ?? {}))
  const complete = {
    ...rest,
    files: [CODE, ...others],
    main: moved(main),
    types: moved(types),
    typesVersions: typesVersions && { '*': mapValues(typesVersions['*'], ([path]) => [moved(path)]) },
    exports: mapValues(exports, (conditions) => mapValues(conditions, (path) => moved(path))),
    bin: mapValues(packages[commands].manifest.bin ?? {}, (path) => moved(path, commands)),
    dependencies: Object.fromEntries(dependencies.filter(([other]) => !needed.has(other)).sort()),
  }
  writeFileSync(join(into, 'package.json'), `${JSON.stringify(complete, undefined, 2)}\n`)
  return complete
}

/** Copies a package's `dist`, and rewrites `@hearsay/...` imports to relative paths. */
function copyCode(packages, name, into) {
  const own = shortName(name)
  cpSync(join(packages[name].folder, 'dist'), join(into, own), { recursive: true })
  for (const file of readdirSync(join(into, own), { recursive: true })) {
    if (!/\.(js|d\.ts)$/.test(file)) continue
    const path = join(into, own, file)
    const from = posix.join(own, dirname(file).replaceAll('\\', '/'))
    const toPath = (_, before, module, entry = '') => {
      const target = packages[module].manifest.exports[`.${entry}`].default
      return before + posix.relative(from, posix.join(shortName(module), insideDist(target))).replace(/^(?!\.)/, './')
    }
    writeFileSync(path, readFileSync(path, 'utf8').replace(imported, toPath))
  }
}
