/** Builds and controls a process that runs the leases of a release. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { COMMITS, packagesAt, type Release } from '@hearsay/test-kit/releases.ts'
import { build } from 'esbuild'
import type { Target } from './holder-log.ts'
import type { Commands } from './released-worker.ts'

export interface ReleasedProcess {
  call<Name extends keyof Commands>(command: Name, ...args: Parameters<Commands[Name]>): ReturnType<Commands[Name]>
  kill(): void
}

const programOf = (release: Release): string =>
  fileURLToPath(new URL(`../node_modules/.${release}-${process.pid}.mjs`, import.meta.url))

/** Returns a function that removes the program. */
export async function buildReleased(release: Release): Promise<() => void> {
  const program = programOf(release)
  const read = (name: string): string => readFileSync(new URL(name, import.meta.url), 'utf8')
  await build({
    stdin: {
      contents: read('released-worker.ts').replace(
        './holder-log.ts',
        fileURLToPath(new URL('holder-log.ts', import.meta.url)),
      ),
      loader: 'ts',
      resolveDir: packagesAt(COMMITS[release]),
    },
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    external: ['pg', 'etcd3', 'ioredis', '@kubernetes/client-node'],
    outfile: program,
    logLevel: 'error',
  })
  return () => rmSync(program, { force: true })
}

export async function startReleased(release: Release, target: Target): Promise<ReleasedProcess> {
  const child = fork(programOf(release), [JSON.stringify(target)], { execArgv: [] })
  await once(child, 'message')
  const pending = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>()
  child.on('message', ({ id, value, error }: { id: number; value?: unknown; error?: string }) => {
    if (error === undefined) pending.get(id)!.resolve(value)
    else pending.get(id)!.reject(new Error(error))
  })
  return {
    call: (command, ...args) =>
      new Promise((resolve, reject) => {
        const id = pending.size + 1
        pending.set(id, { resolve, reject })
        child.send({ id, command, args })
      }) as never,
    kill: () => void child.kill('SIGKILL'),
  }
}
