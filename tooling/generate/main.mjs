// Regenerates the files that are wholly derived: the reference pages and the assets of the live page. turbo caches
// them, so turbo.json must list each as an output.
//
//   npm run generate               writes them
//   npm run generate -- --check    writes nothing, and fails if one is out of date

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

/** The assets come first: they are part of the source that the other generators read. */
const GENERATORS = ['page-assets', 'limits', 'configuration', 'http-api', 'reference']

const args = process.argv.slice(2)
if (args.some((argument) => argument !== '--check')) {
  console.error('usage: npm run generate [-- --check]')
  process.exit(2)
}

// Each runs in its own process, so that one failure does not hide the others.
const failed = GENERATORS.filter((name) => {
  const script = join(import.meta.dirname, `${name}.mjs`)
  return spawnSync(process.execPath, [script, ...args], { stdio: 'inherit' }).status !== 0
})
for (const name of failed) console.log(`FAIL ${name}`)
console.log(`${GENERATORS.length - failed.length} passed, ${failed.length} failed`)
process.exitCode = failed.length === 0 ? 0 : 1
