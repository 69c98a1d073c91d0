// Streams between two processes with a key, beside Node's TLS sockets in one run.

import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { bundle, profileFlags } from '../messaging/build.mjs'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { startChild } from '../processes/child.mjs'
import { median, medianInterval } from '../statistics.mjs'
import { aligned, markdown, withoutTargets } from '../table.mjs'

const page = join(import.meta.dirname, '..', '..', '..', 'measurements', 'streams.md')
const folder = join(import.meta.dirname, '..', '..', '.build', 'streams')
const MIB = 2 ** 20
/** The size of a log line or a small WebSocket frame. */
const SMALL_WRITE_BYTES = 100

const fullSize = { rounds: 7, bytes: 1024 * MIB, smallWrites: 200_000, opens: 300, idleMs: 2000 }
const quickSize = { rounds: 3, bytes: 128 * MIB, smallWrites: 30_000, opens: 100, idleMs: 300 }

/** Runs the measurements, and prints or writes a table. */
export async function streams({ quick, json, write, profile }) {
  const size = quick ? quickSize : fullSize
  const environment = {
    node: process.versions.node,
    cpu: `${cpus().length} × ${cpus()[0]?.model ?? 'unknown CPU'}`,
    load: loadavg()[0],
    rounds: size.rounds,
  }
  const rows = rowsOf(await measure(size, profile), size).map((row) => (quick ? { ...row, aim: undefined } : row))
  if (json) for (const row of rows) console.log(JSON.stringify({ ...row, ...environment }))
  else console.log([`${about(environment)} Ratio: hearsay ÷ theirs.\n`, ...aligned(linesOf(rows), isNumber)].join('\n'))
  if (write) writePage(rows, environment)
  return rows
}

/** Returns the rounds of each system. The systems take turns, so that a slow period affects both. */
async function measure(size, profile) {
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
      await runRound(pair, { ...size, bytes: quickSize.bytes })
    }
    for (let round = 0; round < size.rounds; round++)
      for (const pair of pairs) pair.rounds.push(await runRound(pair, size))
    return pairs.map(({ rounds }) => rounds)
  } finally {
    await Promise.all(pairs.flatMap(({ sender, receiver }) => [sender.stop(), receiver.stop()]))
  }
}

async function runRound({ sender, receiver }, { bytes, smallWrites, opens, idleMs }) {
  const ask = async (child, line) => Number(await child.ask(line))
  const cpuMs = async () => (await ask(sender, 'cpu-ms')) + (await ask(receiver, 'cpu-ms'))
  async function withCpu(line) {
    const before = await cpuMs()
    return { ms: await ask(sender, line), cpuMs: (await cpuMs()) - before }
  }
  const open = await withCpu(`open ${opens}`)
  const transfer = await withCpu(`transfer ${bytes}`)
  const small = await withCpu(`transfer ${smallWrites * SMALL_WRITE_BYTES} ${SMALL_WRITE_BYTES}`)
  return {
    openNs: open.ms * 1e6,
    openCpuNs: (open.cpuMs * 1e6) / opens,
    rate: bytes / 1000 / transfer.ms,
    transferCpuNs: transfer.cpuMs * 1e6,
    smallCpuNs: (small.cpuMs * 1e6) / smallWrites,
    idleNs: (await ask(sender, `idle-requests ${idleMs}`)) * 1e6,
    busyNs: (await ask(sender, `busy-requests ${bytes}`)) * 1e6,
    senderMb: (await ask(sender, 'peak-bytes')) / 1e6,
    receiverMb: (await ask(receiver, 'peak-bytes')) / 1e6,
  }
}

function rowsOf([ours, tls], { bytes }) {
  const column = (rounds, field) => rounds.map((round) => round[field])
  const row = (what, other, unit, own, theirs, aim) => {
    const ratios = own.map((value, index) => value / theirs[index])
    const interval = ratios.length > 1 ? medianInterval(ratios) : undefined
    return { what, other, unit, ours: median(own), theirs: median(theirs), ratio: median(ratios), interval, aim }
  }
  const besideTls = (what, field, unit, aim) => row(what, 'TLS', unit, column(ours, field), column(tls, field), aim)
  const peak = (what, field) => row(what, 'TLS', 'MB', [ours.at(-1)[field]], [tls.at(-1)[field]], { most: 2, guard: 3 })
  const p99 = 'p99 of requests during a transfer'
  return [
    besideTls('throughput', 'rate', 'MB/s', { least: 0.8, guard: null }),
    besideTls(`CPU time of both sides for ${bytes / MIB} MiB`, 'transferCpuNs', 'ns', { most: 1.25, guard: 2.25 }),
    besideTls(`CPU time of both sides per write of ${SMALL_WRITE_BYTES} B`, 'smallCpuNs', 'ns', {
      most: 1.25,
      guard: 3.5,
    }),
    besideTls('time to open', 'openNs', 'ns', { most: 0.5, guard: null }),
    besideTls('CPU time of both sides to open and close', 'openCpuNs', 'ns', { most: 0.5, guard: 1 }),
    row(p99, 'no transfer', 'ns', column(ours, 'busyNs'), column(ours, 'idleNs'), { most: 2, guard: null }),
    besideTls(p99, 'busyNs', 'ns', { most: 1, guard: 3 }),
    peak('peak resident memory of the sender', 'senderMb'),
    peak('peak resident memory of the receiver', 'receiverMb'),
  ]
}

const about = ({ node, cpu, load, rounds }) =>
  `Node ${node}; ${cpu}, with a load of ${load.toFixed(1)} before; ${rounds} rounds.`

function writePage(rows, environment) {
  const parts = [
    '# Speed of streams',
    '',
    'This page compares [streams](../../docs/streams.md) in an encrypted cluster with the TLS sockets of Node.js, as real processes on loopback in one',
    'run. The ratio is hearsay divided by the peer, as the median of the rounds. Compare ratios only within one run; absolute figures depend on',
    'the machine. The command is `npm run bench -- --streams --write`, and [bench](../bench/README.md#streams) has the method.',
    '',
    about(environment),
    '',
    ...markdown(withoutTargets(linesOf(rows)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
