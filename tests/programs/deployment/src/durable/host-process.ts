/** The parent's side of `host.ts`. */
import { type ChildProcess, fork } from 'node:child_process'
import { join } from 'node:path'
import { temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { build } from 'esbuild'
import type { commands, HostSettings } from './host.ts'

type Commands = typeof commands

/** Bundles the host, and resolves with the path of the program. */
export async function buildHost(): Promise<string> {
  const outfile = join(temporaryFolder(), 'host.mjs')
  await build({
    entryPoints: [join(import.meta.dirname, 'host.ts')],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
  })
  return outfile
}

export class HostProcess {
  readonly name: string
  /** Resolves with the gossip address when the host accepts commands. */
  readonly address: Promise<string>
  /** The standard error so far. */
  log = ''
  readonly #child: ChildProcess
  readonly #exited: Promise<unknown>
  readonly #resolvers: ((result: unknown) => void)[] = []

  constructor(program: string, settings: HostSettings) {
    this.name = settings.name
    this.#child = fork(program, [JSON.stringify(settings)], { execArgv: [], silent: true })
    this.#child.stderr!.on('data', (text) => (this.log += text))
    this.#child.on('message', ({ id, result }: { id: number; result: unknown }) => this.#resolvers[id]!(result))
    this.#exited = new Promise((resolve) => this.#child.once('close', resolve))
    this.address = this.#nextResponse() as Promise<string>
  }

  /** Whether the process has exited other than through {@link kill}. */
  get hasCrashed(): boolean {
    return this.#child.exitCode !== null || (this.#child.signalCode ?? 'SIGKILL') !== 'SIGKILL'
  }

  /** Rejects if the process exits first. */
  run<Name extends keyof Commands>(command: Name, ...args: Parameters<Commands[Name]>): ReturnType<Commands[Name]> {
    this.#child.send({ id: this.#resolvers.length, command, args }, () => {})
    return this.#nextResponse() as ReturnType<Commands[Name]>
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#child.kill(signal)
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#exited
  }

  #nextResponse(): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#resolvers.push(resolve)
      void this.#exited.then(() => reject(new Error(`${this.name} has exited`)))
    })
  }
}
