// Follows the READMEs of the core packages, and docs/composing.md, as a user with a checkout does: in an empty folder,
// with the standalone tarballs of the packages that the page names, as docs/install.md says. Each `ts` sample compiles
// under the unchanged configuration of `tsc --init`, and prints what its comments say.

import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { writeStandalone } from '@hearsay/release/standalone.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'

export const CORE = ['wire', 'transport', 'membership', 'kv', 'ring']
const PAGES = [...CORE.map((name) => `packages/${name}/README.md`), 'docs/composing.md']
const COMPILER = join(root, 'node_modules/typescript7/bin/tsc')

/** `packages` is the result of `unpackedPackages`. */
export async function checkCorePages(folder, packages) {
  await check('pack the core packages as standalone tarballs', () => packStandalone(folder, packages))
  for (const [index, page] of PAGES.entries())
    await check(`${page}: the samples compile under tsc --init, and run from the tarballs`, () =>
      followWithTarballs(page, join(folder, `project-${index}`), folder),
    )
}

function packStandalone(checkout, packages) {
  const [work, packed] = [join(checkout, 'work'), join(checkout, 'packed')]
  for (const each of [work, packed]) mkdirSync(each, { recursive: true })
  const names = [...CORE, 'messaging'].map((name) => `@hearsay/${name}`)
  const folderOf = (name) => join(work, 'standalone', basename(name))
  for (const name of names) writeStandalone(packages, name, folderOf(name))
  run('npm', ['pack', '--silent', '--pack-destination', packed, ...names.map(folderOf)], work)
}

/** npm is offline, because these tarballs must not need a registry. */
function followWithTarballs(page, home, checkout) {
  const { version } = JSON.parse(readFileSync(join(root, 'apps/node/package.json'), 'utf8'))
  const tarballOf = (name) => join(checkout, 'packed', `hearsay-${name}-${version}.tgz`)
  followPage(join(root, page), home, (command) => {
    const [, ...words] = command.split(' ')
    const args = words.map((word) => word.replace(/^@hearsay\/(.+)/, (_, name) => tarballOf(name)))
    run('npm', [...args, '--prefix', home, '--offline', '--no-audit', '--no-fund', '--loglevel=error'], home)
  })
}

/**
 * Follows a page in the new folder `home`. Takes the blocks in order, so that a sample has only the packages that were
 * installed above it.
 *
 * @param {string} page
 * @param {string} home
 * @param {(command: string) => void} install Runs an `npm install` command of the page.
 */
export function followPage(page, home, install) {
  mkdirSync(home)
  run(process.execPath, [COMPILER, '--init'], home)
  const blocks = readFileSync(page, 'utf8').matchAll(/^```(\w+)\n(.*?)^```$/gms)
  let samples = 0
  let hasJavaScript = false
  for (const [, language, code] of blocks) {
    if (code.startsWith('npm install ')) install(code.trim())
    else if (language === 'js') hasJavaScript = true
    else if (language === 'ts') {
      writeFileSync(join(home, 'main.mts'), code)
      run(process.execPath, [COMPILER], home)
      // Unless the page has one in JavaScript, its first sample is also offered as JavaScript, so it runs as printed.
      if (samples++ === 0 && !hasJavaScript) writeFileSync(join(home, 'main.mjs'), code)
      assertPrinted(code, run(process.execPath, ['main.mjs'], home))
      // The compiler would take the declarations of this sample for an input of the next.
      rmSync(join(home, 'main.d.mts'))
    }
  }
  assert(samples > 0, `${page} has no sample`)
}

/**
 * Compares the output with the comments after the `console.log` calls. A comment separates several lines with
 * ", and then ". It can explain `true` or `false` after a colon.
 */
function assertPrinted(code, output) {
  const comments = Array.from(code.matchAll(/console\.log\(.*\/\/ (.*)$/gm), ([, comment]) => comment)
  const expected = comments.flatMap((comment) => comment.replace(/^(true|false): .*/, '$1').split(', and then '))
  assert.equal(output, expected.map((line) => `${line}\n`).join(''))
}
