/** Controls a Go process that reads commands and writes events, one JSON object per line. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { PATIENCE_MS, waitFor } from '../processes/wait-for.ts'
import { type GoBuildOptions, goBinary } from './go-build.ts'

/** An event from the Go process. Byte fields are base64. */
export interface GoEvent {
  readonly event: string
  readonly name?: string
  readonly address?: string
  readonly meta?: string | null
  readonly payload?: string
  readonly line?: string
  readonly sizeBytes?: number
  readonly sha256?: string
}

/** A record in a member's internal table. */
export interface MemberState {
  readonly name: string
  readonly address: string
  readonly status: 'alive' | 'suspect' | 'dead' | 'left'
  readonly incarnation: number
}

interface Reply {
  readonly id: number
  readonly result: unknown
  readonly error?: string
}

/** How much of a process's error output is kept. Enough for a stack trace. */
const KEPT_ERROR_CHARS = 8192

/**
 * dskit opens a connection for each packet. A member that stops, Go or hearsay, resets those that it has not read yet.
 */
const RESET_PACKET = /msg="WriteTo failed" addr=(127\.[\d.]+):(\d+) .*(connection reset by peer|broken pipe)/

/** One process. Dispose of it with `await using` or {@link kill}. */
export class GoPeer {
  /** `ip:port` that members use. */
  address = ''
  /** All events so far, in order. */
  readonly events: GoEvent[] = []
  readonly #process: ChildProcess
  readonly #waiting = new Map<number, (reply: Reply) => void>()
  /** Lines that report a reset by a member that still listens. */
  readonly #unexplainedResets = new Set<string>()
  #nextId = 1
  /** Describes how the process has ended, once it has. */
  #end: string | undefined

  protected constructor(process: ChildProcess) {
    this.#process = process
    // readline would also emit the unfinished last line of a killed process.
    let unfinished = ''
    process.stdout!.setEncoding('utf8').on('data', (chunk: string) => {
      const lines = chunk.split('\n')
      lines[0] = unfinished + lines[0]
      unfinished = lines.pop()!
      for (const line of lines) this.#hear(JSON.parse(line) as GoEvent | Reply)
    })
    // A suite reports its failures minutes after a crash, when the stack trace is far up in the log.
    let errorOutput = ''
    process.stderr?.setEncoding('utf8').on('data', (chunk: string) => {
      globalThis.process.stderr.write(chunk)
      errorOutput = (errorOutput + chunk).slice(-KEPT_ERROR_CHARS)
    })
    // Ignores write errors. Requests to an exiting process are rejected below.
    process.stdin?.on('error', () => {})
    process.once('close', (code, signal) => {
      const status = signal ?? `code ${code}`
      this.#end = `the process has ended with ${status}: ${process.spawnargs.join(' ')}\n${errorOutput}`.trimEnd()
      for (const id of [...this.#waiting.keys()]) this.#hear({ id, result: null, error: this.#end })
    })
  }

  /** The process id. */
  get pid(): number {
    return this.#process.pid!
  }

  /** Starts a program and waits until it listens. */
  protected async ready(): Promise<void> {
    const event = await waitFor(
      'the Go peer listens',
      () => {
        if (this.#process.exitCode !== null) throw new Error(`the Go peer ended with code ${this.#process.exitCode}`)
        return this.events.find(({ event }) => event === 'ready')
      },
      { timeoutMs: PATIENCE_MS },
    )
    this.address = event.address ?? ''
  }

  protected static spawn(
    program: string,
    args: readonly string[],
    options?: GoBuildOptions,
    env?: NodeJS.ProcessEnv,
  ): ChildProcess {
    return spawn(goBinary(program, options), args, { stdio: ['pipe', 'pipe', 'inherit'], env })
  }

  /** Sends a command and awaits its response. Rejects with Go's error, or if the process exits. */
  async ask<T>(command: string, fields: Readonly<Record<string, unknown>> = {}, timeoutMs = PATIENCE_MS): Promise<T> {
    if (this.#end) throw new Error(`${command}: ${this.#end}`)
    const id = this.#nextId++
    const reply = await new Promise<Reply>((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`${command} was not answered within ${timeoutMs} ms`)), timeoutMs)
      this.#waiting.set(id, (answer) => {
        clearTimeout(timer)
        resolve(answer)
      })
      this.#process.stdin?.write(`${JSON.stringify({ id, command, ...fields })}\n`)
    })
    if (reply.error !== undefined) throw new Error(`${command}: ${reply.error}`)
    return reply.result as T
  }

  /** Returns the library's log lines that match `pattern`. */
  logged(pattern: RegExp): string[] {
    return this.events.flatMap(({ event, line }) =>
      event === 'log' && line !== undefined && pattern.test(line) ? [line] : [],
    )
  }

  /** Returns the warnings and errors in the library's log, except for packets to a member that was stopping. */
  complaints(): string[] {
    return this.logged(/\[(WARN|ERR|ERROR)\]|level=(warn|error)/).filter(
      (line) => !RESET_PACKET.test(line) || this.#unexplainedResets.has(line),
    )
  }

  /** Kills the process without a leave, to simulate a crash. */
  async kill(): Promise<void> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return
    const gone = once(this.#process, 'exit')
    this.#process.kill('SIGKILL')
    await gone
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill()
  }

  #checkReset(line: string): void {
    const [, host, port] = RESET_PACKET.exec(line) ?? []
    if (!host) return
    const socket = connect(Number(port), host, () => {
      this.#unexplainedResets.add(line)
      socket.destroy()
    })
    socket.on('error', () => {})
  }

  #hear(said: GoEvent | Reply): void {
    if ('event' in said) {
      this.events.push(said)
      this.#checkReset(said.line ?? '')
    } else {
      this.#waiting.get(said.id)?.(said)
      this.#waiting.delete(said.id)
    }
  }
}
