/** One process of the job runner: `node worker.js --help`. Its log, JSON lines, goes to standard output. */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { createNode } from '@hearsay/node'
import pg from 'pg'
import { JobRunner } from './job-runner.js'
import { jobsRing } from './jobs-ring.js'
import { NightlyJob } from './nightly-job.js'

const { values } = parseArgs({
  options: {
    name: { type: 'string' },
    gossip: { type: 'string', default: '0' },
    join: { type: 'string', multiple: true, default: [] },
    jobs: { type: 'string', default: '30' },
    database: { type: 'string' },
    night: { type: 'string', default: '86400000' },
    lease: { type: 'string', default: '10000' },
    help: { type: 'boolean', default: false },
  },
})
if (values.help) {
  console.log('worker --name NAME [--gossip PORT] [--join HOST:PORT]… [--jobs COUNT]')
  console.log('       [--database URL] [--night MILLISECONDS] [--lease MILLISECONDS]')
  process.exit(0)
}

const node = await createNode({
  ...(values.name && { name: values.name }),
  bindAddress: '127.0.0.1',
  bindPort: Number(values.gossip),
  join: values.join,
  // Needed beyond loopback.
  encryptionKeys: process.env.CLUSTER_KEY,
})
const log = (event, fields = {}) => console.log(JSON.stringify({ at: Date.now(), by: node.name, event, ...fields }))

const ring = node.ring(jobsRing, { heartbeatPeriodMs: 500 })
const jobs = Array.from({ length: Number(values.jobs) }, (_, index) => `job-${index}`)

/** Logs the ring as this process knows it. Processes with the same ring agree on the owner of each job. */
const report = () => {
  log('ring', { hash: ring.hash(), working: ring.working().map(({ id }) => id) })
}
const follow = async (changes) => {
  for await (const _ of changes) report()
}
void follow(ring.changes())

let runs = 0
const runner = new JobRunner(node, ring, {
  jobs,
  everyMs: 300,
  run: async (job, signal) => {
    const run = ++runs
    log('start', { job, run })
    // A delay stands in for real work.
    await sleep(20 + Math.random() * 80, undefined, { signal }).catch(() => {})
    log('end', { job, run })
    return `${job} ran on ${node.name}`
  },
})
await runner.start()

/** The nightly job runs only if a database is configured. */
const nightly = []
if (values.database) {
  const pool = new pg.Pool({ connectionString: values.database })
  pool.on('error', (error) => console.error(`the database: ${error.message}`))
  const job = new NightlyJob(pool, {
    ring,
    nightMs: Number(values.night),
    leaseMs: Number(values.lease),
    run: async ({ tick, attempt, fence }) => {
      log('night', { tick, attempt, fence })
      // A delay stands in for real work. It ignores its signal and continues after the lease has ended, but cannot
      // complete the night then.
      await sleep(20 + Math.random() * 180)
      return `attempt ${attempt} on ${node.name}`
    },
    onDone: (tick, report) => log('night-done', { tick, report }),
  })
  job.start()
  nightly.push(job, { close: () => pool.end() })
}
log('up', { gossip: node.address })
report()

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, async () => {
    for (const part of nightly) await part.close()
    await node.leave().catch((error) => {
      console.error(error.message) // says if writes were lost
      process.exitCode = 1
    })
    log('exit')
  })
