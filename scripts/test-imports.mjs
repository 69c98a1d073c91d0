// Checks that the suites in `tests` share code only through `tests/kit`: no other suite, no package and not the kit
// imports from one. Scripts may, because they run the suites.

import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { root } from './lock.mjs'
import { sourceFiles } from './source-files.mjs'

/** @param {string} file */
const suiteOf = (file) => /^tests\/(?!kit\/)((?:programs\/|simulations\/)?[^/]+)\//.exec(file)?.[1]

/**
 * Returns one problem for each import from another suite, types included.
 * @param {string} file The path from the root, with forward slashes.
 * @param {string} text
 */
export function problemsOf(file, text) {
  return ts
    .preProcessFile(text, true, true)
    .importedFiles.filter(({ fileName }) => fileName.startsWith('.'))
    .map(({ fileName }) => posix.join(file, '..', fileName))
    .filter((target) => suiteOf(target) !== undefined && suiteOf(target) !== suiteOf(file))
    .map((target) => `${file}: imports ${target}; move what is shared to tests/kit`)
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const files = sourceFiles(root).filter((file) => /\.[cm]?[jt]s$/.test(file) && !file.startsWith('scripts/'))
  const problems = files.flatMap((file) => problemsOf(file, readFileSync(join(root, file), 'utf8')))
  for (const problem of problems) console.error(problem)
  console.log(`test imports: ${files.length} files, ${problems.length} problems`)
  process.exit(problems.length === 0 ? 0 : 1)
}
