// Goal: the workers of PM2's cluster mode stay one cluster through start, reload and scaling. Method: real PM2 with a
// home directory of its own.
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freeRange } from '@hearsay/test-kit/processes/ports.ts'
import { expect, it, onTestFinished } from 'vitest'
import { buildWorker, expectCluster, reportsIn, type WorkerSettings } from '../src/workers.ts'

const pm2Program = createRequire(import.meta.url).resolve('pm2/bin/pm2')

/** Runs commands against a private PM2 daemon that makes no outside requests and is stopped after the test. */
function privatePm2(settings: WorkerSettings): (...args: string[]) => Promise<unknown> {
  const home = join(settings.directory, 'pm2')
  mkdirSync(home)
  // Without this file, PM2 assumes a first run and checks online for updates.
  writeFileSync(join(home, 'touch'), '')
  const env = {
    PATH: process.env.PATH,
    HOME: settings.directory,
    PM2_HOME: home,
    PM2_DISABLE_VERSION_CHECK: 'true',
    PM2_DISCRETE_MODE: 'true',
    PM2_NO_INTERACTION: 'true',
    WORKER_SETTINGS: JSON.stringify(settings),
  }
  const pm2 = (...args: string[]): Promise<unknown> =>
    promisify(execFile)(process.execPath, [pm2Program, ...args], { env, cwd: settings.directory })
  onTestFinished(async () => void (await pm2('kill')))
  return pm2
}

it('PM2 workers remain one cluster through start, reload and scale, without a warning or a failed member', async () => {
  const { directory, program } = await buildWorker()
  const pm2 = privatePm2({ directory, bindPortRange: await freeRange(8), transport: 'udp' })

  await pm2('start', program, '--name', 'app', '-i', '3', '--kill-timeout', '30000', '--wait-ready')
  const started = await expectCluster(directory, 3)

  await pm2('reload', 'app')
  const reloaded = await expectCluster(directory, 3)
  expect(new Set([...started, ...reloaded].map(({ name }) => name)).size).toBe(6)

  await pm2('scale', 'app', '4')
  await expectCluster(directory, 4)
  await pm2('scale', 'app', '2')
  await expectCluster(directory, 2)

  await pm2('delete', 'app')
  await expectCluster(directory, 0)
  expect(reportsIn(directory).map(({ complaints }) => complaints)).toEqual(Array.from({ length: 7 }, () => []))
})
