// The throughput of a replicated map beside Redis: of its calls, and of an Express application's sessions.

import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { bundle, profileFlags } from '../messaging/build.mjs'
import { compare, takeTurns } from '../messaging/contest.mjs'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { versionOf } from '../messaging/servers.mjs'
import { startChild } from '../processes/child.mjs'
import { startRedis } from '../redis/servers.mjs'
import { aligned, markdown, withoutTargets } from '../table.mjs'

const page = join(root, 'tests', 'measurements', 'map-speed.md')
const outdir = join(root, 'tests', 'bench', '.build', 'map-speed')
const PROGRAMS = ['member', 'tables', 'redis-caller', 'express-server', 'express-client']
const MEMBERS = 3
const ROUNDS = 7
const ROUND_MS = 400
/** V8 needs some thousands of calls to optimize a path, and then compiles in the background for seconds. */
const WARM_UP_ROUNDS = 5

const EACH = { theirs: 'write', other: 'Redis, `SET` and `WAIT 1`' }
const GROUPED = { theirs: 'grouped-write', other: 'Redis, one `WAIT 1` for many' }
const GET = { theirs: 'read', other: 'Redis, `GET`' }
const PIPELINED = { theirs: 'pipelined-read', other: 'Redis, pipelined `GET`' }
const SMALL = { KEY_COUNT: '10000', VALUE_LENGTH: '300' }

const measures = {
  memory: calls('', SMALL, [
    { ours: 'set', inFlight: 64, ...GROUPED, aim: { least: 1, guard: 0.1 } },
    { ours: 'set', inFlight: 64, ...EACH, aim: { least: 2, guard: 0.1 } },
    { ours: 'get', inFlight: 64, ...PIPELINED, aim: { least: 0.8, guard: 0.1 } },
    { ours: 'set', inFlight: 1, ...EACH },
    { ours: 'get', inFlight: 1, ...GET },
  ]),
  express,
  floor: calls(', SQLite alone', { ...SMALL, isLocal: true }, [
    { ours: 'set', inFlight: 64, ...GROUPED },
    { ours: 'get', inFlight: 64, ...PIPELINED },
  ]),
  large: calls(', 100 kB', { KEY_COUNT: '200', VALUE_LENGTH: '100000' }, [
    { ours: 'set', inFlight: 8, ...GROUPED },
    { ours: 'get', inFlight: 8, ...PIPELINED },
  ]),
  file: calls(', in a file', { ...SMALL, hasFiles: true }, [
    { ours: 'set', inFlight: 64, ...GROUPED },
    { ours: 'get', inFlight: 64, ...PIPELINED },
    { ours: 'set', inFlight: 1, ...EACH },
  ]),
}

/** Prints or writes a table, and resolves with its rows. */
export async function mapSpeed({ only, quick, json, write, profile }) {
  const chosen = Object.entries(measures).filter(([name]) => !only || only.includes(name))
  if (chosen.length === 0)
    throw new Error(`nothing is called ${only[0]}; there are ${Object.keys(measures).join(', ')}`)
  const machine = `${cpus().length} × ${cpus()[0]?.model}, with a load of ${loadavg()[0].toFixed(1)} before`
  await bundle({ entryPoints: PROGRAMS.map((name) => join(import.meta.dirname, `${name}.ts`)), outdir })
  const rounds = quick ? 1 : ROUNDS
  const rows = []
  for (const [, measure] of chosen) rows.push(...(await withProcesses(profile, (run) => measure({ ...run, rounds }))))
  const about = `Node ${process.versions.node}, redis-server ${versionOf('redis-server')}; ${machine}; ${rounds} rounds.`
  if (json) for (const row of rows) console.log(JSON.stringify(row))
  else console.log([`${about}\n`, ...aligned(linesOf(rows), isNumber)].join('\n'))
  if (write) writePage(rows, about)
  return rows
}

/** Stops what `use` has started, and removes its files. */
async function withProcesses(profile, use) {
  const CLUSTER_KEY = randomBytes(32).toString('base64')
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-map-'))
  const started = []
  function start(program, env) {
    const NAME = `${program}-${started.length}`
    const args = [...profileFlags(profile && join(profile, NAME)), join(outdir, `${program}.mjs`)]
    started.push(startChild(process.execPath, args, { env: { CLUSTER_KEY, NAME, ...env } }))
    return started.at(-1)
  }
  /** Each joins the first. `envOf` is passed its index. */
  async function startThree(program, envOf) {
    const [children, addresses] = [[], []]
    while (children.length < MEMBERS) {
      children.push(start(program, { ...envOf(children.length), SEED: addresses[0] }))
      addresses.push(await children.at(-1).ask('address'))
    }
    return children
  }
  try {
    return await use({ start, startThree, started, folder })
  } finally {
    for (const each of started.toReversed()) await each.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Resolves with the row of two calls, each of which is a process and a name. Their rounds take about equally long. */
async function contest(row, ours, theirs, inFlight, rounds) {
  const counts = { ours: 4 * inFlight, theirs: 4 * inFlight }
  async function round([child, name], side) {
    const { rate } = JSON.parse(await child.ask(`run ${name} ${inFlight} ${counts[side]}`))
    counts[side] = Math.ceil((rate * ROUND_MS) / 1000) + inFlight
    return rate
  }
  await takeTurns({ ours, theirs }, Math.min(rounds, WARM_UP_ROUNDS), round)
  const found = await takeTurns({ ours, theirs }, rounds, round)
  return compare({ ...row, unit: '/s' }, found.ours, found.theirs)
}

/** The calls of one of three members, beside those of one client of Redis. */
function calls(suffix, { hasFiles, isLocal, ...sessions }, contests) {
  return async ({ start, startThree, started, folder, rounds }) => {
    const envOf = (index) => ({ ...sessions, DATA_DIR: hasFiles ? join(folder, String(index)) : undefined })
    const [member] = isLocal ? [start('tables', sessions)] : await startThree('member', envOf)
    await member.ask(`run set 64 ${sessions.KEY_COUNT}`)
    const client = start('redis-caller', { ...sessions, SERVERS: await startRedis(MEMBERS, started) })
    const rows = []
    for (const { ours, theirs, inFlight, other, aim } of contests) {
      const row = { what: `\`${ours}\`, ${inFlight} in flight${suffix}`, other, aim }
      rows.push(await contest(row, [member, ours], [client, theirs], inFlight, rounds))
    }
    return rows
  }
}

async function express({ start, startThree, started, rounds }) {
  async function startClient(env) {
    const servers = await startThree('express-server', () => env)
    const origins = await Promise.all(servers.map((server) => server.ask('origin')))
    return start('express-client', { ORIGINS: origins.join() })
  }
  const [ours, theirs] = [await startClient({}), await startClient({ SERVERS: await startRedis(1, started) })]
  for (const client of rounds > 1 ? [ours, theirs] : []) await client.ask('run read 64 15000')
  const rows = []
  for (const route of ['read', 'change']) {
    const row = {
      what: `Express, requests that ${route} a session`,
      other: 'connect-redis',
      aim: { least: 1, guard: 0.1 },
    }
    rows.push(await contest(row, [ours, route], [theirs, route], 64, rounds))
  }
  return rows
}

function writePage(rows, about) {
  const parts = [
    '# A replicated map beside Redis',
    '',
    'One of three members of an encrypted cluster calls their map, and one client calls a Redis primary with two replicas and',
    'no TLS. The ratio is hearsay divided by the other, as the median of alternating rounds. The command is',
    '`npm run bench -- --map-speed --write`, and the [method](../bench/README.md#map-speed) describes both sides.',
    '',
    about,
    '',
    ...markdown(withoutTargets(linesOf(rows)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
