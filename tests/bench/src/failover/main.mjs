// The time from `kill -9` until every survivor knows, beside real memberlist.

import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { go } from '@hearsay/test-kit/go/go-library.mjs'
import { goVersion, libraries } from '../go-side.mjs'
import { bundle } from '../messaging/build.mjs'
import { aligned, markdown } from '../table.mjs'
import { failoverTrial } from './trial.mjs'

const SIZES = [2, 3, 10]
const RUNS = 5
/** The time after a restarted process's join within which all ring requests should have succeeded. */
const MAX_REQUESTS_MS = 500
/** The figure is that of the slowest trial, in which a request may have waited for a retry. */
const REQUESTS_AIM = { most: MAX_REQUESTS_MS, noise: MAX_REQUESTS_MS / 2 }

/**
 * Measures each size with and without a restart, and prints or writes the figures.
 *
 * @param {{ quick: boolean, json: boolean, write: boolean }} options
 */
export async function failover({ quick, json, write }) {
  const about = `Node ${process.versions.node}, ${goVersion()}, memberlist ${libraries.memberlist.version}; ${cpus().length} × ${cpus()[0]?.model}, with a load of ${loadavg()[0].toFixed(1)} before.`
  const programs = await build()
  const runs = quick ? 1 : RUNS
  const rows = []
  for (const size of quick ? [3] : SIZES)
    for (const restarts of [false, true]) {
      const trial = (system) => failoverTrial({ system, program: programs[system], size, restarts })
      // Go's clusters only wait for timers, so they run at once. Starting Node.js takes enough CPU to disturb a run.
      const [theirs, ours] = await Promise.all([
        Promise.all(Array.from({ length: runs }, () => trial('memberlist'))),
        inTurn(runs, () => trial('hearsay')),
      ])
      rows.push(rowOf(size, restarts, ours, theirs))
    }
  console.log((json ? rows.map((row) => JSON.stringify(row)) : [about, ...aligned(linesOf(rows), isNumber)]).join('\n'))
  if (write) writePage(rows, about)
  return rows.flatMap(aimedRows)
}

async function build() {
  const outdir = join(root, 'tests/bench/.build/failover')
  const memberlist = join(root, 'tests/bench/bin/memberlist-peer')
  await bundle({ entryPoints: { member: join(import.meta.dirname, 'member.ts') }, outdir })
  go(['build', '-buildvcs=false', '-o', memberlist, '.'], join(root, 'tests/programs/interop/go/memberlist-peer'))
  return { hearsay: join(outdir, 'member.mjs'), memberlist }
}

async function inTurn(count, run) {
  const results = []
  while (results.length < count) results.push(await run())
  return results
}

function summaryOf(trials) {
  const times = trials.map(({ knownMs }) => knownMs).sort((a, b) => a - b)
  const falseDeaths = trials.reduce((sum, trial) => sum + trial.falseDeaths, 0)
  return { medianMs: times[times.length >> 1], maxMs: times.at(-1), falseDeaths }
}

function rowOf(size, restarts, ourTrials, theirTrials) {
  const [hearsay, memberlist] = [ourTrials, theirTrials].map(summaryOf)
  const requestsMs = restarts ? Math.max(...ourTrials.map((trial) => trial.requestsMs)) : undefined
  const what = `${size} processes ${restarts ? 'with' : 'without'} a restart`
  return { what, size, restarts, hearsay, memberlist, ratio: hearsay.medianMs / memberlist.medianMs, requestsMs }
}

/** The figures of a row that have an aim. */
const aimedRows = ({ what, restarts, hearsay, requestsMs }) => [
  { what, unit: 'false deaths', ours: hearsay.falseDeaths, aim: { most: 0 } },
  ...(restarts ? [{ what: `${what}, ring requests`, unit: 'ms', ours: requestsMs, aim: REQUESTS_AIM }] : []),
]

const isNumber = (column) => column !== 1
const seconds = (ms) => (ms === undefined ? '–' : `${(ms / 1000).toFixed(2)} s`)

const linesOf = (rows) => [
  ['processes', 'restart', 'memberlist', 'slowest', 'hearsay', 'slowest', 'ratio', 'ring requests', 'false deaths'],
  ...rows.map(({ size, restarts, hearsay, memberlist, ratio, requestsMs }) => [
    `${size}`,
    restarts ? 'yes' : 'no',
    ...[memberlist, hearsay].flatMap(({ medianMs, maxMs }) => [seconds(medianMs), seconds(maxMs)]),
    ratio.toFixed(2),
    seconds(requestsMs),
    `${memberlist.falseDeaths} and ${hearsay.falseDeaths}`,
  ]),
]

function writePage(rows, about) {
  const parts = [
    '# Failover beside memberlist',
    '',
    `The time from \`kill -9\` of one process until every survivor has declared it dead, as the median and the slowest of ${RUNS} new clusters on loopback. Both sides have their default settings and random names.`,
    'A restart begins at once, on the same port and under a new name, and its time includes the start of the process.',
    'Once the new process has joined, each survivor sends 100 ring requests. Their column is the time until the last has succeeded, in the slowest run.',
    'The command is `npm run bench -- --failover --write`.',
    '',
    about,
    '',
    ...markdown(linesOf(rows), isNumber),
  ]
  writeFileSync(join(root, 'tests/measurements/failover.md'), `${parts.join('\n')}\n`)
}
