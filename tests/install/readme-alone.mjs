// The examples of each README, with only the packages that the same README says to install.

import { copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import { runAsync } from './run-async.mjs'

/** Installs into `home` the packages of the first `npm install` command in a Markdown file. */
export function installAsReadmeSays(home, file, installInto) {
  const command = /^npm install (.+)/m.exec(readFileSync(file, 'utf8'))
  if (!command) throw new Error(`${file} has no npm install command`)
  for (const word of command[1].trim().split(' ')) if (!word.startsWith('-')) installInto(home, word)
}

/** `user` has the compiled `programs`. `installInto` installs a package without making its dependencies importable. */
export async function checkReadmesAlone(folder, user, packages, programs, installInto) {
  for (const { name, folder: source } of packages) {
    const shortName = name.split('/')[1]
    const own = programs.filter((program) => program.replace(/-\d+$/, '') === `readme-${shortName}`)
    if (own.length === 0) continue
    await check(`${name}: the README's examples run with what it says to install`, async () => {
      const home = join(folder, shortName)
      installAsReadmeSays(home, join(source, 'README.md'), installInto)
      const sections = readFileSync(join(source, 'README.md'), 'utf8').split(/^```ts$/m)
      for (const [index, program] of own.entries()) {
        // A README can name further packages of ours before the example that needs them.
        for (const [, names] of sections[index].matchAll(/^npm install ((?:@hearsay\/[\w.-]+ ?)+)$/gm))
          for (const each of names.split(' ')) installInto(home, each)
        copyFileSync(join(user, `${program}.mjs`), join(home, `${program}.mjs`))
        await runAsync(process.execPath, [`${program}.mjs`], home)
      }
    })
  }
}
