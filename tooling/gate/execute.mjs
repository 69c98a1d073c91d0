// Runs the command of a suite, and ends it if it hangs.

import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { root } from '../bootstrap/checkout.mjs'

/** Ends the hangs that Vitest's timeouts cannot: a blocked worker, an import, a global setup or a plain script. */
const SILENCE_TIMEOUT_MS = 9 * 60_000
/** A background suite makes no progress while real programs use both cores. */
const BACKGROUND_SILENCE_TIMEOUT_MS = 30 * 60_000

/**
 * Runs a shell command. Resolves with its status, its output, and the report of each Vitest process that it started.
 */
export async function execute(command, { cwd = root, isBackground = false, silenceTimeoutMs } = {}) {
  silenceTimeoutMs ??= isBackground ? BACKGROUND_SILENCE_TIMEOUT_MS : SILENCE_TIMEOUT_MS
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-gate-'))
  const plain = { CI: 'true', TURBO_TELEMETRY_DISABLED: '1', NO_COLOR: '1', FORCE_COLOR: '0' }
  const env = { ...process.env, ...plain, HEARSAY_GATE_REPORTS: folder }
  try {
    const line = isBackground ? withLowestPriority(command) : command
    const child = spawn(line, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'], shell: true })
    return {
      ...(await supervise(child, silenceTimeoutMs)),
      reports: readdirSync(folder).map((file) => JSON.parse(readFileSync(join(folder, file), 'utf8'))),
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** The shell lowers its own priority, since it may start a program before `os.setPriority` could. */
const withLowestPriority = (command) => (process.platform === 'win32' ? command : `renice 19 $$ >/dev/null; ${command}`)

async function supervise(child, silenceTimeoutMs) {
  const streams = [child.stdout, child.stderr]
  const chunks = []
  let hasTimedOut = false
  const watchdog = setTimeout(() => {
    hasTimedOut = true
    chunks.push(Buffer.from(`\nFAIL killed after ${silenceTimeoutMs / 1000} s without output\n`))
    if (child.exitCode === null && child.signalCode === null) killTree(child.pid)
    // An orphaned process may still hold the pipes open.
    for (const stream of streams) stream.destroy()
  }, silenceTimeoutMs)
  for (const stream of streams)
    stream.on('data', (chunk) => {
      chunks.push(chunk)
      watchdog.refresh()
    })
  const status = await new Promise((resolve) => child.on('close', (code, signal) => resolve(code ?? signal)))
  clearTimeout(watchdog)
  return {
    status: hasTimedOut ? 'timeout' : status,
    output: stripVTControlCharacters(Buffer.concat(chunks).toString('utf8')),
  }
}

/** Kills a process and its descendants, including those in other process groups. */
function killTree(pid) {
  const { stdout } = spawnSync('pgrep', ['-P', `${pid}`], { encoding: 'utf8' })
  try {
    process.kill(pid, 'SIGKILL')
  } catch (error) {
    if (error.code !== 'ESRCH') throw error
  }
  for (const child of stdout?.match(/\d+/g) ?? []) killTree(Number(child))
}
