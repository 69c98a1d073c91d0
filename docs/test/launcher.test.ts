// Goal: file arguments are resolved against the directory in which the command was typed, inside or outside a checkout.
// Method: real npm runs a temporary package whose script prints the directory that the launcher would use.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, expect, it } from 'vitest'

const home = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-launcher-')))
afterAll(() => rmSync(home, { recursive: true, force: true }))

it.each(['.', 'below', '..'])('an npm script invoked from "%s" resolves paths against that directory', (place) => {
  const caller = pathToFileURL(join(import.meta.dirname, '../../tooling/bootstrap/caller.mjs'))
  writeFileSync(join(home, 'say.mjs'), `import { callersFolder } from '${caller}'\nconsole.log(callersFolder('say'))`)
  writeFileSync(join(home, 'package.json'), JSON.stringify({ scripts: { say: 'node say.mjs' } }))
  mkdirSync(join(home, 'below'), { recursive: true })
  const folder = join(home, place)
  const shell = process.platform === 'win32'
  const said = execFileSync('npm', ['--prefix', home, 'run', '-s', 'say'], { cwd: folder, encoding: 'utf8', shell })
  expect(said.trim()).toBe(folder)
})
