/** Starts `messenger.ts` as a process, with the packages of the working tree or of a release. */
import { fork } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeOptions } from '@hearsay/node'
import { COMMITS, packagesAt, type Release } from '@hearsay/test-kit/releases.ts'
import { build } from 'esbuild'
import type { commands } from './messenger.ts'

type Commands = typeof commands

export type Messenger = {
  readonly [Name in keyof Commands]: (
    ...args: Parameters<Commands[Name]>
  ) => Promise<Awaited<ReturnType<Commands[Name]>>>
} & Disposable

export interface MessengerOptions {
  readonly join?: Messenger
  readonly release?: Release
  readonly heapMegabytes?: number
  /** Further options of the node, which must survive JSON. */
  readonly node?: NodeOptions
}

const bundles = new Map<Release | undefined, Promise<Uint8Array>>()

async function bundle(release: Release | undefined): Promise<Uint8Array> {
  const { outputFiles } = await build({
    stdin: {
      contents: readFileSync(join(import.meta.dirname, 'messenger.ts'), 'utf8'),
      loader: 'ts',
      resolveDir: release ? packagesAt(COMMITS[release]) : import.meta.dirname,
    },
    nodePaths: [join(import.meta.dirname, '../../../../packages/kv/node_modules')],
    write: false,
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
  })
  return outputFiles[0]!.contents
}

/** Disposing of the result kills the process. */
export async function startMessenger(name: string, options: MessengerOptions = {}): Promise<Messenger> {
  const bundled = bundles.get(options.release) ?? bundle(options.release)
  bundles.set(options.release, bundled)
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-messenger-'))
  const program = join(directory, 'messenger.mjs')
  writeFileSync(program, await bundled)
  const seeds = options.join ? [(await options.join.state()).address] : []
  const execArgv = options.heapMegabytes ? [`--max-old-space-size=${options.heapMegabytes}`] : []
  const child = fork(program, [JSON.stringify({ name, join: seeds, ...options.node })], { execArgv })
  const waiting = new Map<number, { resolve(result: unknown): void; reject(error: Error): void }>()
  const answerTo = (id: number): Promise<unknown> =>
    new Promise((resolve, reject) => waiting.set(id, { resolve, reject }))
  child.on('message', ({ id, result }: { id: number; result: unknown }) => waiting.get(id)!.resolve(result))
  child.on('exit', (code, signal) => {
    for (const { reject } of waiting.values()) reject(new Error(`${name} ended with ${code ?? signal}`))
  })
  await answerTo(0).finally(() => rmSync(directory, { recursive: true }))
  const call =
    (command: string) =>
    (...args: unknown[]): Promise<unknown> => {
      const id = waiting.size
      child.send({ id, name: command, args })
      return answerTo(id)
    }
  return new Proxy({} as Messenger, {
    get: (_, key) =>
      key === Symbol.dispose
        ? () => void child.kill('SIGKILL')
        : typeof key === 'string' && key !== 'then'
          ? call(key)
          : undefined,
  })
}
