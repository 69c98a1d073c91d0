// Goal: the README's programs for node-cron and NestJS run each tick on one of three replicas. Method: their text, with
// a schedule of every second, as three processes on one PostgreSQL.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { poolOf, startPostgres, USER } from '@hearsay/test-kit/servers/postgres.ts'
import { build } from 'esbuild'
import ts from 'typescript'
import { afterAll, it } from 'vitest'
import { sectionOf } from '../src/readme.ts'

const TICKS = 10
const server = await startPostgres()
afterAll(() => server.stop('SIGINT'))

function programOf(heading: string): string {
  const text = /^```(?:js|typescript)\n([\s\S]*?)^```$/m.exec(sectionOf(heading))![1]!
  return replaced(text, "'0 3 * * *'", "'* * * * * *'")
}

function replaced(text: string, part: string, by: string): string {
  if (!text.includes(part)) throw new Error(`the README no longer has ${part}`)
  return text.replace(part, by)
}

async function bundle(source: string, outfile: string): Promise<void> {
  // NestJS injects by the types of parameters, which only TypeScript's own compiler emits.
  const compilerOptions = {
    target: ts.ScriptTarget.ES2022,
    module: ts.ModuleKind.ES2022,
    experimentalDecorators: true,
    emitDecoratorMetadata: true,
  }
  await build({
    stdin: { contents: ts.transpile(source, compilerOptions), resolveDir: import.meta.dirname },
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    external: ['pg', 'node-cron', '@nestjs/*'],
    outfile,
  })
}

const nodeCron = programOf('Run a cron job once')
const withContext = replaced(
  replaced(nodeCron, '  async () => {', '  async (context) => {'),
  'sendReport, schedule)',
  'sendReport, { tick: context.date })',
)

it.concurrent.for([
  { title: 'node-cron', database: 'cron', source: nodeCron, exit: [0, null] },
  { title: 'node-cron with its scheduled time', database: 'context', source: withContext, exit: [0, null] },
  // NestJS raises the signal again after its shutdown hooks.
  { title: '@nestjs/schedule', database: 'nest', source: programOf('NestJS'), exit: [null, 'SIGTERM'] },
])('$title: three replicas run each tick once', async ({ database, source, exit }, { expect, onTestFinished }) => {
  const pool = poolOf(server.port)
  await pool.query(`CREATE DATABASE ${database}`)
  await pool.end()
  const file = fileURLToPath(new URL(`../node_modules/.scheduler-${database}-${process.pid}.mjs`, import.meta.url))
  onTestFinished(() => rmSync(file, { force: true }))
  await bundle(source, file)
  const env = { ...process.env, DATABASE_URL: `postgres://${USER}@${HOST}:${server.port}/${database}` }
  const replicas = [1, 2, 3].map(() => {
    const child = spawn(process.execPath, [file], { env, stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(() => void child.kill('SIGKILL'))
    const calls: string[] = []
    createInterface(child.stdout).on('line', (line) => /^(sending|skipped)/.test(line) && calls.push(line))
    return { child, calls, closed: once(child, 'close') }
  })
  const fewestCalls = (): number => Math.min(...replicas.map(({ calls }) => calls.length))
  await expect.poll(fewestCalls, { timeout: 120_000 }).toBeGreaterThanOrEqual(TICKS)
  for (const { child } of replicas) child.kill('SIGTERM')
  expect(await Promise.all(replicas.map(({ closed }) => closed))).toEqual([exit, exit, exit])

  const calls = replicas.flatMap(({ calls }) => calls)
  const runs = calls.filter((line) => line.startsWith('sending')).sort()
  expect(runs).toEqual([...new Set(runs)])
  for (const line of runs) expect(line).toMatch(/:\d\d\.000Z$/)
  // On a busy machine, a run can outlast its second and rightly cost the next tick.
  const displaced = calls.filter((line) => /overlap|superseded/.test(line)).length
  expect(runs.length + displaced).toBeGreaterThanOrEqual(TICKS)
  expect(calls.filter((line) => line === 'skipped: taken').length).toBeGreaterThanOrEqual(TICKS)
})
