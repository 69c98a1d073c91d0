// Checks that the suites in `tests` share code only through `tests/kit`: no other suite, no package and not the kit
// imports from one. The tooling may, because it runs the suites.

import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { join, posix, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { root } from '../bootstrap/checkout.mjs'
import { sourceFiles } from '../bootstrap/source-files.mjs'

/** @param {string} file */
const suiteOf = (file) => /^tests\/(?!kit\/)((?:programs\/|simulations\/)?[^/]+)\//.exec(file)?.[1]

/**
 * The path from the root that an import names. Each package of the workspace is linked from `node_modules`.
 *
 * @param {string} file
 * @param {string} specifier
 */
function targetOf(file, specifier) {
  if (specifier.startsWith('.')) return posix.join(file, '..', specifier)
  const linked = join(root, 'node_modules', specifier)
  return existsSync(linked) ? relative(root, realpathSync(linked)).replaceAll(sep, '/') : specifier
}

/**
 * Returns one problem for each import from another suite, types included.
 * @param {string} file The path from the root, with forward slashes.
 * @param {string} text
 */
export function problemsOf(file, text) {
  return ts
    .preProcessFile(text, true, true)
    .importedFiles.map(({ fileName }) => targetOf(file, fileName))
    .filter((target) => suiteOf(target) !== undefined && suiteOf(target) !== suiteOf(file))
    .map((target) => `${file}: imports ${target}; move what is shared to tests/kit`)
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const files = sourceFiles(root).filter((file) => /\.[cm]?[jt]s$/.test(file) && !file.startsWith('tooling/'))
  const problems = files.flatMap((file) => problemsOf(file, readFileSync(join(root, file), 'utf8')))
  for (const problem of problems) console.error(problem)
  console.log(`test imports: ${files.length} files, ${problems.length} problems`)
  process.exit(problems.length === 0 ? 0 : 1)
}
