// Installs the programs that a suite needs, with apt-get.

import { spawnSync } from 'node:child_process'
import { delimiter } from 'node:path'

/** Suites run in parallel, and apt-get fails instead of waiting if another one holds its locks. */
const LOCK_FILE = '/run/lock/hearsay-apt'

const env = {
  ...process.env,
  // Debian installs some servers outside the PATH of ordinary users.
  PATH: [process.env.PATH, '/usr/sbin', '/usr/lib/postgresql/15/bin'].join(delimiter),
  DEBIAN_FRONTEND: 'noninteractive',
  // Prevents the packages from starting servers of their own.
  RUNLEVEL: '1',
}

/**
 * Returns the path of an installed program.
 *
 * @param {string} program
 * @returns {string | undefined}
 */
export function findProgram(program) {
  return spawnSync('sh', ['-c', `command -v ${program}`], { env, encoding: 'utf8' }).stdout.trim() || undefined
}

/**
 * Installs missing programs. Throws if that fails, because a suite that skipped its tests would pass vacuously.
 *
 * @param {Readonly<Record<string, string>>} packages The Debian package of each program.
 */
export function requirePrograms(packages) {
  const missing = Object.keys(packages).filter((program) => !findProgram(program))
  if (missing.length === 0) return
  const install = `apt-get install -y -qq --no-install-recommends ${missing.map((name) => packages[name]).join(' ')}`
  console.error(`installing ${missing.join(', ')} with: ${install}`)
  // The package lists of a new machine are empty or stale.
  const command = `${install} || { apt-get update -qq && ${install}; }`
  const { error, stderr } = spawnSync('flock', ['--close', LOCK_FILE, 'sh', '-c', command], { env, encoding: 'utf8' })
  const failed = missing.find((program) => !findProgram(program))
  if (failed) throw new Error(`${failed} must be installed, such as by: ${install}\n${error?.message ?? stderr}`)
}
