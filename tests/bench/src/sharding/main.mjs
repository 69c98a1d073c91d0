// Sharded state beside plain ring requests, Redis and PostgreSQL, with real processes in one run.

import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { installServers, versionOf } from '../messaging/servers.mjs'
import { aligned, markdown, withoutTargets } from '../table.mjs'
import { buildMember } from './cluster.mjs'
import { calls, deploy, durable, firstCall, hotKey, leave, storage, unawaited } from './measurements.mjs'

const page = join(import.meta.dirname, '..', '..', '..', 'measurements', 'sharding-speed.md')

/** The measurements, in table order. */
const measurements = { calls, deploy, leave, 'first-call': firstCall, durable, storage, 'hot-key': hotKey, unawaited }

/** `deployRate` is in calls per second. `slowRounds` is for the measurements that start processes in every round. */
const fullSize = {
  keys: 10_000,
  deployRate: 2000,
  manyHosts: 30,
  durableKeys: 1000,
  poolSizes: [2, 10, 30, 64],
  burst: 100_000,
  burstRounds: 3,
  cpuRoundMs: 5000,
  rounds: 9,
  slowRounds: 6,
  warmUpRounds: 3,
  roundMs: 500,
}
const quickSize = {
  keys: 500,
  deployRate: 200,
  manyHosts: 5,
  durableKeys: 100,
  poolSizes: [2],
  burst: 1000,
  burstRounds: 1,
  cpuRoundMs: 50,
  rounds: 2,
  slowRounds: 1,
  warmUpRounds: 1,
  roundMs: 50,
}

/** Runs all measurements, or those named in `only`, and prints or writes a table. */
export async function sharding({ only, quick, json, write }) {
  const wanted = Object.entries(measurements).filter(([name]) => !only || only.includes(name))
  if (wanted.length === 0)
    throw new Error(`nothing is called ${only[0]}; there are ${Object.keys(measurements).join(', ')}`)
  if (wanted.some(([name]) => name === 'calls')) installServers(['redis-server'])
  const environment = {
    node: process.versions.node,
    redis: versionOf('redis-server'),
    cpu: `${cpus().length} × ${cpus()[0]?.model ?? 'unknown CPU'}`,
    load: loadavg()[0],
  }
  await buildMember()
  const rows = []
  for (const [name, measure] of wanted) {
    console.error(`measuring ${name} …`)
    rows.push(...(await measure(quick ? quickSize : fullSize)))
  }
  if (json) for (const row of rows) console.log(JSON.stringify({ ...row, ...environment }))
  else console.log([`${about(environment)} Ratio: hearsay ÷ theirs.\n`, ...aligned(linesOf(rows), isNumber)].join('\n'))
  if (write) writePage(rows, environment)
  return rows
}

const about = ({ node, redis, cpu, load }) =>
  `Node ${node}, redis-server ${redis}; ${cpu}, with a load of ${load.toFixed(1)} before.`

function writePage(rows, environment) {
  const parts = [
    '# Speed of sharded state',
    '',
    '`shardedState` with real processes on loopback, in one run. The ratio is hearsay divided by the peer, as the median of the rounds. Compare ratios',
    'only within one run; absolute figures depend on the machine. The command is `npm run bench -- --sharding --write`, and',
    '[bench](../bench/README.md#sharding) has the method.',
    '',
    about(environment),
    '',
    ...markdown(withoutTargets(linesOf(rows)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
