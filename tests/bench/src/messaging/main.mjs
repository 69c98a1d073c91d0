// Benchmarks messages, requests and the store between members, compared with third-party servers in the same run.

import { cpus, loadavg } from 'node:os'
import { buildProcesses } from './build.mjs'
import { connections, probes } from './connections.mjs'
import { messages, requests } from './contest.mjs'
import { objectParts, objects } from './objects.mjs'
import { print, writePage } from './page.mjs'
import { installServers, versionOf } from './servers.mjs'
import { singlePublishes } from './single-publishes.mjs'
import { socketIo } from './socket-io.mjs'
import { idleTraffic } from './store.mjs'
import { topics } from './topics.mjs'

/** The measurements, in table order. */
const measurements = {
  objects,
  topics,
  'single-publishes': singlePublishes,
  messages,
  requests,
  'socket.io': socketIo,
  probes,
  connections,
  'idle-traffic': idleTraffic,
}

/** Runs all measurements, or those named in `only`, and prints or writes a table. */
export async function messaging({ only, quick, json, write, ours, profile }) {
  const namesOf = (name) => (name === 'objects' ? [name, ...objectParts] : [name])
  const isWanted = ([name]) => !only || namesOf(name).some((each) => only.includes(each))
  const wanted = Object.entries(measurements).filter(isWanted)
  if (wanted.length === 0)
    throw new Error(`nothing is called ${only[0]}; there are ${Object.keys(measurements).flatMap(namesOf).join(', ')}`)
  const isObjectsOnly = wanted.every(([name]) => ['objects', 'topics', 'single-publishes'].includes(name))
  if ((ours || profile) && !isObjectsOnly)
    throw new Error('--ours and --profile need --only objects, topics or single-publishes')
  if (!ours) installServers(isObjectsOnly ? ['nats-server'] : undefined)
  // The load from other processes indicates how reliable the figures are.
  const [load] = loadavg()
  await buildProcesses()
  const rounds = quick ? 2 : 7
  const rows = []
  for (const [name, measure] of wanted) {
    console.error(`measuring ${name} …`)
    rows.push(...(await measure({ rounds, quick, ours, only, profile })))
  }
  const environment = {
    node: process.versions.node,
    nats: versionOf('nats-server'),
    redis: versionOf('redis-server'),
    cpu: `${cpus().length} × ${cpus()[0]?.model ?? 'unknown CPU'}`,
    load,
    rounds,
  }
  if (json) for (const row of rows) console.log(JSON.stringify({ ...row, ...environment }))
  else print(rows, environment)
  if (write) writePage(rows, environment)
  return rows
}
