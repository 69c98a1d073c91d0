/** The tour: a script of seven chapters that starts clusters, changes them, and prints what it measures. */
import { MemberProcess } from './member-process.ts'
import { type Command, type MemberOptions, type MemberReport, now } from './messages.ts'
import type { Printer } from './output.ts'

const TOKENS = 64
const names = ['ada', 'bob', 'cleo', 'dan', 'eve'] as const

/** Probe settings that are faster than memberlist's LAN preset, so that the tour takes half a minute. */
const quick = { probe: { intervalMs: 400, timeoutMs: 150 } }
const gossipOnly = { ...quick, pushPull: { intervalMs: 0 } }
/** Disables gossip. Probes are disabled too, because broadcasts are piggybacked on them. */
const withoutGossip = { gossip: { intervalMs: 0 }, probe: { intervalMs: 0 }, pushPull: { intervalMs: 500 } }

/** The running cluster at the end of the tour. */
export interface TourResult {
  readonly members: readonly MemberProcess[]
  /** Whether all members have the same ring, and it is the expected one. */
  readonly agreed: boolean
  readonly page: string | undefined
}

/** Runs all chapters of the tour and leaves the members running. */
export async function runTour(printer: Printer): Promise<TourResult> {
  const cluster = new TourCluster(printer, gossipOnly)
  const page = await start(cluster)
  await registration(cluster)
  await oneChange(cluster)
  await connectionsAlone(printer)
  await crash(cluster)
  await leaveAndReturn(cluster)
  return { members: cluster.members, agreed: await agreement(cluster), page }
}

/** The members of the tour. */
class TourCluster {
  readonly printer: Printer
  readonly members: MemberProcess[] = []
  readonly #tuning: MemberOptions['tuning']
  #seed: string | undefined

  constructor(printer: Printer, tuning: MemberOptions['tuning']) {
    this.printer = printer
    this.#tuning = tuning
  }

  async add(name: string): Promise<MemberReport> {
    const join = this.#seed === undefined ? [] : [this.#seed]
    const ring = { heartbeatPeriodMs: 1000, heartbeatTimeoutMs: 3000 }
    const member = new MemberProcess({ name, join, tuning: this.#tuning, ring }, 'inherit')
    const { report } = await member.next('up')
    this.#seed ??= report.address
    this.members.push(member)
    return report
  }

  member(name: string): MemberProcess {
    return this.members.find((member) => member.name === name)!
  }

  /** Removes a member from `members` and returns it. Its process keeps running. */
  remove(name: string): MemberProcess {
    const member = this.member(name)
    this.members.splice(this.members.indexOf(member), 1)
    return member
  }

  reports(): Promise<MemberReport[]> {
    return Promise.all(this.members.map(async (member) => (await member.request({ do: 'report' })).report))
  }

  /** Sends a command to one member, and measures the time until each other member's ring satisfies `isWanted`. */
  async spread(name: string, command: Command, isWanted: (report: MemberReport) => boolean): Promise<Delays> {
    const others = this.members.filter((member) => member.name !== name)
    const arrivals = others.map((member) => member.next('ring', ({ report }) => isWanted(report), 30_000))
    const { at } = await this.member(name).request(command)
    return delays(at, await Promise.all(arrivals))
  }
}

/** Starts the cluster and resolves with the URL of the live page. */
async function start(cluster: TourCluster): Promise<string | undefined> {
  const { printer } = cluster
  printer.chapter(
    '1. A cluster starts',
    'Five processes on loopback. The first is the seed: the others join through it and discover each other.',
  )
  const startedAt = now()
  for (const name of names) {
    const { address, members } = await cluster.add(name)
    printer.event({ chapter: 'start', what: `${name} is up`, address, knows: members.length })
  }
  const isComplete = ({ members }: MemberReport): boolean =>
    members.filter(({ status }) => status === 'alive').length === names.length
  await until(async () => (await cluster.reports()).every(isComplete))
  printer.event({ chapter: 'start', what: 'all members know each other', afterMs: now() - startedAt })
  return (await cluster.member('ada').request({ do: 'serve-page', port: 0 })).report.page
}

async function registration(cluster: TourCluster): Promise<void> {
  cluster.printer.chapter(
    '2. A shared hash ring',
    `Each member registers itself in a hash ring with ${TOKENS} tokens. Push/pull is disabled, so only deltas are sent.`,
  )
  const startedAt = now()
  for (const name of names) await cluster.member(name).request({ do: 'register', tokens: TOKENS })
  await until(async () => agrees(await cluster.reports(), { living: names, killed: [] }))
  const [first] = await cluster.reports()
  cluster.printer.event({
    chapter: 'ring',
    what: 'all members have the same ring',
    afterMs: now() - startedAt,
    hash: first!.hash.slice(0, 16),
    instances: first!.instances.length,
  })
}

async function oneChange(cluster: TourCluster): Promise<void> {
  cluster.printer.chapter(
    '3. A change replicates',
    'cleo becomes read-only. Only its own ring entry is sent, directly to each member.',
  )
  const before = await cluster.reports()
  const measured = await cluster.spread('cleo', { do: 'set-read-only' }, ({ instances }) =>
    instances.some(({ id, readOnly }) => id === 'cleo' && readOnly),
  )
  const after = await cluster.reports()
  const grown = (counter: Counter): number => sum(after, counter) - sum(before, counter)
  cluster.printer.event({
    chapter: 'change',
    what: 'all members see cleo as read-only',
    ...measured,
    messagesReceived: grown('storeMessagesReceived'),
    bytesReceived: grown('storeBytesReceived'),
  })
}

/**
 * Demonstrates replication over persistent connections only. It needs a second cluster, as gossip cannot be disabled at
 * run time.
 */
async function connectionsAlone(printer: Printer): Promise<void> {
  printer.chapter(
    '4. Replication without gossip',
    'A second, temporary cluster runs with gossip and probes disabled. Changes still replicate over persistent connections.',
  )
  const cluster = new TourCluster(printer, withoutGossip)
  try {
    for (const name of names) await cluster.add(name)
    await cluster.member('ada').request({ do: 'register', tokens: TOKENS })
    const measured = await cluster.spread('bob', { do: 'register', tokens: TOKENS }, ({ instances }) =>
      instances.some(({ id }) => id === 'bob'),
    )
    const reports = await cluster.reports()
    printer.event({
      chapter: 'connections',
      what: "all members see bob's new ring entry",
      ...measured,
      messagesReceived: sum(reports, 'storeMessagesReceived'),
      bytesReceived: sum(reports, 'storeBytesReceived'),
    })
  } finally {
    await Promise.all(cluster.members.map((member) => member.end()))
  }
}

async function crash(cluster: TourCluster): Promise<void> {
  const { printer, members } = cluster
  printer.chapter(
    '5. A member crashes',
    'dan is killed. A probe fails, one member suspects dan, others confirm the suspicion, and dan is declared dead.',
  )
  const dan = cluster.remove('dan')
  const stops = members.map((member) =>
    member.on('member', ({ event, name, accuser }) => {
      if (name === 'dan' && event === 'suspect')
        printer.event({ chapter: 'crash', what: `${member.name} marks dan as suspect`, accuser })
    }),
  )
  const failures = members.map((member) =>
    member.next('member', ({ event, name }) => event === 'fail' && name === 'dan'),
  )
  const killedAt = now()
  await dan.end('SIGKILL')
  const { eachAfterMs, lastAfterMs } = delays(killedAt, await Promise.all(failures))
  for (const stop of stops) stop()
  printer.event({
    chapter: 'crash',
    what: 'all members have declared dan dead',
    firstAfterMs: eachAfterMs[0],
    lastAfterMs,
  })
  await until(async () =>
    (await cluster.reports()).every(({ instances }) => instances.every(({ id, healthy }) => id !== 'dan' || !healthy)),
  )
  printer.event({ chapter: 'crash', what: "all members see dan's ring entry as unhealthy", afterMs: now() - killedAt })
}

async function leaveAndReturn(cluster: TourCluster): Promise<void> {
  const { printer, members } = cluster
  printer.chapter(
    '6. A member leaves and rejoins',
    'eve leaves the ring, then the cluster. A new process then starts with the same name.',
  )
  const eve = cluster.remove('eve')
  const leaves = members.map((member) =>
    member.next('member', ({ event, name }) => event === 'leave' && name === 'eve'),
  )
  const { at } = await eve.request({ do: 'leave' })
  const { lastAfterMs } = delays(at, await Promise.all(leaves))
  printer.event({ chapter: 'return', what: 'all members list eve as left rather than dead', lastAfterMs })
  await eve.end()
  await until(async () => (await cluster.reports()).every(({ instances }) => instances.every(({ id }) => id !== 'eve')))
  const returnedAt = now()
  const { instances } = await cluster.add('eve')
  printer.event({
    chapter: 'return',
    what: 'eve has rejoined and received the whole ring',
    instances: instances.length,
    afterMs: now() - returnedAt,
  })
  await cluster.member('eve').request({ do: 'register', tokens: TOKENS })
}

async function agreement(cluster: TourCluster): Promise<boolean> {
  const { printer } = cluster
  printer.chapter('7. Do all members agree?', 'Each member reports its copy of the ring.')
  const expectation: Expectation = { living: names.filter((name) => name !== 'dan'), killed: ['dan'] }
  await until(async () => agrees(await cluster.reports(), expectation)).catch(() => {})
  const reports = await cluster.reports()
  for (const report of reports) {
    const wrong = mistakes(report, expectation)
    printer.event({
      chapter: 'agreement',
      what: `${report.name} reports its ring`,
      hash: report.hash.slice(0, 16),
      instances: report.instances.map(({ id, healthy }) => (healthy ? id : `${id} (unhealthy)`)).join(' '),
      ...(wrong.length > 0 && { wrong: wrong.join(', ') }),
    })
  }
  const agreed = agrees(reports, expectation)
  printer.event({ chapter: 'agreement', what: agreed ? 'all members agree' : 'the members do not agree', agreed })
  return agreed
}

/** The expected content of every member's ring. */
export interface Expectation {
  /** IDs of the instances that have registered and are running. */
  readonly living: readonly string[]
  /** IDs of the instances whose process was killed. They must be absent from the ring or unhealthy. */
  readonly killed: readonly string[]
}

/** Lists the differences between one member's ring and the expectation. */
export function mistakes({ instances }: MemberReport, { living, killed }: Expectation): readonly string[] {
  const wrong: string[] = []
  for (const id of living) {
    const instance = instances.find((each) => each.id === id)
    if (!instance) wrong.push(`${id} is missing`)
    else if (!instance.healthy) wrong.push(`${id} runs but is shown unhealthy`)
    else if (instance.state !== 'ACTIVE') wrong.push(`${id} is ${instance.state}, not ACTIVE`)
    else if (instance.tokens === 0) wrong.push(`${id} has no tokens`)
  }
  for (const { id, healthy } of instances) {
    if (killed.includes(id) && healthy) wrong.push(`${id} was killed but is shown healthy`)
    if (!killed.includes(id) && !living.includes(id)) wrong.push(`${id} never registered`)
  }
  return wrong
}

/** Whether all members have the same ring, and it matches the expectation. */
export const agrees = (reports: readonly MemberReport[], expectation: Expectation): boolean =>
  reports.length === expectation.living.length &&
  reports.every((report) => mistakes(report, expectation).length === 0) &&
  new Set(reports.map(({ hash }) => hash)).size === 1

type Counter = keyof MemberReport['counters']
type Delays = { readonly lastAfterMs: number; readonly eachAfterMs: readonly number[] }

const delays = (since: number, notices: readonly { readonly at: number }[]): Delays => {
  const eachAfterMs = notices.map(({ at }) => Math.round(at - since)).sort((a, b) => a - b)
  return { lastAfterMs: eachAfterMs.at(-1)!, eachAfterMs }
}
const sum = (reports: readonly MemberReport[], counter: Counter): number =>
  reports.reduce((total, { counters }) => total + counters[counter], 0)

/** Polls until `isTrue` resolves with true. Rejects after `timeoutMs`. */
async function until(isTrue: () => Promise<boolean>, timeoutMs = 60_000): Promise<void> {
  const end = now() + timeoutMs
  while (!(await isTrue())) {
    if (now() > end) throw new Error(`the tour made no progress for ${timeoutMs / 1000} s`)
    await new Promise((resolve) => setTimeout(resolve, 25))
  }
}
