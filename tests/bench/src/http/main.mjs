// The CPU time of `routeToOwner`, beside keep-alive proxies over TLS and a plain server in one run.

import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { Client } from 'undici'
import { WebSocket } from 'ws'
import { bundle, profileFlags } from '../messaging/build.mjs'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { startChild } from '../processes/child.mjs'
import { median, medianInterval } from '../statistics.mjs'
import { aligned, markdown, withoutTargets } from '../table.mjs'

const page = join(import.meta.dirname, '..', '..', '..', 'measurements', 'http.md')
const folder = join(import.meta.dirname, '..', '..', '.build', 'http')
const CONNECTIONS = 16
const SMALL_BYTES = 100
const LARGE_BYTES = 4 * 2 ** 20
/** The part of each round that a smoke test performs. */
const QUICK_SHARE = 0.1
const PEERS = { 'reply-from': '@fastify/reply-from', pipes: 'a proxy of pipes', plain: 'no routing' }

/** Opens a connection, and returns a function that performs one operation on it, and one that closes it. */
const requests = (uploadBytes, downloadBytes) => {
  const upload = uploadBytes > 0 && {
    method: 'POST',
    body: randomBytes(uploadBytes),
    headers: { 'content-type': 'application/octet-stream' },
  }
  return (port) => {
    const client = new Client(`http://127.0.0.1:${port}`)
    async function run() {
      const { statusCode, body } = await client.request({ method: 'GET', path: `/rooms/a/${downloadBytes}`, ...upload })
      let bytes = 0
      for await (const chunk of body) bytes += chunk.length
      if (statusCode !== 200 || bytes !== downloadBytes) throw new Error(`status ${statusCode} with ${bytes} bytes`)
    }
    return { run, close: () => client.close() }
  }
}

async function echoes(port) {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/rooms/a`)
  const message = randomBytes(SMALL_BYTES)
  await once(socket, 'open')
  function run() {
    socket.send(message)
    return once(socket, 'message')
  }
  return { run, close: () => once(socket.close() ?? socket, 'close') }
}

/** `each` is the number of operations on each connection in a round, and `guards` has the peers. */
const workloads = [
  { what: 'small request', open: requests(0, SMALL_BYTES), each: 200, guards: { 'reply-from': 2, pipes: 2.5 } },
  { what: 'upload of 4 MiB', open: requests(LARGE_BYTES, 1), each: 2, guards: { 'reply-from': 2.5, pipes: 2.5 } },
  { what: 'download of 4 MiB', open: requests(0, LARGE_BYTES), each: 2, guards: { 'reply-from': 3.5, pipes: 2.5 } },
  { what: 'WebSocket message and its echo', open: echoes, each: 300, guards: { pipes: 2.5 } },
  { what: 'small request for a local key', open: requests(0, SMALL_BYTES), each: 500, guards: { plain: 1.5 } },
]

/** Runs the measurements, and prints or writes a table. */
export async function http({ quick, json, write, profile }) {
  const environment = {
    node: process.versions.node,
    cpu: `${cpus().length} × ${cpus()[0]?.model ?? 'unknown CPU'}`,
    load: loadavg()[0],
    rounds: quick ? 1 : 7,
  }
  const rows = (await measure(environment.rounds, quick ? QUICK_SHARE : 1, profile)).map((row) =>
    quick ? { ...row, aim: undefined } : row,
  )
  if (json) for (const row of rows) console.log(JSON.stringify({ ...row, ...environment }))
  else console.log([`${about(environment)} Ratio: hearsay ÷ theirs.\n`, ...aligned(linesOf(rows), isNumber)].join('\n'))
  if (write) writePage(rows, environment)
  return rows
}

async function measure(rounds, share, profile) {
  const entryPoints = ['server.ts', '../streams/certificate.ts'].map((name) => join(import.meta.dirname, name))
  await bundle({ entryPoints, outdir: folder, entryNames: '[name]' })
  const issuer = startChild(process.execPath, [join(folder, 'certificate.mjs')])
  const env = { CERTIFICATE: await issuer.ask('issue').finally(issuer.stop), KEY: randomBytes(32).toString('base64') }
  const children = []
  /** Returns a server's port, and its process with those behind it. */
  async function start(role, behind) {
    const args = [...profileFlags(profile && join(profile, role)), join(folder, 'server.mjs')]
    const child = startChild(process.execPath, args, { env })
    children.push(child)
    const address = await child.ask(`${role} ${behind?.address ?? ''}`)
    return { address, port: address.split(' ')[0], processes: [child, ...(behind?.processes ?? [])] }
  }
  try {
    const [owner, origin, plain] = await Promise.all(['owner', 'origin', 'plain'].map((role) => start(role)))
    const entry = await start('entry', owner)
    const peers = { 'reply-from': await start('reply-from', origin), pipes: await start('pipes', origin), plain }
    const rows = []
    for (const workload of workloads) {
      const sized = { ...workload, each: Math.ceil(workload.each * share) }
      rows.push(...(await compare(sized, 'plain' in workload.guards ? owner : entry, peers, rounds)))
    }
    return rows
  } finally {
    await Promise.all(children.map((child) => child.stop()))
  }
}

/** The systems take turns, so that a slow period affects all. The first round warms up the compiler. */
async function compare(workload, ours, peers, rounds) {
  const names = Object.keys(workload.guards)
  const systems = [ours, ...names.map((name) => peers[name])]
  const times = systems.map(() => [])
  for (let round = 0; round <= rounds; round++)
    for (const [index, system] of systems.entries()) times[index].push(await cpuNsPerOperation(workload, system))
  const [own, ...others] = times.map((each) => each.slice(1))
  return names.map((name, index) => {
    const ratios = own.map((value, round) => value / others[index][round])
    return {
      what: workload.what,
      other: PEERS[name],
      unit: 'ns',
      ours: median(own),
      theirs: median(others[index]),
      ratio: median(ratios),
      interval: rounds > 1 ? medianInterval(ratios) : undefined,
      aim: { most: name === 'plain' ? 1.05 : 1, guard: workload.guards[name] },
    }
  })
}

async function cpuNsPerOperation({ open, each }, { port, processes }) {
  const cpuNs = async () =>
    (await Promise.all(processes.map((child) => child.ask('cpu-ns')))).reduce((sum, ns) => sum + Number(ns), 0)
  const connections = await Promise.all(Array.from({ length: CONNECTIONS }, () => open(port)))
  const repeat = (times) =>
    Promise.all(
      connections.map(async ({ run }) => {
        for (let done = 0; done < times; done++) await run()
      }),
    )
  // Fills the pools of connections.
  await repeat(1)
  const before = await cpuNs()
  await repeat(each)
  const spent = (await cpuNs()) - before
  await Promise.all(connections.map(({ close }) => close()))
  return spent / (CONNECTIONS * each)
}

const about = ({ node, cpu, load, rounds }) =>
  `Node ${node}; ${cpu}, with a load of ${load.toFixed(1)} before; ${rounds} rounds.`

function writePage(rows, environment) {
  const parts = [
    '# Speed of HTTP routing',
    '',
    'This page compares [`routeToOwner`](../../docs/streams.md#forwarding-http-and-websockets) in an encrypted cluster with',
    'keep-alive proxies over TLS, as real processes on loopback in one run. Each figure is the CPU time of the servers for',
    'one operation. The ratio is hearsay divided by the peer, as the median of the rounds. The command is',
    '`npm run bench -- --http --write`, and [bench](../bench/README.md#http) has the method.',
    '',
    about(environment),
    '',
    ...markdown(withoutTargets(linesOf(rows)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
