/** The scale test commands. Each starts a cluster, lets it run, checks convergence, and prints the results. */
import { cpus } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Crowd, type Outcome } from './crowd.ts'
import { startDaemon } from './daemon.ts'
import { forming } from './forming.ts'
import { writeCrowdTable } from './page.ts'
import { coldStart, sizing } from './sizing.ts'
import { type Visits, visit } from './visitors.ts'
import { type Day, week } from './week.ts'

const usage = `npm run scale -- crowd [--nodes 100] [--processes 4] [--minutes 5] [--write]
  Real members on loopback, in a few processes, that write values and hold a ring. Status 0 if all agree in the end.

npm run scale -- visitors [--viewers 50] [--requests 200] [--nodes 20] [--minutes 5]
  A daemon among members, with so many pages open and so many requests a second. Status 0 if all agree, every request was answered and no
  probe was lost.

npm run scale -- doctor [--nodes 100]
  Times hearsay doctor among so many dskit processes. Status 0 if each run takes less than 5 s and finds nothing.

npm run scale -- sizing [--nodes N] [--without-topic] [--phase NAME] [--write]
  The cost of 30, 100 and 300 default nodes on virtual time. Status 0 if they converge, spread a write, replace three members and lose ten,
  and then agree on the members and the ring, without a false death.

npm run scale -- cold-start [--nodes 100] [--write]
  A cold start on virtual time, beside an earlier release.

npm run scale -- forming [--nodes 100] [--processes 4] [--write]
  Times the cold start of real members on Linux's loopback addresses, alternating with an earlier release.

npm run scale -- week
  What happens to a cluster in an ordinary week: restarts, more and fewer members, a changed address, a wrong clock, a name used twice. Status 0
  if all agree after each of them, and the log has a warning for each mistake and no other.
`

const hearsayd = process.env.HEARSAYD ?? 'apps/daemon/bundle/hearsayd.js'

/** Runs a command; returns the exit status. */
export async function main(argv: readonly string[]): Promise<number> {
  const { positionals, values } = parse(argv)
  const number = (name: keyof typeof values, otherwise: number): number => Number(values[name] ?? otherwise)
  const processes = number('processes', 4)
  const ms = number('minutes', 5) * 60_000
  if (positionals[0] === 'crowd') return crowd(number('nodes', 100), processes, ms, values.write)
  if (positionals[0] === 'visitors')
    return visitors(number('nodes', 20), processes, ms, number('viewers', 50), number('requests', 200))
  if (positionals[0] === 'sizing')
    return sizing(
      values.nodes ? [Number(values.nodes)] : [30, 100, 300],
      { hasTopic: !values['without-topic'], only: values.phase },
      values.write,
    )
  if (positionals[0] === 'cold-start') return coldStart(number('nodes', 100), values.write)
  if (positionals[0] === 'forming') return forming(number('nodes', 100), processes, values.write)
  if (positionals[0] === 'week') {
    const days = await week(hearsayd, tellDay)
    return days.every(isQuiet) ? 0 : 1
  }
  process.stderr.write(usage)
  return 2
}

function parse(argv: readonly string[]) {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean' } as const
  const options = {
    nodes: text,
    processes: text,
    minutes: text,
    viewers: text,
    requests: text,
    phase: text,
    'without-topic': flag,
    write: flag,
  }
  return parseArgs({ args: [...argv], options, allowPositionals: true })
}

async function crowd(nodes: number, processes: number, ms: number, write = false): Promise<number> {
  const began = performance.now()
  const all = await Crowd.gather(nodes, processes)
  try {
    say('members', `${nodes} in ${processes} processes, on ${cpus().length} processors`)
    const formedAfterMs = performance.now() - began
    say('everybody knew everybody after', seconds(formedAfterMs))
    await sleep(ms)
    const outcome = await all.judge()
    tell(outcome, ms)
    if (write && outcome.agree) writeCrowdTable(outcome, processes, formedAfterMs)
    return outcome.agree ? 0 : 1
  } finally {
    all.end()
  }
}

async function visitors(
  nodes: number,
  processes: number,
  ms: number,
  viewers: number,
  perSecond: number,
): Promise<number> {
  const daemon = await startDaemon(hearsayd)
  let all: Crowd | undefined
  try {
    all = await Crowd.gather(nodes, processes, [daemon.memberlist])
    say('members', `${nodes} and the daemon, on ${cpus().length} processors`)
    const before = await daemon.lostProbes()
    const cpuBefore = daemon.cpuSeconds()
    const visits = await visit(daemon.http, viewers, perSecond, AbortSignal.timeout(ms))
    const cpu = (daemon.cpuSeconds() - cpuBefore) / (ms / 1000)
    const lostByDaemon = (await daemon.lostProbes()) - before
    const outcome = await all.judge(1)
    tell(outcome, ms)
    tellVisits(visits, viewers, ms)
    say('processor time of the daemon', `${(cpu * 100).toFixed(0)} % of one`)
    say('probes of the daemon without an answer in time', lostByDaemon)
    const isWell =
      visits.failures === 0 && visits.viewersAtTheEnd === viewers && lostByDaemon + outcome.lostProbes === 0
    return outcome.agree && isWell ? 0 : 1
  } finally {
    daemon.process.kill('SIGKILL')
    all?.end()
  }
}

function tell(outcome: Outcome, ms: number): void {
  say('time', seconds(ms))
  say(
    'all agree',
    outcome.agree ? `yes, ${seconds(outcome.agreedAfterMs)} after the last change` : `no: ${opinions(outcome)}`,
  )
  say('processor time of a member', `${(outcome.cpuMillis / 10).toFixed(2)} % of one`)
  say('memory of a member', `${(outcome.rssBytesPerNode / 2 ** 20).toFixed(1)} MiB, with its share of the process`)
  say('probes without an answer in time', outcome.lostProbes)
  say('suspicions, deaths', `${outcome.suspicions}, ${outcome.deaths}`)
}

function tellVisits(
  { requests, failures, p50Ms, p99Ms, updates, viewersAtTheEnd }: Visits,
  viewers: number,
  ms: number,
): void {
  say('requests', `${requests}, ${(requests / (ms / 1000)).toFixed(0)} a second; ${failures} failed`)
  say('answers', `half within ${p50Ms.toFixed(1)} ms, 99 of 100 within ${p99Ms.toFixed(1)} ms`)
  say('viewers', `${viewersAtTheEnd} of ${viewers} to the end, ${updates} updates`)
}

const isQuiet = ({ disagreement, missing, needless }: Day): boolean =>
  disagreement === undefined && missing.length === 0 && needless.length === 0

function tellDay(day: Day): void {
  const { name, agreedAfterMs, disagreement, expectedWarnings, missing, needless } = day
  const warnings = expectedWarnings === 0 ? 'no warning' : `${expectedWarnings} warnings, all with a cause`
  process.stdout.write(`${name}\n`)
  say('  all agree', disagreement ? `no: ${disagreement}` : `within ${seconds(agreedAfterMs)}`)
  if (needless.length === 0) say('  log', warnings)
  for (const cause of missing) say('  nobody warned of', cause)
  for (const warning of needless) say('  a warning without a cause', warning)
}

const say = (what: string, value: string | number): void => void process.stdout.write(`${what.padEnd(48)} ${value}\n`)
const opinions = ({ opinions }: Outcome): string =>
  Object.entries(opinions)
    .map(([subject, count]) => `${count} opinions of ${subject}`)
    .join(', ')
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`
