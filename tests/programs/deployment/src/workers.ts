/** Builds the worker program in a temporary directory, and reads what its processes report. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { PortRange } from '@hearsay/node'
import { build } from 'esbuild'
import { expect, onTestFinished } from 'vitest'

export interface WorkerSettings {
  readonly directory: string
  readonly bindPortRange: PortRange
  readonly transport: 'udp' | 'tcp'
  /** Set if the program forks its workers itself. */
  readonly forks?: number
}

export interface Report {
  readonly name: string
  readonly address: string
  /** Names of the live members, including the worker itself. */
  readonly alive: readonly string[]
  readonly hasLeft: boolean
  /** Warnings, problems, and members that were reported as failed. */
  readonly complaints: readonly string[]
}

/** The directory is removed when the test ends. */
export async function buildWorker(): Promise<{ readonly directory: string; readonly program: string }> {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-workers-'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  const program = join(directory, 'worker.mjs')
  await build({
    entryPoints: [join(import.meta.dirname, 'worker.ts')],
    outfile: program,
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    // Dependencies that are CommonJS need a `require`.
    banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
  })
  return { directory, program }
}

export const reportsIn = (directory: string): Report[] =>
  readdirSync(directory)
    .filter((name) => name.endsWith('.report'))
    .map((name) => JSON.parse(readFileSync(join(directory, name), 'utf8')) as Report)

/** Waits until exactly `size` workers are running and each sees exactly those as alive. Returns their reports. */
export async function expectCluster(directory: string, size: number): Promise<Report[]> {
  const running = (): Report[] => reportsIn(directory).filter(({ hasLeft }) => !hasLeft)
  const seesAll = (): boolean[] => {
    const reports = running()
    const names = String(reports.map(({ name }) => name).sort())
    return reports.map(({ alive }) => String(alive.toSorted()) === names)
  }
  await expect.poll(seesAll).toEqual(Array.from({ length: size }, () => true))
  return running()
}
