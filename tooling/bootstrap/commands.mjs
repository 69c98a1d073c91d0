// Runs commands with the tools of this checkout on the PATH.

import { spawnSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { delimiter, join } from 'node:path'
import { root } from './checkout.mjs'

const env = {
  ...process.env,
  PATH: `${join(root, 'node_modules', '.bin')}${delimiter}${process.env.PATH}`,
  TURBO_TELEMETRY_DISABLED: '1',
}

/**
 * On Windows, npm and the tools are batch files, whose arguments cross-spawn escapes for cmd.exe. It is loaded on
 * demand, because scripts import this module before they install the dependencies.
 *
 * @type {typeof spawnSync}
 */
const spawn = (...args) =>
  process.platform === 'win32' ? createRequire(import.meta.url)('cross-spawn').spawnSync(...args) : spawnSync(...args)

/** Runs a command and returns its output. Throws an error with the full output if it fails. */
export function run(file, args, cwd, more = {}) {
  const { status, stdout, stderr, error } = spawn(file, args, {
    cwd,
    env: { ...env, ...more },
    encoding: 'utf8',
    timeout: 1_200_000,
  })
  if (error) throw error
  if (status !== 0) throw new Error(`${file} ${args.join(' ')} ended with ${status}\n${stdout}${stderr}`)
  return stdout
}

/**
 * Runs a command attached to the terminal, so that it can prompt. Exits if the command fails.
 *
 * @param {string} file
 * @param {string[]} args
 * @param {string} [cwd]
 * @param {NodeJS.ProcessEnv} [more] Further environment variables.
 */
export function runAttached(file, args, cwd = root, more = {}) {
  const { status, error } = spawn(file, args, { cwd, env: { ...env, ...more }, stdio: 'inherit' })
  if (error) throw error
  if (status !== 0) process.exit(status ?? 1)
}
