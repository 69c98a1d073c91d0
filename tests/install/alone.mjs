// Checks each package in isolation, as installed by a strict package manager that exposes only its declared
// dependencies.

import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import ts from 'typescript'

const manifest = (folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))

/**
 * Copies each package installed in `user` to its own folder in `store`, where it can resolve only its declared
 * dependencies. Returns a function that installs a package in a folder, by a link to that copy.
 */
export function strictInstaller(store, user) {
  const place = (name) => join(store, name.replace('/', '+'), 'node_modules', name)
  const add = (name) => {
    const source = join(user, 'node_modules', name)
    if (existsSync(place(name)) || !existsSync(source)) return
    cpSync(source, place(name), { recursive: true })
    const { dependencies = {}, peerDependencies = {} } = manifest(source)
    for (const dependency of Object.keys({ ...dependencies, ...peerDependencies })) {
      add(dependency)
      if (existsSync(place(dependency))) link(place(dependency), join(store, name.replace('/', '+')), dependency)
    }
  }
  return (folder, name) => {
    add(name)
    link(place(name), folder, name)
  }
}

/** Installs a package in `folder` as a symbolic link to `target`. */
function link(target, folder, name) {
  const path = join(folder, 'node_modules', name)
  mkdirSync(dirname(path), { recursive: true })
  if (!existsSync(path)) symlinkSync(target, path, 'junction')
}

/** Returns the importable entry points of a package. */
const entriesOf = ({ name, publishConfig }) =>
  Object.entries(publishConfig.exports).flatMap(([path, entry]) => (entry.types ? [name + path.slice(1)] : []))

/**
 * Checks that each package passes a strict type check on its own, and exports every value that its declarations name.
 * `installInto` is the result of {@link strictInstaller}.
 */
export async function checkAlone(folder, packages, installInto) {
  for (const each of packages) {
    const home = join(folder, each.name.replace('/', '+'))
    installInto(home, each.name)
    const entries = entriesOf(each)
    const lines = entries.map((entry, index) => `import * as entry${index} from '${entry}'\nexport { entry${index} }\n`)
    writeFileSync(join(home, 'all.mts'), lines.join(''))
    await check(`${each.name} alone: types are whole, and promise what there is`, () => {
      const promised = valuesOf(join(home, 'all.mts'), each.name)
      const program = `const promised = ${JSON.stringify(promised)}
for (const [index, entry] of ${JSON.stringify(entries)}.entries()) {
  const there = await import(entry)
  const missing = promised[index].filter((name) => !(name in there))
  if (missing.length > 0) throw new Error(entry + ' does not export ' + missing.join(', '))
}`
      writeFileSync(join(home, 'all.mjs'), program)
      run(process.execPath, ['all.mjs'], home)
    })
  }
}

const parsedFiles = new Map()

/** Returns a compiler host that parses each file once for all packages. */
function cachingHost(options) {
  const host = ts.createCompilerHost(options)
  const parse = host.getSourceFile
  host.getSourceFile = (name, ...rest) => {
    if (!parsedFiles.has(name)) parsedFiles.set(name, parse(name, ...rest))
    return parsedFiles.get(name)
  }
  return host
}

/**
 * Returns the names of the values in each module that a program imports. Throws on type errors, including those in
 * the declarations of the package `name` and of third parties.
 */
function valuesOf(file, name) {
  const options = {
    module: ts.ModuleKind.NodeNext,
    target: ts.ScriptTarget.ES2022,
    lib: ['lib.es2023.d.ts', 'lib.esnext.disposable.d.ts'],
    strict: true,
    noEmit: true,
    skipLibCheck: false,
    verbatimModuleSyntax: true,
    // Uses the Node.js type declarations of this checkout.
    typeRoots: [join(root, 'node_modules', '@types')],
    types: ['node'],
  }
  const program = ts.createProgram([file], options, cachingHost(options))
  // The declarations of Node.js and of the language are the same for every package, and take the longest to check.
  const installed = program.getSourceFiles().filter(({ fileName }) => !fileName.startsWith(join(root, 'node_modules')))
  // Each of our other packages has its own turn, with the same files and the same dependencies.
  const isOfOther = ({ fileName }) => /\/@hearsay\//.test(fileName) && !fileName.includes(`/node_modules/${name}/`)
  const problems = installed
    .filter((source) => !isOfOther(source))
    .flatMap((source) => ts.getPreEmitDiagnostics(program, source))
  if (problems.length > 0)
    throw new Error(
      ts.formatDiagnostics(problems.slice(0, 20), {
        getCanonicalFileName: (name) => name,
        getCurrentDirectory: () => dirname(file),
        getNewLine: () => '\n',
      }),
    )
  const checker = program.getTypeChecker()
  const imports = program.getSourceFile(file).statements.filter(ts.isImportDeclaration)
  return imports.map(({ importClause }) => {
    const type = checker.getTypeAtLocation(importClause.namedBindings.name)
    return checker.getPropertiesOfType(type).map(({ name }) => name)
  })
}
