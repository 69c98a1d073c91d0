// Streams and large bodies between two processes with a key, beside Node's TLS sockets in one run.

import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { bundle, profileFlags } from '../messaging/build.mjs'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { startChild } from '../processes/child.mjs'
import { median, medianInterval } from '../statistics.mjs'
import { aligned, markdown, withoutTargets } from '../table.mjs'
import { sections } from './sections.mjs'

const page = join(import.meta.dirname, '..', '..', '..', 'measurements', 'streams.md')
const folder = join(import.meta.dirname, '..', '..', '.build', 'streams')
const MIB = 2 ** 20

const fullSize = { rounds: 7, bytes: 512 * MIB, smallWrites: 200_000, opens: 300, bodies: 200, idleMs: 2000 }
const quickSize = { rounds: 3, bytes: 128 * MIB, smallWrites: 30_000, opens: 100, bodies: 50, idleMs: 300 }

/** Runs the measurements, and prints or writes a table. */
export async function streams({ only, quick, json, write, profile }) {
  const chosen = Object.entries(sections).flatMap(([name, section]) => (!only || only.includes(name) ? section : []))
  if (chosen.length === 0)
    throw new Error(`nothing is called ${only[0]}; there are ${Object.keys(sections).join(', ')}`)
  const size = quick ? quickSize : fullSize
  const environment = {
    node: process.versions.node,
    cpu: `${cpus().length} × ${cpus()[0]?.model ?? 'unknown CPU'}`,
    load: loadavg()[0],
    rounds: size.rounds,
  }
  const table = comparison(await measure(chosen, size, profile))
  const rows = chosen
    .flatMap(({ rowsOf }) => rowsOf(table, size))
    .map((row) => (quick ? { ...row, aim: undefined } : row))
  if (json) for (const row of rows) console.log(JSON.stringify({ ...row, ...environment }))
  else console.log([`${about(environment)} Ratio: hearsay ÷ theirs.\n`, ...aligned(linesOf(rows), isNumber)].join('\n'))
  if (write) writePage(rows, environment)
  return rows
}

/** Returns the rounds of each system. The systems take turns, so that a slow period affects both. */
async function measure(chosen, size, profile) {
  const entryPoints = ['member', 'certificate'].map((name) => join(import.meta.dirname, `${name}.ts`))
  await bundle({ entryPoints, outdir: folder })
  const issuer = startChild(process.execPath, [join(folder, 'certificate.mjs')])
  const env = { CERTIFICATE: await issuer.ask('issue').finally(issuer.stop), KEY: randomBytes(32).toString('base64') }
  const start = (system, role) => {
    const args = [...profileFlags(profile && join(profile, `${system}-${role}`)), join(folder, 'member.mjs')]
    return startChild(process.execPath, args, { env: { ...env, SYSTEM: system } })
  }
  const pairs = ['hearsay', 'tls'].map((system) => ({
    sender: start(system, 'sender'),
    receiver: start(system, 'receiver'),
    rounds: [],
  }))
  try {
    for (const pair of pairs) {
      await pair.sender.ask(`join ${await pair.receiver.ask('listen')}`)
      // Warms up the compiler.
      await runRound(chosen, pair, { ...size, bytes: quickSize.bytes })
    }
    for (let round = 0; round < size.rounds; round++)
      for (const pair of pairs) pair.rounds.push(await runRound(chosen, pair, size))
    return pairs.map(({ rounds }) => rounds)
  } finally {
    await Promise.all(pairs.flatMap(({ sender, receiver }) => [sender.stop(), receiver.stop()]))
  }
}

async function runRound(chosen, { sender, receiver }, size) {
  const ask = async (line, child = sender) => Number(await child.ask(line))
  const cpuMs = async () => (await ask('cpu-ms')) + (await ask('cpu-ms', receiver))
  async function withCpu(line) {
    const before = await cpuMs()
    return { ms: await ask(line), cpuNs: ((await cpuMs()) - before) * 1e6 }
  }
  const round = {}
  for (const { run } of chosen) Object.assign(round, await run({ ask, withCpu, receiver }, size))
  return round
}

/** Returns the functions that make rows from the fields of the rounds. */
function comparison([ours, tls]) {
  const column = (rounds, field) => rounds.map((round) => round[field])
  const row = (what, other, unit, own, theirs, aim) => {
    const ratios = own.map((value, index) => value / theirs[index])
    const interval = ratios.length > 1 ? medianInterval(ratios) : undefined
    return { what, other, unit, ours: median(own), theirs: median(theirs), ratio: median(ratios), interval, aim }
  }
  return {
    besideTls: (what, field, unit, aim) => row(what, 'TLS', unit, column(ours, field), column(tls, field), aim),
    besideOwn: (what, field, other, otherField, aim) =>
      row(what, other, 'ns', column(ours, field), column(ours, otherField), aim),
    peak: (what, field) => row(what, 'TLS', 'MB', [ours.at(-1)[field]], [tls.at(-1)[field]], { most: 2, guard: 2.5 }),
  }
}

const about = ({ node, cpu, load, rounds }) =>
  `Node ${node}; ${cpu}, with a load of ${load.toFixed(1)} before; ${rounds} rounds.`

function writePage(rows, environment) {
  const parts = [
    '# Speed of streams',
    '',
    'This page compares [streams](../../docs/streams.md) and large requests in an encrypted cluster with the TLS sockets of Node.js, as real processes on loopback in one',
    'run. The ratio is hearsay divided by the peer, as the median of the rounds. Compare ratios only within one run; absolute figures depend on',
    'the machine. The command is `npm run bench -- --streams --write`, and [bench](../bench/README.md#streams) has the method.',
    '',
    about(environment),
    '',
    ...markdown(withoutTargets(linesOf(rows)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
