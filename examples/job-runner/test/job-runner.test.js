// Goal: each job runs on its owner, also after a process is killed or leaves, and never twice at the same time.
// Method: three workers as a user runs them. Their merged log is checked, and checked again with a double run added.

import { execFile, execFileSync, spawn } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { doubleRuns, merged, quietTimes, runsOf } from '../src/check-log.js'

const home = join(import.meta.dirname, '..')
const bundle = join(home, 'node_modules', '.cache', `bundle-${process.pid}`)
const workers = []
/** Tokens are random. With this many jobs, a worker gets none in less than one run of a million. */
const JOBS = 70

beforeAll(() => {
  const tsup = join(home, 'node_modules', 'tsup', 'dist', 'cli-default.js')
  execFileSync(process.execPath, [tsup, '--config', 'tsup.bundle.js', '--out-dir', bundle, '--silent'], { cwd: home })
})
afterAll(() => {
  for (const { child } of workers) child.kill('SIGKILL')
  rmSync(bundle, { recursive: true, force: true })
})

/** Starts a worker and waits until it has joined the ring. */
async function start(name, ...options) {
  const child = spawn(process.execPath, [join(bundle, 'worker.js'), '--name', name, '--jobs', `${JOBS}`, ...options])
  const worker = { name, child, log: '', errors: '' }
  workers.push(worker)
  child.stdout.on('data', (chunk) => {
    worker.log += chunk
  })
  child.stderr.on('data', (chunk) => {
    worker.errors += chunk
  })
  // A killed process does not log its end.
  worker.ended = new Promise((resolve) => {
    child.once('close', (code) => {
      if (code !== 0) worker.log += `\n${JSON.stringify({ at: Date.now(), by: name, event: 'exit' })}\n`
      resolve(code)
    })
  })
  const up = () => merged(worker.log).find(({ event }) => event === 'up')
  await expect.poll(up, { timeout: 60_000, message: worker.errors }).toBeDefined()
  worker.gossip = up().gossip
  return worker
}

const log = () => merged(...workers.map((worker) => worker.log))
const runsSince = (at) => runsOf(log()).filter(({ from }) => from >= at)
const ownersSince = (at) => new Set(runsSince(at).map(({ by }) => by))
const jobsSince = (at) => new Set(runsSince(at).map(({ job }) => job))
const quietMs = () => quietTimes(log()).reduce((sum, [from, to]) => sum + to - from, 0)
/**
 * The longest gap between log entries, which measures scheduling delays on a busy machine. Deadlines are extended by
 * it.
 */
const longestGap = (entries) => Math.max(...entries.slice(1).map(({ at }, index) => at - entries[index].at), 0)

it('runs each job on its owner and never concurrently, including after a kill and a leave', async () => {
  const a = await start('a')
  const [b, c] = await Promise.all([start('b', '--join', a.gossip), start('c', '--join', a.gossip)])

  // Each process runs some jobs, and together they run all.
  const reportsOf = (name) => log().filter(({ by, event }) => by === name && event === 'ring')
  await expect.poll(() => reportsOf('b').length * reportsOf('c').length, { timeout: 30_000 }).toBeGreaterThan(0)
  const complete = Math.max(reportsOf('b')[0].at, reportsOf('c')[0].at)
  const quiet = () => quietTimes(log()).find(([from, to]) => from > complete && to > from + 500)
  await expect.poll(quiet, { timeout: 60_000 }).toBeDefined()
  const settled = quiet()[0]
  await expect.poll(() => jobsSince(settled).size, { timeout: 30_000 }).toBe(JOBS)
  expect([...ownersSince(settled)].sort()).toEqual(['a', 'b', 'c'])

  // Any process can request a run, which the owner executes.
  const { stdout } = await promisify(execFile)(process.execPath, [join(bundle, 'run-job.js'), 'job-7', a.gossip])
  const ownerOf7 = runsSince(settled).find(({ job }) => job === 'job-7').by
  expect(stdout).toBe(`job-7 ran on ${ownerOf7}\n`)

  // After a kill, the other processes have the jobs within the heartbeat timeout of 3 s, counted in whole seconds.
  const lost = new Set(runsSince(settled).flatMap(({ job, by }) => (by === 'c' ? [job] : [])))
  const killedAt = Date.now()
  c.child.kill('SIGKILL')
  await c.ended
  const moved = () => runsSince(killedAt).filter(({ job, by }) => by !== 'c' && lost.has(job))
  await expect.poll(() => new Set(moved().map(({ job }) => job)).size, { timeout: 30_000 }).toBe(lost.size)
  const firstRuns = [...lost].map((job) => moved().find((run) => run.job === job).from)
  const lag = longestGap(merged(a.log)) + longestGap(merged(b.log))
  const boundMs = 3000 + 1000 + 300
  expect(Math.max(...firstRuns) - killedAt).toBeLessThan(boundMs + lag)

  // After a leave, the jobs move at once.
  const quietBefore = quietMs()
  await expect.poll(quietMs, { timeout: 60_000 }).toBeGreaterThan(quietBefore + 500)
  const leftAt = Date.now()
  b.child.kill('SIGTERM')
  expect(await b.ended).toBe(0)
  await expect
    .poll(() => runsSince(leftAt).filter(({ by }) => by === 'a').length, { timeout: 30_000 })
    .toBeGreaterThan(2 * JOBS)

  const entries = log()
  expect(doubleRuns(entries)).toEqual([])
  expect(workers.map(({ errors }) => errors).join('')).toBe('')

  // The check finds a run that another process began in the middle of one.
  const isQuiet = (run) => quietTimes(entries).some(([from, to]) => run.from > from && run.to < to)
  const victim = runsOf(entries).find(isQuiet)
  const planted = [
    { at: victim.from, by: victim.by === 'a' ? 'b' : 'a', event: 'start', job: victim.job, run: 'planted' },
    { at: victim.to, by: victim.by === 'a' ? 'b' : 'a', event: 'end', job: victim.job, run: 'planted' },
  ]
  expect(doubleRuns([...entries, ...planted].sort((x, y) => x.at - y.at))).toHaveLength(1)
})
