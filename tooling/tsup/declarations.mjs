// @ts-check
// Writes a package's declarations with the native TypeScript compiler. tsup's own `dts` option starts the JavaScript
// compiler and checks the package's types again, which takes several times as long as the rest of the build.
// `npm run typecheck` checks them.

import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'

/** @type {(name: string) => string} */
const folderOf = (name) => dirname(fileURLToPath(import.meta.resolve(`${name}/package.json`)))

/** A relative module specifier after `from` or `import`, with the path captured without its extension. */
const RELATIVE_IMPORT = /(\b(?:from|import)\s*\(?\s*["'])(\.\.?\/[^"']+)\.ts(?=["'])/g

/**
 * TypeScript loads Node's types only for a project that lists them, or a file that refers to them. Without them, what
 * we use of Node.js would be `any`, and `skipLibCheck` would hide the errors.
 */
const NODE_TYPES = '/// <reference types="node" />\n'

/**
 * Writes the declarations of the entry points, and of the modules that those import, to `outDir`. The entries are
 * relative to the package's folder.
 *
 * @param {string[]} entries
 */
export function writeDeclarations(entries, folder = '.', outDir = 'dist') {
  const emitted = mkdtempSync(join(tmpdir(), 'hearsay-declarations-'))
  try {
    emit(entries, folder, emitted)
    const entryFiles = entries.map((entry) => relative('src', entry).replace(/\.ts$/, '.d.ts'))
    const files = new Set(entryFiles)
    // Iteration also visits the files that are added on the way. The others describe private modules, and are not
    // published.
    for (const file of files) {
      const code = readFileSync(join(emitted, file), 'utf8').replace(RELATIVE_IMPORT, (_, before, path) => {
        files.add(join(dirname(file), `${path}.d.ts`))
        return `${before}${path}.js`
      })
      mkdirSync(join(outDir, dirname(file)), { recursive: true })
      const header = entryFiles.includes(file) ? NODE_TYPES : ''
      // `#private` makes two copies of a class incompatible types, so a node could not be passed to another package.
      writeFileSync(join(outDir, file), header + code.replace(/^\s*#private;\n/gm, ''))
    }
  } finally {
    rmSync(emitted, { recursive: true, force: true })
  }
}

/**
 * @param {string[]} entries
 * @param {string} folder
 * @param {string} outDir
 */
function emit(entries, folder, outDir) {
  const project = join(outDir, 'tsconfig.json')
  const compilerOptions = {
    noEmit: false,
    noCheck: true,
    declaration: true,
    emitDeclarationOnly: true,
    stripInternal: true,
    rootDir: resolve(folder, 'src'),
    outDir,
    typeRoots: [dirname(folderOf('@types/node'))],
  }
  const files = entries.map((entry) => resolve(folder, entry))
  writeFileSync(
    project,
    JSON.stringify({ extends: resolve(folder, 'tsconfig.json'), compilerOptions, files, include: [] }),
  )
  // turbo already builds packages in parallel, and further threads repeat each other's work.
  const args = [join(folderOf('typescript7'), 'bin/tsc'), '--project', project, '--singleThreaded']
  execFileSync(process.execPath, args, { stdio: 'inherit' })
}
