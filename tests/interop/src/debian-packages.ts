/** Installs missing programs that the suites need, with apt-get. */
import { spawnSync } from 'node:child_process'

/**
 * Ensures that programs are on the PATH. `packages` maps each program to its Debian package. Throws an error that names `purpose` if
 * one cannot be installed, because a suite that skipped its tests would pass vacuously.
 */
export function requirePrograms(purpose: string, packages: Readonly<Record<string, string>>): void {
  const missing = Object.keys(packages).filter((program) => !isThere(program))
  if (missing.length === 0) return
  const names = missing.map((program) => packages[program]!)
  // The package lists of a fresh machine are empty or stale.
  apt('update')
  const problem = apt('install', '--no-install-recommends', ...names)
  if (problem !== undefined) throw new Error(`${purpose} needs ${names.join(' and ')}: install them. ${problem}`)
  for (const program of missing)
    if (!isThere(program)) throw new Error(`${packages[program]} is installed, but ${program} is not on the PATH`)
}

const isThere = (program: string): boolean => spawnSync(program, ['--version']).error === undefined

/** Runs apt-get, and returns a description of the failure, if any. */
function apt(...args: string[]): string | undefined {
  const { error, status, stderr } = spawnSync('apt-get', ['-q', '-y', ...args], {
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
    encoding: 'utf8',
  })
  return error || status !== 0 ? (error?.message ?? stderr) : undefined
}
