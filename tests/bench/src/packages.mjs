// Measures the packed size and the import time of each published package.

import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { published } from '@hearsay/release/published.mjs'
import { median } from './statistics.mjs'

const root = join(import.meta.dirname, '..', '..', '..')
const bin = join(root, 'node_modules', '.bin')
const env = { ...process.env, PATH: `${bin}${delimiter}${process.env.PATH}`, TURBO_TELEMETRY_DISABLED: '1' }
const PROCESSES = 7

/**
 * Builds and packs each published package, and imports it in fresh processes: name, packed size, median import time.
 */
export function measurePackages() {
  run('turbo', ['run', 'build', '--output-logs=errors-only'], root)
  const scratch = mkdtempSync(join(tmpdir(), 'hearsay-packed-'))
  try {
    return published(root).map(({ name, folder }) => ({
      name,
      packedBytes: packedBytes(folder, join(scratch, name.replace('/', '-'))),
      importMs: median(Array.from({ length: PROCESSES }, () => importMs(name, folder))),
    }))
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}

function packedBytes(folder, destination) {
  run('pnpm', ['pack', '--pack-destination', destination], folder)
  return statSync(join(destination, readdirSync(destination)[0])).size
}

/** Returns the time to import a package and its dependencies in a fresh process. */
function importMs(name, folder) {
  const code = `const started = performance.now(); await import('${name}'); console.log(performance.now() - started)`
  return Number(run(process.execPath, ['--input-type=module', '-e', code], folder))
}

function run(file, args, cwd) {
  const { status, stdout, stderr, error } = spawnSync(file, args, { cwd, env, encoding: 'utf8', timeout: 300_000 })
  if (error) throw error
  if (status !== 0) throw new Error(`${file} ${args.join(' ')} ended with ${status}\n${stdout}${stderr}`)
  return stdout
}
