/** The chapters on how a ring change spreads. In each, a member changes the ring by making its instance read-only. */
import { setTimeout as sleep } from 'node:timers/promises'
import { duration } from '../duration.ts'
import type { MemberProcess } from '../member-process.ts'
import type { MemberReport, Route } from '../messages.ts'
import { describeSettings, type Printer } from '../output.ts'
import type { Settings } from '../settings.ts'
import { growth, haveSameRing, names, STEP_TIMEOUT_MS, TourCluster } from './tour-cluster.ts'

/** How long the tour watches a change that is not expected to arrive. */
const STANDSTILL_MS = 2000
/** Number of gossip or push/pull intervals after which the tour stops waiting for a change. */
const MAX_ROUNDS = 20

const hasChangeOf =
  (writer: string) =>
  ({ instances }: MemberReport): boolean =>
    instances.some(({ id, readOnly }) => id === writer && readOnly)

const hasGossipEnded = (reports: readonly MemberReport[]): boolean =>
  reports.every(({ counters }) => counters.queuedForGossip === 0)

const bytes = (count: number): string => `${count.toLocaleString('en-US')} bytes`

/** Resolves with the time that the change took, or `undefined` if it did not arrive. */
export function gossipRounds(printer: Printer, settings: Settings): Promise<number | undefined> {
  printer.chapter(
    '1. A ring change spreads',
    `Six processes each hold a copy of one hash ring, with ${describeSettings(settings)}.\n  Each has its own timer, so a change can take several hops in one round.\n  The dots show who has the change: ${names.join(', ')}.`,
  )
  return watchOneChange(new TourCluster(printer, settings), 'change')
}

export async function missedGossip(cluster: TourCluster): Promise<void> {
  const { printer } = cluster
  const show = (what: string, reports: readonly MemberReport[]): void =>
    printer.event({ chapter: 'push-pull', what, holders: reports.map(hasChangeOf('ada')) })
  printer.chapter(
    '2. Push/pull repairs what gossip missed',
    `A new cluster, with ${describeSettings(cluster.settings)}.`,
  )
  await cluster.start()
  const finn = cluster.member('finn')
  await finn.request({ do: 'drop-packets', addresses: cluster.addressesOf(names) })
  await cluster.member('ada').request({ do: 'set-read-only', readOnly: true })
  show(
    "ada changes the ring while finn's packets are dropped, and gossip runs out",
    await cluster.until(hasGossipEnded),
  )
  await cluster.heal()
  await sleep(STANDSTILL_MS)
  const before = await cluster.reports()
  show(`finn's packets have been arriving again for ${duration(STANDSTILL_MS)}`, before)
  await finn.request({ do: 'join', addresses: cluster.addressesOf(['ada']) })
  const after = await cluster.until(haveSameRing)
  const count = growth(before.slice(-1), after.slice(-1), 'statesReceived')
  const size = growth(before.slice(-1), after.slice(-1), 'stateBytesReceived')
  show(`finn is equal after ${count} push/pull with ada, which carried the whole store: ${bytes(size)}`, after)
}

export async function partition(cluster: TourCluster): Promise<void> {
  const { printer } = cluster
  const writers = ['bob', 'eve']
  const show = (when: string, reports: readonly MemberReport[]): void => {
    for (const writer of writers)
      printer.event({
        chapter: 'partition',
        what: `${writer}'s change ${when}`,
        holders: reports.map(hasChangeOf(writer)),
      })
  }
  printer.chapter('3. Copies merge after a partition', 'The network splits into halves, and each changes the ring.')
  await cluster.separate(names.slice(0, 3), names.slice(3))
  for (const writer of writers) await cluster.member(writer).request({ do: 'set-read-only', readOnly: true })
  show('during the partition', await cluster.until(hasGossipEnded))
  await cluster.heal()
  await cluster.requestAll({ do: 'propagate' })
  show('after the network has healed and the sides have exchanged stores', await cluster.until(haveSameRing))
}

export async function directReplication(printer: Printer, first: Settings, firstMs: number | undefined): Promise<void> {
  const direct: Settings = { ...first, replication: 'direct' }
  printer.chapter("5. The same change with hearsay's default", `Chapter 1 again, with ${describeSettings(direct)}.`)
  const directMs = await watchOneChange(new TourCluster(printer, direct), 'connections')
  const [before, now] = [firstMs, directMs].map((ms) => (ms === undefined ? 'never' : duration(ms)))
  printer.event({ chapter: 'connections', what: `time to the last member: ${before} in chapter 1, ${now} by default` })
}

/** Starts a temporary cluster, changes its ring, and prints each arrival. Resolves with the time of the last one. */
async function watchOneChange(cluster: TourCluster, chapter: string): Promise<number | undefined> {
  const { printer, settings } = cluster
  await cluster.start()
  const holders = names.map((name) => name === 'ada')
  const whenStored = (member: MemberProcess, timeoutMs: number) =>
    member.next('ring-stored', ({ entries }) => entries.ada?.readOnly === true, timeoutMs)
  const written = whenStored(cluster.member('ada'), STEP_TIMEOUT_MS)
  // The handlers are attached at once, because a short timeout may precede the writer's report.
  const arrivals = cluster.members
    .slice(1)
    .map((member) => whenStored(member, timeoutOf(settings)).catch(() => undefined))
  cluster.member('ada').send({ do: 'set-read-only', readOnly: true })
  const { at: changedAt } = await written
  printer.event({ chapter, holders, what: 'ada makes its instance read-only' })
  let lastAfterMs = 0
  await Promise.all(
    arrivals.map(async (arrival, index) => {
      const notice = await arrival
      if (!notice) return
      const { at, route } = notice
      const afterMs = Math.max(0, at - changedAt)
      holders[index + 1] = true
      lastAfterMs = Math.max(lastAfterMs, afterMs)
      const round = Math.max(1, Math.ceil(afterMs / settings.gossipIntervalMs))
      printer.event({ chapter, holders, what: `${names[index + 1]} has it ${describeRoute(route, round)}`, afterMs })
    }),
  )
  const [{ changeBytes, ringBytes }] = (await cluster.reports()) as [MemberReport]
  await cluster.close()
  printer.event({ chapter, what: `the difference has ${bytes(changeBytes)}, and the whole ring ${bytes(ringBytes)}` })
  if (holders.every(Boolean)) return lastAfterMs
  printer.event({ chapter, holders, what: 'the change has not arrived', afterMs: timeoutOf(settings) })
  return undefined
}

function describeRoute(route: Route | 'local', round: number): string {
  if (route === 'gossip') return `by gossip in round ${round}`
  return route === 'push-pull' ? 'by push/pull' : 'over a connection'
}

function timeoutOf({ replication, gossipIntervalMs, gossipNodes, pushPullIntervalMs }: Settings): number {
  if (replication === 'direct') return STEP_TIMEOUT_MS
  const intervalMs = Math.max(gossipNodes > 0 ? gossipIntervalMs : 0, pushPullIntervalMs)
  return intervalMs > 0 ? STEP_TIMEOUT_MS + MAX_ROUNDS * intervalMs : STANDSTILL_MS
}
