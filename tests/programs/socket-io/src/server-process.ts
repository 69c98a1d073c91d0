/** Starts and controls {@link program.ts}. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { COMMITS, checkoutRoot, packagesAt, type Release } from '@hearsay/test-kit/releases.ts'
import { build, type Plugin } from 'esbuild'
import type { Settings } from './backends.ts'
import type { Commands } from './program.ts'

export type Version = 'today' | Release

const programs = new Map<Version, Promise<string>>()

async function bundle(version: Version): Promise<string> {
  const outfile = join(temporaryFolder(), 'program.mjs')
  await build({
    entryPoints: [join(import.meta.dirname, 'program.ts')],
    outfile,
    plugins: version === 'today' ? [] : [resolveOursIn(packagesAt(COMMITS[version]))],
    // The third-party dependencies of the released packages.
    nodePaths: ['kv', 'extensions/socket.io-adapter'].map((name) =>
      join(checkoutRoot(), 'packages', name, 'node_modules'),
    ),
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    // Socket.IO and ioredis are CommonJS.
    banner: { js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url)" },
    logLevel: 'silent',
  })
  return outfile
}

const resolveOursIn = (resolveDir: string): Plugin => ({
  name: 'released packages',
  setup(bundler) {
    bundler.onResolve({ filter: /^@hearsay\// }, ({ path, kind, resolveDir: from }) =>
      from === import.meta.dirname && !path.startsWith('@hearsay/test-kit')
        ? bundler.resolve(path, { kind, resolveDir })
        : undefined,
    )
  },
})

export class ServerProcess {
  readonly url: string
  /** The node's address, or `undefined` for the Redis backends. */
  readonly address: string | undefined
  readonly #child: ChildProcess
  readonly #calls = new Map<number, (value: unknown, error?: string) => void>()
  #callCount = 0

  private constructor(child: ChildProcess, { url, address }: { url: string; address?: string }) {
    this.#child = child
    this.url = url
    this.address = address
    child.on('message', ([id, value, error]: [number, unknown, string?]) => this.#calls.get(id)?.(value, error))
  }

  static async start(version: Version, settings: Settings, options: object): Promise<ServerProcess> {
    if (!programs.has(version)) programs.set(version, bundle(version))
    const argument = JSON.stringify([settings, { ...options, serveClient: false }])
    const child = fork(await programs.get(version)!, [argument], { serialization: 'advanced', execArgv: [] })
    return new Promise((resolve, reject) => {
      child.once('message', (started: { url: string }) => resolve(new ServerProcess(child, started)))
      child.once('exit', (code) => reject(new Error(`the server ended with ${code} before it listened`)))
    })
  }

  call<Name extends keyof Commands>(
    name: Name,
    ...args: Parameters<Commands[Name]>
  ): Promise<Awaited<ReturnType<Commands[Name]>>> {
    const id = ++this.#callCount
    this.#child.send([id, name, args])
    return new Promise((resolve, reject) =>
      this.#calls.set(id, (value, error) => (error ? reject(new Error(error)) : resolve(value as never))),
    )
  }

  emit(name: string, ...args: unknown[]): Promise<unknown> {
    return this.call('emit', name, ...args)
  }

  pause(): void {
    this.#child.kill('SIGSTOP')
  }

  resume(): void {
    this.#child.kill('SIGCONT')
  }

  async kill(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return
    const ended = once(this.#child, 'exit')
    this.#child.kill('SIGKILL')
    await ended
  }
}
