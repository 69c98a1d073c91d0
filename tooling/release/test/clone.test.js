// Goal: an install from the git URL gets the code of the tarballs. Method: builds a small package with the shared
// settings, by the command and as the clone does, and compares the files.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'

const urlOf = (path) => new URL(path, import.meta.url).href
const functions = Array.from({ length: 50 }, (_, n) => `export const add${n} = (to: number): number => to + ${n}\n`)

function writePackage() {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-clone-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  mkdirSync(join(folder, 'src'))
  const files = {
    'package.json': '{ "type": "module" }',
    'tsconfig.json': '{}',
    'tsup.config.js': `export default (await import(process.env.SETTINGS)).library()`,
    'src/index.ts': functions.join(''),
  }
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text)
  return folder
}

/** Runs Node.js, and returns the files that it has built in `folder`. */
function built(folder, args, cwd) {
  execFileSync(process.execPath, args, { cwd, env: { ...process.env, SETTINGS: urlOf('../../tsup/index.mjs') } })
  const dist = join(folder, 'dist')
  const files = Object.fromEntries(readdirSync(dist).map((file) => [file, readFileSync(join(dist, file), 'utf8')]))
  rmSync(dist, { recursive: true })
  return files
}

it('a clone builds the same files as the command tsup, with short lines', () => {
  const folder = writePackage()
  const program = `await (await import('${urlOf('../clone.mjs')}')).buildFolders([process.argv[1]])`
  const inClone = built(folder, ['--input-type=module', '--eval', program, folder], import.meta.dirname)
  expect(Math.max(...inClone['index.js'].split('\n').map((line) => line.length))).toBeLessThan(200)
  const command = fileURLToPath(urlOf('../../../node_modules/tsup/dist/cli-default.js'))
  expect(inClone).toEqual(built(folder, [command], folder))
})
