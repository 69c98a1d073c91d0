// Builds the daemon bundle and starts daemons from it as child processes.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { afterAll, beforeAll } from 'vitest'
import type { ReadyLine } from '../src/daemon.ts'

const home = join(import.meta.dirname, '..')
// The bundle is placed inside the package, so that its dependencies resolve.
const bundle = join(home, 'node_modules', '.cache', `bundle-${process.pid}`)
const children: ChildProcess[] = []
/** A killed daemon leaves its token file behind. */
const tokenFiles: string[] = []

/** Builds the bundle before a file's tests, and kills any remaining daemons after them. */
export function useBundle(): void {
  beforeAll(() => {
    const tsup = join(home, '..', '..', 'node_modules', 'tsup', 'dist', 'cli-default.js')
    execFileSync(process.execPath, [tsup, '--config', 'tsup.bundle.ts', '--out-dir', bundle, '--silent'], { cwd: home })
  }, 60_000)
  afterAll(() => {
    for (const child of children) child.kill('SIGKILL')
    for (const file of tokenFiles) rmSync(file, { force: true })
    rmSync(bundle, { recursive: true, force: true })
  })
}

/** A program of the bundle, such as `hearsay.js`. */
export const program = (file: string): string => join(bundle, file)

/** Starts a daemon on free loopback ports. Rejects with its output if it exits instead. */
export const start = (name: string, ...flags: string[]) => startWithClockAhead(0, name, ...flags)

/** Like {@link start}, with the wall clock `aheadMs` ahead. */
export function startWithClockAhead(aheadMs: number, name: string, ...flags: string[]) {
  const clock = `const { now } = Date; Date.now = () => now() + ${aheadMs}`
  return startAfter(aheadMs === 0 ? undefined : clock, `-memberlist.nodename=${name}`, ...flags)
}

/** Starts a daemon with the default name, in a process whose `os.hostname()` returns `host`. */
export const startOnHost = (host: string, ...flags: string[]) =>
  startAfter(
    `import os from 'node:os'; import m from 'node:module'; os.hostname = () => '${host}'; m.syncBuiltinESMExports()`,
    ...flags,
  )

async function startAfter(script: string | undefined, ...flags: string[]) {
  const child = spawn(
    process.execPath,
    [
      ...(script === undefined ? [] : ['--import', `data:text/javascript,${script}`]),
      program('hearsayd.js'),
      '-profile=local',
      '-memberlist.bind-addr=127.0.0.1',
      ...(flags.some((flag) => flag.includes('bind-port-range')) ? [] : ['-memberlist.bind-port=0']),
      '-server.http-listen-port=0',
      ...flags,
    ],
    { stdio: ['ignore', 'pipe', 'pipe'] },
  )
  children.push(child)
  let out = ''
  let err = ''
  child.stderr.on('data', (chunk) => {
    err += chunk
  })
  const ended = new Promise<number | null>((resolve) => child.on('exit', resolve))
  const line = await new Promise<string>((resolve, reject) => {
    child.stdout.on('data', (chunk) => {
      out += chunk
      if (out.includes('\n')) resolve(out)
    })
    void ended.then((status) => reject(new Error(`ended with ${status}: ${err}`)))
  })
  const ready = JSON.parse(line) as ReadyLine
  if (ready.tokenFile && !flags.some((flag) => flag.includes('token-file'))) tokenFiles.push(ready.tokenFile)
  return { child, ended, ready, output: () => ({ out, err }) }
}

/** A daemon process returned by {@link start}. */
export type DaemonProcess = Awaited<ReturnType<typeof start>>

/** Polls until the result satisfies `holds`. Only the test's timeout limits the wait. */
export async function eventually<T>(ask: () => Promise<T>, holds: (answer: T) => boolean): Promise<T> {
  for (;;) {
    const answer = await ask()
    if (holds(answer)) return answer
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
}

/** Fetches a URL and parses the response as JSON. */
export const json = async <T>(url: string): Promise<T> => (await (await fetchApi(url)).json()) as T
