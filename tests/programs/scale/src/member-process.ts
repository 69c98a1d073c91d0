/**
 * Runs several members in one process. They write periodically, and report their views and their resource usage on
 * request.
 */
import { createHash } from 'node:crypto'
import { createNode, type HearsayNode, lastWriterMap } from '@hearsay/node'
import { profiles } from '@hearsay/node/internal'

/** The start-up arguments of a process. */
export interface Orders {
  readonly names: readonly string[]
  readonly join: readonly string[]
}

/** The report on one member. */
export interface MemberReport {
  readonly name: string
  /** Number of members that this member considers alive, including itself. */
  readonly aliveCount: number
  /** A digest of the member's view of each subject. Two digests are equal exactly when the views are. */
  readonly beliefs: Readonly<Record<'members' | 'values' | 'owners', string>>
  /** Number of direct probes that timed out and led to indirect probes. */
  readonly lostProbes: number
  /** Number of `suspect` events. `deaths` counts `fail` events. */
  readonly suspicions: number
  readonly deaths: number
}

/** The report on a whole process. */
export interface Report {
  readonly members: readonly MemberReport[]
  readonly cpuMs: number
  readonly rssBytes: number
}

/** A command to a child process. `stop` ends all writes. */
export type Question = 'reset' | 'stop' | 'report'
/** A message from a child process. */
export type Answer =
  { readonly type: 'up'; readonly address: string } | { readonly type: 'done' } | ({ readonly type: 'report' } & Report)

const VALUES = 'scale/values'
const RING = 'scale/ring'
/** Interval between the writes of one member. 100 members make ten changes per second. */
const WRITE_EVERY_MS = 10_000

const values = lastWriterMap<number>()
const { names, join } = JSON.parse(process.argv[2] ?? '{}') as Orders
const nodes: HearsayNode[] = []
const before = new Map<string, Counts>()
let cpuBefore = process.cpuUsage()
const writing = new AbortController()

const answers: Readonly<Record<Question, () => Answer>> = { reset, stop, report }

process.on('disconnect', () => process.exit())
for (const name of names) {
  const seeds = nodes[0] ? [nodes[0].address] : join
  nodes.push(await createNode({ name, join: seeds, bindAddress: '127.0.0.1', bindPort: 0 }))
}
await Promise.all(nodes.map((node) => node.ring(RING).join({ tokens: 32 })))
for (const [index, node] of nodes.entries()) void write(node, (index * WRITE_EVERY_MS) / nodes.length)
process.on('message', (question: Question) => tell(answers[question]()))
tell({ type: 'up', address: nodes[0]!.address })

function tell(answer: Answer): void {
  process.send?.(answer)
}

async function write(node: HearsayNode, delayMs: number): Promise<void> {
  for (let count = 0, pause = delayMs; !writing.signal.aborted; count++, pause = WRITE_EVERY_MS) {
    await new Promise((resolve) => setTimeout(resolve, pause))
    if (!writing.signal.aborted) await node.kv.update(VALUES, values, (map) => map.set(node.name, count))
  }
}

const hash = (belief: unknown): string => createHash('sha256').update(JSON.stringify(belief)).digest('hex')

interface Counts {
  readonly lostProbes: number
  readonly suspicions: number
  readonly deaths: number
}

function countsOf(node: HearsayNode): Counts {
  const { messagesOut, events } = node.metrics().membership
  return {
    // Each lost probe is followed by up to `indirectChecks` indirect pings.
    lostProbes: Math.ceil((messagesOut['indirect-ping'] ?? 0) / profiles.lan.tuning.probe.indirectChecks),
    suspicions: events.suspect ?? 0,
    deaths: events.fail ?? 0,
  }
}

/** Resets the counters, to exclude the cost of forming the cluster. */
function reset(): Answer {
  for (const node of nodes) before.set(node.name, countsOf(node))
  cpuBefore = process.cpuUsage()
  return { type: 'done' }
}

function stop(): Answer {
  writing.abort()
  return { type: 'done' }
}

function report(): Answer {
  const cpu = process.cpuUsage(cpuBefore)
  return {
    type: 'report',
    members: nodes.map(describe),
    cpuMs: (cpu.user + cpu.system) / 1000,
    rssBytes: process.memoryUsage.rss(),
  }
}

function describe(node: HearsayNode): MemberReport {
  const alive = node.members().flatMap(({ name, status }) => (status === 'alive' ? [name] : []))
  const written = [...(node.kv.get(VALUES, values) ?? [])].sort(([a], [b]) => (a < b ? -1 : 1))
  const owners = Array.from({ length: 100 }, (_, job) => node.ring(RING).owner(`job-${job}`)?.instance.id)
  const [now, then] = [countsOf(node), before.get(node.name)]
  return {
    name: node.name,
    aliveCount: alive.length,
    beliefs: { members: hash(alive.sort()), values: hash(written), owners: hash(owners) },
    lostProbes: now.lostProbes - (then?.lostProbes ?? 0),
    suspicions: now.suspicions - (then?.suspicions ?? 0),
    deaths: now.deaths - (then?.deaths ?? 0),
  }
}
