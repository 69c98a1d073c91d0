// Calls to the replicas of a ring: the caller's CPU time beside requests by hand, and the throughput beside Redis.

import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { bundle, profileFlags } from '../messaging/build.mjs'
import { compare, takeTurns } from '../messaging/contest.mjs'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { versionOf } from '../messaging/servers.mjs'
import { startChild } from '../processes/child.mjs'
import { startRedis } from '../redis/servers.mjs'
import { aligned, markdown, withoutTargets } from '../table.mjs'

const page = join(root, 'tests', 'measurements', 'quorum.md')
const outdir = join(root, 'tests', 'bench', '.build', 'quorum')
const ROUNDS = 9
const WARM_UP_ROUNDS = 3
const IN_FLIGHT = 64
/** The calls of a round, by the number in flight. */
const CALLS_PER_ROUND = { 1: 1500, [IN_FLIGHT]: 5000 }

const CALLS = [
  { call: 'write', what: '`quorum` write', aim: { most: 1.5 } },
  { call: 'read', what: '`quorum` read', aim: { most: 1.5 } },
  { call: 'batch', what: '`batch` of 10', aim: { most: 1.3 } },
  { call: 'all', what: '`all`', aim: { most: 2 } },
]

const WAIT = 'Redis, `SET` and `WAIT 1`'
const REDIS_ROWS = [
  { call: 'write', inFlight: 1, theirs: 'write', other: WAIT },
  { call: 'write', inFlight: IN_FLIGHT, theirs: 'write', other: WAIT },
  { call: 'write', inFlight: IN_FLIGHT, theirs: 'grouped-write', other: 'Redis, one `WAIT 1` for many' },
  { call: 'read', inFlight: 1, theirs: 'read', other: 'Redis, `GET`' },
  { call: 'read', inFlight: IN_FLIGHT, theirs: 'pipelined-read', other: 'Redis, `GET`' },
]

/** Prints or writes a table, and resolves with its rows. */
export async function quorum({ only, quick, json, write, profile }) {
  const measures = Object.entries({ 'caller-cpu': callerCpu, redis }).filter(([name]) => !only || only.includes(name))
  if (measures.length === 0) throw new Error(`nothing is called ${only[0]}; there are caller-cpu and redis`)
  const machine = `${cpus().length} × ${cpus()[0]?.model}, with a load of ${loadavg()[0].toFixed(1)} before`
  const entryPoints = ['instance', 'caller', 'redis-caller'].map((name) => join(import.meta.dirname, `${name}.ts`))
  await bundle({ entryPoints, outdir })
  const CLUSTER_KEY = randomBytes(32).toString('base64')
  const started = []
  function start(file, NAME, env) {
    const args = [...profileFlags(profile && join(profile, NAME)), join(outdir, `${file}.mjs`)]
    started.push(startChild(process.execPath, args, { env: { CLUSTER_KEY, NAME, ...env } }))
    return started.at(-1)
  }
  const rounds = quick ? 1 : ROUNDS
  const rows = []
  try {
    const caller = await startStore(start)
    for (const [, measure] of measures) rows.push(...(await measure({ caller, start, started, rounds })))
  } finally {
    for (const each of started.toReversed()) await each.stop()
  }
  const about = `Node ${process.versions.node}, redis-server ${versionOf('redis-server')}; ${machine}; ${rounds} rounds.`
  if (json) for (const row of rows) console.log(JSON.stringify(row))
  else console.log([`${about}\n`, ...aligned(linesOf(rows), isNumber)].join('\n'))
  if (write) writePage(rows, about)
  return rows
}

/** Starts three instances, and returns their caller. */
async function startStore(start) {
  const first = start('instance', 'store-0')
  const SEED = await first.ask('address')
  for (const instance of [first, start('instance', 'store-1', { SEED }), start('instance', 'store-2', { SEED })])
    await instance.ask('join')
  return start('caller', 'caller', { SEED })
}

/** Runs each of the calls in turn, and resolves with one figure of each for every round. */
async function alternate(calls, inFlight, figure, rounds) {
  const round = async ([child, name]) =>
    JSON.parse(await child.ask(`run ${name} ${inFlight} ${CALLS_PER_ROUND[inFlight]}`))[figure]
  await takeTurns(calls, Math.min(rounds, WARM_UP_ROUNDS), round)
  return takeTurns(calls, rounds, round)
}

async function callerCpu({ caller, rounds }) {
  const rows = []
  for (const { call, what, aim } of CALLS) {
    const calls = Object.fromEntries(['hand', 'handover', 'plain'].map((way) => [way, [caller, `${way}/${call}`]]))
    const { hand, handover, plain } = await alternate(calls, IN_FLIGHT, 'cpuNs', rounds)
    const row = { other: 'by hand', unit: 'ns', aim }
    rows.push(compare({ ...row, what: `caller's CPU, ${what}` }, handover, hand))
    rows.push(compare({ ...row, what: `caller's CPU, ${what}, no \`handover\`` }, plain, hand))
  }
  return rows
}

async function redis({ caller, start, started, rounds }) {
  const client = start('redis-caller', 'redis-caller', { SERVERS: await startRedis(3, started) })
  const rows = []
  for (const { call, inFlight, theirs, other } of REDIS_ROWS) {
    const calls = { ours: [caller, `handover/${call}`], theirs: [client, theirs] }
    const found = await alternate(calls, inFlight, 'rate', rounds)
    const row = { what: `${call}s, ${inFlight} in flight`, other, unit: '/s', aim: { least: 2, guard: null } }
    rows.push(compare(row, found.ours, found.theirs))
  }
  return rows
}

function writePage(rows, about) {
  const parts = [
    '# Speed of quorum calls',
    '',
    'One member calls the three instances of [the replicated store](../../docs/replicated-store.md), in an encrypted cluster.',
    'Its CPU time is compared with the same requests made by hand, and its throughput with that of one client of a Redis',
    'primary with two replicas and no TLS. The ratio is hearsay divided by the other, as the median of alternating rounds. The',
    'command is `npm run bench -- --quorum --write`, and the [method](../bench/README.md#quorum) describes both sides.',
    '',
    about,
    '',
    ...markdown(withoutTargets(linesOf(rows)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
