// Starts programs on a runtime under test, and reads what they print.

import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'

export const PROGRAM = 'runtimes-program.mjs'
export const HEARSAYD = 'node_modules/@hearsay/daemon/dist/hearsayd.js'
export const HEARSAY = 'node_modules/@hearsay/daemon/dist/hearsay.js'

/** The longest wait is a start after a crash, which includes 3 s for the lock of `dataDir` to expire. */
const TIMEOUT_MS = 12_000

/** The processes of one check. All run in `folder`. */
export class Processes {
  #started = []

  constructor(folder) {
    this.folder = folder
  }

  /** Calls `work` with a new instance, and then kills what is still running. */
  static async during(folder, work) {
    const processes = new Processes(folder)
    try {
      await work(processes)
    } finally {
      await Promise.all(processes.#started.map((each) => each.stop('SIGKILL')))
    }
  }

  start([file, ...args], env = {}) {
    const started = new Process(spawn(file, args, { cwd: this.folder, env: { ...process.env, NO_COLOR: '1', ...env } }))
    this.#started.push(started)
    return started
  }

  /** Starts a scenario of {@link PROGRAM}. */
  scenario(command, name, input = {}) {
    const file = join(this.folder, `input-${randomUUID()}.json`)
    writeFileSync(file, JSON.stringify(input))
    return this.start([...command, PROGRAM, name, file])
  }
}

class Process {
  stdout = ''
  stderr = ''
  #child
  #closed
  #isClosed = false
  #linesRead = 0

  constructor(child) {
    this.#child = child
    this.#closed = once(child, 'close').then(() => (this.#isClosed = true))
    for (const name of ['stdout', 'stderr']) child[name].on('data', (data) => (this[name] += data))
  }

  get output() {
    return this.stdout + this.stderr
  }

  /** Resolves with the first truthy result of `find`. Rejects with the output if the process exits first. */
  async until(find) {
    for (const deadline = Date.now() + TIMEOUT_MS; ; await pause(10)) {
      const wasClosed = this.#isClosed
      const found = await find()
      if (found) return found
      if (wasClosed || Date.now() > deadline) throw new Error(`waited in vain for ${find}\n${this.output}`)
    }
  }

  /** The next line of standard output, as JSON. */
  async next() {
    const line = await this.until(() => this.stdout.split('\n').slice(0, -1)[this.#linesRead])
    this.#linesRead++
    return JSON.parse(line)
  }

  /** Resolves with the exit status. */
  async exited() {
    await this.until(() => this.#isClosed)
    return this.#child.exitCode
  }

  async stop(signal) {
    this.#child.kill(signal)
    await this.#closed
  }

  terminate() {
    this.#child.kill('SIGTERM')
    return this.exited()
  }
}
