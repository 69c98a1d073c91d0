/** Runs an unmodified Debian build of a third-party program, and captures its log. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

/** One process. Dispose of it with `await using` or {@link kill}. */
export class Agent {
  /** The agent's gossip address, as `ip:port`. */
  readonly address: string
  /** Log lines so far. */
  readonly lines: string[] = []
  readonly #process: ChildProcess
  readonly #complaint: RegExp

  /** `complaint` matches log lines of level warning or higher. */
  protected constructor(program: string, args: readonly string[], address: string, complaint: RegExp) {
    this.address = address
    this.#complaint = complaint
    this.#process = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] })
    for (const stream of [this.#process.stdout!, this.#process.stderr!])
      createInterface({ input: stream }).on('line', (line) => this.lines.push(line))
  }

  /** Lines of the log that are a warning or worse. */
  complaints(): string[] {
    return this.lines.filter((line) => this.#complaint.test(line))
  }

  get hasEnded(): boolean {
    return this.#process.exitCode !== null || this.#process.signalCode !== null
  }

  /** Requests a graceful shutdown, and waits for the process to exit. */
  async stop(): Promise<void> {
    await this.#end('SIGINT')
  }

  /** Kills the process without a leave, to simulate a crash. */
  async kill(): Promise<void> {
    await this.#end('SIGKILL')
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill()
  }

  async #end(signal: 'SIGINT' | 'SIGKILL'): Promise<void> {
    if (this.hasEnded) return
    const gone = once(this.#process, 'exit')
    this.#process.kill(signal)
    await gone
  }
}
