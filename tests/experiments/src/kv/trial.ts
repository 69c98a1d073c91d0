/** Runs one case and checks all store invariants. */
import {
  Acquaintances,
  apply,
  Cluster,
  FaultCounts,
  type SimNode,
  Trace,
  tellSeeds,
  type Violation,
  type World,
} from '@hearsay/simulator'
import { introduce } from '../swarm/trial.ts'
import { GROWN_MS, type KvCase, timesOf, tuningOf } from './case.ts'
import { KvCounts } from './counts.ts'
import { Editors } from './editors.ts'
import { RunHistory } from './history.ts'
import { entryNames, stickyKeys, subjects } from './keys.ts'
import { kvLaws } from './laws/index.ts'
import type { KvLaw } from './laws/law.ts'
import type { KvObserver } from './observer.ts'
import { Stores } from './stores.ts'

/** The result of a run. */
export interface KvResult {
  readonly hash: string
  readonly events: number
  /** Total running time of all members, in hours. */
  readonly nodeHours: number
  readonly faults: Readonly<Record<string, number>>
  readonly counts: Readonly<Record<string, number>>
  readonly most: Readonly<Record<string, number>>
  readonly evaluations: Readonly<Record<string, number>>
  readonly violations: readonly Violation[]
}

/** Options of a run. */
export interface KvTrialOptions {
  /** The invariants to check. Default: all. */
  readonly laws?: readonly KvLaw[]
  /** An additional observer, notified after the invariants. */
  readonly observer?: KvObserver
  /** Ends the run once all of these invariants are violated, since a broken merge can forward changes without end. */
  readonly untilViolated?: readonly string[] | undefined
}

/** Interval between joins, if members join in sequence. */
const ARRIVAL_MS = 40
const INTRODUCTION_MS = 1000
const LOOK_MS = 2500
const STOP_CHECK_MS = 100
const SEEDS = 3

/** Runs a case. The result is deterministic on every platform. */
export async function kvTrial(
  each: KvCase,
  { laws = kvLaws, observer = {}, untilViolated }: KvTrialOptions = {},
): Promise<KvResult> {
  const history = new RunHistory({
    tombstoneMs: each.keptMs,
    obsoleteMs: each.keptMs,
    skewMs: each.skewMs,
    keys: subjects.length,
    names: entryNames.length,
    writers: 2 * each.nodes,
    inboxPairsPerKey: each.inboxPairsPerKey,
    stickyKeys,
  })
  const checkers = laws.map((law) => law(history))
  const counts = new KvCounts()
  const trace = new Trace()
  const { world, ...stage } = setUp(each, [history, ...checkers, tracing(trace), observer], history)
  const { cluster, stores, observers, faults, acquaintances } = stage
  const times = timesOf(each)
  populate(cluster, each)
  apply(each.plan, cluster)
  const editors = new Editors({ cluster, stores, counts, history, observer: observers })
  editors.schedule(each.edits, GROWN_MS, times.healedAtMs)
  editors.schedule(each.calmEdits, times.calmAtMs, times.editedAtMs)
  world.schedule(times.healedAtMs + INTRODUCTION_MS, () => introduce(cluster, acquaintances, 'improved'))
  let upSeconds = 0
  every(world, LOOK_MS, () => {
    const { up } = stores
    upSeconds += (up.length * LOOK_MS) / 1000
    for (const store of up) {
      counts.look(store.depths())
      observers.looked(store)
    }
  })
  every(world, each.snapshotMs, () => stores.save())
  const isViolated = (law: string) => checkers.some(({ name, violations }) => name === law && violations.length > 0)
  while (world.now < times.endsAtMs && !untilViolated?.every(isViolated))
    await world.advance(Math.min(STOP_CHECK_MS, times.endsAtMs - world.now))
  cluster.end()
  observers.end(stores.up)
  counts.sum(stores)
  for (const store of stores.up)
    for (const key of store.keys()) trace.text(`${store.member} ${key} ${store.read(key)!.shown}`)
  return {
    hash: `${cluster.trace.hash()}-${trace.hash()}`,
    events: world.eventCount,
    nodeHours: upSeconds / 3600,
    faults: Object.fromEntries(faults.counts),
    counts: counts.counts,
    most: counts.most,
    evaluations: Object.fromEntries(checkers.map(({ name, evaluations }) => [name, evaluations])),
    violations: checkers.flatMap(({ violations }) => violations).sort((a, b) => a.atMs - b.atMs),
  }
}

/** Creates a cluster with a store in each process, and attaches the observers. */
function setUp(each: KvCase, all: readonly KvObserver[], history: RunHistory) {
  const cluster: Cluster = new Cluster({
    seed: each.seed,
    tuning: tuningOf(each),
    bytes: each.bytes,
    delegates: (process) => stores.open(process),
  })
  const { world } = cluster
  const { wallNow } = world.system('history')
  const observers = together(all, () => {
    history.nowMs = world.now
    history.wallMs = wallNow()
  })
  const stores = new Stores({
    ...each,
    skewMs: (node: SimNode) => Math.round(each.skewMs * (2 * world.random('skew', node.index)() - 1)),
    cluster,
    isConnected: (node) => world.random('connected', node.index)() < each.connected,
    isRestored: ({ node, life }) => world.random('restored', node.index, life)() < each.restored,
    observer: observers,
  })
  const faults = new FaultCounts()
  const acquaintances = new Acquaintances()
  cluster.observe(faults)
  cluster.observe(acquaintances)
  return { world, cluster, stores, observers, faults, acquaintances }
}

function populate(cluster: Cluster, { nodes, formed }: KvCase): void {
  if (formed) {
    cluster.form(nodes)
    for (const node of cluster.nodes) tellSeeds(node, cluster.nodes.slice(0, SEEDS))
    return
  }
  for (let index = 0; index < nodes; index++)
    cluster.world.schedule(index * ARRIVAL_MS, () => {
      const node = cluster.add()
      const seeds = cluster.nodes.slice(0, SEEDS).filter((seed) => seed !== node)
      if (seeds.length === 0) return
      tellSeeds(node, seeds)
      node.join(seeds)
    })
}

function every(world: World, intervalMs: number, run: () => void): void {
  world.schedule(intervalMs, () => {
    run()
    every(world, intervalMs, run)
  })
}

/** Combines observers into one. `before` is called ahead of each event. */
function together(all: readonly KvObserver[], before: () => void): Required<KvObserver> {
  const tell = <Name extends keyof KvObserver>(name: Name) => {
    const told = all.filter((each) => each[name])
    return (...facts: Parameters<Required<KvObserver>[Name]>): void => {
      before()
      for (const each of told) (each[name] as (...facts: unknown[]) => void)(...facts)
    }
  }
  return {
    edited: tell('edited'),
    deleted: tell('deleted'),
    queued: tell('queued'),
    changed: tell('changed'),
    purged: tell('purged'),
    confirmed: tell('confirmed'),
    looked: tell('looked'),
    end: tell('end'),
  }
}

/** Returns an observer that adds store events to a trace. */
function tracing(trace: Trace): KvObserver {
  return {
    changed({ store, key, change, reading }) {
      trace.text(`${store.writer} ${key}`)
      trace.number(reading.version)
      for (const { name, line, rank } of [...change.marks, ...change.removals]) {
        trace.text(name)
        trace.text(line)
        trace.number(rank)
      }
    },
    queued({ store, key, version }) {
      trace.text(`${store.writer} queues ${key}`)
      trace.number(version)
    },
    confirmed({ store, key, proven }) {
      trace.text(`${store.member} knows of ${key} with ${proven.map((each) => each.store.member).join(' ')}`)
    },
  }
}
