/** A Go program that competes for a lease of Kubernetes. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { programOf } from '@hearsay/test-kit/processes/programs.ts'

const source = fileURLToPath(new URL('../go', import.meta.url))
const binary = fileURLToPath(new URL('../node_modules/.built/go-competitor', import.meta.url))

/** Builds the program if it has changed. The first time takes minutes. */
export function buildCompetitor(): void {
  const go = programOf('go', { conda: ['go'] })
  mkdirSync(dirname(binary), { recursive: true })
  execFileSync(go, ['build', '-o', binary, '.'], { cwd: source, stdio: ['ignore', 'inherit', 'inherit'] })
}

export class GoCompetitor {
  readonly #process: ChildProcess
  #output = ''

  constructor(options: Readonly<Record<string, string>>) {
    const args = Object.entries(options).map(([name, value]) => `-${name}=${value}`)
    this.#process = spawn(binary, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    this.#process.stdout!.on('data', (text) => {
      this.#output += text
    })
  }

  /** The program's output lines: `leading` and `done`. */
  get lines(): readonly string[] {
    return this.#output.split('\n').filter((line) => line !== '')
  }

  /** Stops the program. On `SIGTERM` it releases its lease first. */
  async end(signal: NodeJS.Signals): Promise<void> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return
    this.#process.kill(signal)
    await once(this.#process, 'exit')
  }
}
