// Goal: the nightly job of examples/job-runner never completes a night twice, whatever happens to its processes.
// Method: four processes, one PostgreSQL server, and nights of 300 ms. At random times a process is killed and
// restarted, or paused for longer than its lease. Half the time it is the process that is running the job.
//
//   HEARSAY_TEST_RUNS=full npm run databases -- nightly-job                       60 nights
//   HEARSAY_TEST_RUNS=full HEARSAY_NIGHTS=1000 npm run databases -- nightly-job   a thousand

import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { announcedSeed, Chance } from '@hearsay/test-kit/chance.ts'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { HOST, type ServerProcess, temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { startPostgres, USER } from '@hearsay/test-kit/servers/postgres.ts'
import { afterAll, beforeAll, expect, it } from 'vitest'

const NIGHTS = Number(process.env.HEARSAY_NIGHTS ?? 60)
const MEMBERS = 4
const LEASE_MS = 1000
const example = fileURLToPath(new URL('../../../../examples/job-runner/', import.meta.url))
const bundle = temporaryFolder()

let server: ServerProcess
beforeAll(async () => {
  const tsup = join(dirname(createRequire(`${example}/package.json`).resolve('tsup')), 'cli-default.js')
  execFileSync(process.execPath, [tsup, '--config', 'tsup.bundle.js', '--out-dir', bundle, '--silent'], {
    cwd: example,
  })
  server = await startPostgres()
})
afterAll(() => server.stop('SIGINT'))

/** A line of a worker's log. */
interface Entry {
  readonly event: string
  readonly tick: string
  readonly attempt: number
  readonly fence: number
}

/** Emits `night` with the member that has just started the job. */
const starts = new EventEmitter()

/** One process of the example, and those that followed it after a kill. */
class Member {
  readonly name: string
  readonly #args: readonly string[]
  #process: ChildProcess
  isPaused = false
  /** The nights that this member started. */
  readonly begun: Entry[] = []
  readonly completed: Entry[] = []
  errors = ''

  constructor(name: string, args: readonly string[]) {
    this.name = name
    this.#args = args
    this.#process = this.#start()
  }

  #start(): ChildProcess {
    const child = spawn(process.execPath, [join(bundle, 'worker.js'), '--name', this.name, ...this.#args])
    createInterface(child.stdout).on('line', (line) => {
      const entry = JSON.parse(line) as Entry
      if (entry.event === 'night') this.begun.push(entry)
      if (entry.event === 'night' && !this.isPaused) starts.emit('night', this)
      if (entry.event === 'night-done') this.completed.push(entry)
    })
    child.stderr.on('data', (text) => {
      this.errors = `${this.errors}${text}`.slice(-2000)
    })
    return child
  }

  restart(): void {
    this.#process.kill('SIGKILL')
    this.#process = this.#start()
  }

  async pause(ms: number): Promise<void> {
    this.isPaused = true
    this.#process.kill('SIGSTOP')
    await sleep(ms)
    this.#process.kill('SIGCONT')
    this.isPaused = false
  }

  end(): void {
    this.#process.kill('SIGKILL')
  }
}

const chance = new Chance(announcedSeed())
const between = (least: number, most: number): number => least + chance.next() * (most - least)

it(`a cluster completes ${NIGHTS} runs of the nightly job, none of them twice`, {
  timeout: 60_000 + NIGHTS * 5000,
}, async ({ signal }) => {
  const ports = await Promise.all(Array.from({ length: MEMBERS }, () => freePort()))
  const database = `postgres://${USER}@${HOST}:${server.port}/postgres`
  const started = performance.now()
  const members = ports.map((port, index) => {
    const others = ports.filter((other) => other !== port).flatMap((other) => ['--join', `${HOST}:${other}`])
    const job = ['--jobs', '0', '--database', database, '--night', '300', '--lease', `${LEASE_MS}`]
    return new Member(`member-${index}`, ['--gossip', `${port}`, ...others, ...job])
  })
  let kills = 0
  const pauses: Promise<void>[] = []
  const completed = (): string[] => members.flatMap((member) => member.completed.map(({ tick }) => tick)).sort()
  const retries = (): Entry[] => members.flatMap(({ begun }) => begun.filter(({ attempt }) => attempt > 1))
  const completedRetries = (): number => retries().filter(({ tick }) => completed().includes(tick)).length
  try {
    // Continues until at least one fault has interrupted a running job.
    while (completed().length < NIGHTS || completedRetries() === 0) {
      await sleep(between(300, 3000))
      const running = members.filter(({ isPaused }) => !isPaused)
      // A fault at a random time seldom falls within a job, least of all on a busy machine.
      const victim: Member | undefined = chance.often(0.5)
        ? (await once(starts, 'night', { signal }))[0]
        : chance.pick(running)
      if (chance.often(0.5)) pauses.push(victim?.pause(between(1.2, 3) * LEASE_MS) ?? Promise.resolve())
      else {
        victim?.restart()
        kills++
      }
    }
    // Paused processes now resume and try to complete their nights.
    await Promise.all(pauses)
    await sleep(1000)
  } finally {
    for (const member of members) member.end()
  }
  const seconds = Math.round((performance.now() - started) / 1000)
  const nights = completed()
  console.log(
    `${nights.length} nights in ${seconds} s, ${nights.length - new Set(nights).size} completed twice; ${kills} kills, ${pauses.length} pauses, ` +
      `${retries().length} nights begun again`,
  )
  const errors = members.map((member) => member.errors).join('\n')
  expect(nights, errors).toEqual([...new Set(nights)])
  // In the order of the fences, nights only move forward, and the attempts of one night count up.
  const begun = members.flatMap((member) => member.begun).sort((a, b) => a.fence - b.fence)
  const attempts = begun.map(({ tick, attempt }) => `${tick} ${attempt}`)
  expect(attempts, errors).toEqual([...new Set(attempts)].sort())
})
