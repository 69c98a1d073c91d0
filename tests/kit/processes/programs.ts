/** Runs test servers as child processes on free loopback ports, each with a temporary folder. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync } from 'node:fs'
import { connect } from 'node:net'
import { getPriority, setPriority, tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { requirePrograms } from './debian-packages.mjs'

export const HOST = '127.0.0.1'
const START_MS = 120_000

/** Programs of conda-forge that a test has installed. */
const programs = fileURLToPath(new URL('../node_modules/.programs/', import.meta.url))
const env = {
  ...process.env,
  PATH: [join(programs, 'bin'), process.env.PATH, '/usr/sbin', '/usr/lib/postgresql/15/bin'].join(delimiter),
}

/** Where a program comes from when it is not on the PATH. */
export interface Source {
  /** Packages of Debian. */
  readonly debian?: readonly string[]
  /** Packages of conda-forge. */
  readonly conda?: readonly string[]
}

/** The full path of a program. Installs it if it is missing, or throws with the command that does. */
export function programOf(name: string, { debian = [], conda = [] }: Source): string {
  const find = (): string => spawnSync('sh', ['-c', `command -v ${name}`], { env, encoding: 'utf8' }).stdout.trim()
  const found = find()
  if (found) return found
  if (conda.length === 0) {
    requirePrograms({ [name]: debian.join(' ') })
    return find()
  }
  const command = `micromamba $(test -e ${programs}conda-meta && echo install || echo create) -y -p ${programs} -c conda-forge ${conda.join(' ')}`
  console.error(`installing ${name} with: ${command}`)
  mkdirSync(programs, { recursive: true })
  // Only one test file installs at a time, so the next may find the program already installed.
  const unlessFound = `command -v ${name} >/dev/null || { ${command}; }`
  const done = spawnSync('flock', [`${programs}../.programs.lock`, 'sh', '-c', unlessFound], { env, encoding: 'utf8' })
  const installed = find()
  if (!installed) throw new Error(`${name} must be installed, such as by: ${command}\n${done.stderr ?? ''}`)
  return installed
}

/** Creates a temporary folder, which is removed after the last test. */
export const temporaryFolder = (): string => mkdtempSync(join(tmpdir(), 'server-'))

/**
 * Gives this process, and the servers that it starts, precedence over other suites. Has no effect without the privilege
 * to do so. Returns a function that restores the priority.
 */
export function raisePriority(): () => void {
  const usual = getPriority()
  try {
    setPriority(-15)
  } catch {
    return () => {}
  }
  return () => setPriority(usual)
}

/** How a server is started. */
export interface ServerCommand {
  readonly file: string
  readonly args: readonly string[]
  readonly port: number
  readonly env?: NodeJS.ProcessEnv
}

/** A server that can be stopped and started again, with the same port and data. */
export class ServerProcess {
  readonly port: number
  readonly #command: ServerCommand
  #process: ChildProcess | undefined
  #output = ''

  constructor(command: ServerCommand) {
    this.#command = command
    this.port = command.port
  }

  /** Resolves when the port accepts connections. */
  async start(): Promise<this> {
    const { file, args, port } = this.#command
    this.#output = ''
    const child = spawn(file, args, { env: { ...env, ...this.#command.env }, stdio: ['ignore', 'pipe', 'pipe'] })
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => {
        this.#output = `${this.#output}${text}`.slice(-4000)
      })
    this.#process = child
    for (const started = performance.now(); !(await accepts(port)); await sleep(20))
      if (child.exitCode !== null || performance.now() - started > START_MS)
        throw new Error(`${file} did not start: ${this.#output}`)
    return this
  }

  /** Stops the process, and resolves when it has exited. `SIGKILL` simulates a crash. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const child = this.#process
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    const ended = once(child, 'exit')
    child.kill(signal)
    await ended
  }

  /** Sends a signal, such as `SIGSTOP` or `SIGCONT`. */
  signal(signal: NodeJS.Signals): void {
    this.#process?.kill(signal)
  }
}

async function accepts(port: number): Promise<boolean> {
  const socket = connect(port, HOST)
  const isOpen = await new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false))
  })
  socket.destroy()
  return isOpen
}
