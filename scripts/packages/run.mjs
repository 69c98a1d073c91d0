// Runs commands with the tools of this checkout on the PATH.

import { spawnSync } from 'node:child_process'
import { delimiter, join } from 'node:path'
import { root } from '../lock.mjs'

const env = {
  ...process.env,
  PATH: `${join(root, 'node_modules', '.bin')}${delimiter}${process.env.PATH}`,
  TURBO_TELEMETRY_DISABLED: '1',
}

/** Runs a command and returns its output. Throws an error with the full output if it fails. */
export function run(file, args, cwd, more = {}) {
  const { status, stdout, stderr, error } = spawnSync(file, args, {
    cwd,
    env: { ...env, ...more },
    encoding: 'utf8',
    timeout: 1_200_000,
    shell: process.platform === 'win32',
  })
  if (error) throw error
  if (status !== 0) throw new Error(`${file} ${args.join(' ')} ended with ${status}\n${stdout}${stderr}`)
  return stdout
}

/**
 * Runs a command in the checkout's root, attached to the terminal so that it can prompt. Exits if the command fails.
 *
 * @param {string} file
 * @param {string[]} args
 */
export function runAttached(file, args) {
  const shell = process.platform === 'win32'
  const { status, error } = spawnSync(file, args, { cwd: root, env, stdio: 'inherit', shell })
  if (error) throw error
  if (status !== 0) process.exit(status ?? 1)
}
