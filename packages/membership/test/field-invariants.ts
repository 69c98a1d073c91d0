/** The invariants that the classes state beside their fields, as checks. */

import { type Fields, fieldsOf } from '../../../tests/kit/private-fields.ts'
import { indices, isLive, NO_PEER, type PeerTable } from '../src/contract/members.ts'
import {
  MAX_INBOUND_PUSH_PULLS,
  MAX_RELAYS,
  MAX_REMEMBERED_SEEDS,
  MAX_UNFINISHED_REQUEST_BYTES,
  MAX_WAITING_NOTICE_BYTES,
} from '../src/contract/tuning.ts'
import { MAX_REFUTATION_FETCHES } from '../src/detection/missed-refutations.ts'
import { MAX_URGENT_PROBES } from '../src/detection/probe-schedule.ts'
import { MAX_SWEEP_TARGETS } from '../src/detection/probe-sweep.ts'
import { KNOWN_RELAYS } from '../src/detection/relay-routes.ts'
import { MAX_TOMBSTONES } from '../src/status/reaping.ts'
import { MAX_ADDRESS_CHANGES } from '../src/status/takeover/address-changes.ts'
import { MAX_DISPLACED_MEMBERS, MAX_PREDECESSORS } from '../src/status/takeover/successions.ts'
import { MAX_NAME_CLAIMS } from '../src/status/takeover/takeovers.ts'
import { MAX_HELD_MERGES } from '../src/sync/held-merges.ts'
import { type DeadlineReason, deadlineOrder, NEVER } from '../src/table/deadlines.ts'

const sum = (values: Iterable<number>): number => [...values].reduce((total, each) => total + each, 0)
const ascends = (values: readonly number[]): boolean => values.every((each, at) => at === 0 || values[at - 1]! <= each)
const peers = (table: PeerTable): number[] => [...indices(table)]
const queued = ({ lanes }: Fields): Fields[] => Object.values<Fields>(lanes).flatMap((lane) => lane.all())
const deadline = ({ context }: Fields, reason: DeadlineReason): number => context.deadlines.at(deadlineOrder[reason])
const hasExpectedNacks = ({ nackedBy, expectedNacks }: Fields): boolean => nackedBy.size <= expectedNacks
const areAssigned = ({ context }: Fields, exchanges: Map<number, unknown>): boolean =>
  [...exchanges.keys()].every((exchange) => exchange > 0 && exchange <= fieldsOf(context.out).lastExchange)
const expiresInOrder = (entries: Fields & Iterable<[unknown, Fields]>): boolean =>
  entries.size <= MAX_TOMBSTONES && ascends([...entries].map(([, { untilMs }]) => untilMs))

function chained({ heads, next }: Fields): number {
  let count = 0
  for (const head of heads) for (let index = head; index >= 0; index = next[index]) count++
  return count
}

/** By class: takes the fields and the instance, and returns whether each invariant holds. */
export const invariants: Readonly<Record<string, (f: Fields, it: Fields[string]) => Record<string, boolean>>> = {
  PeerColumns: (f, it) => ({
    '#used is the number of records plus #free, and no free index has a record':
      f.used === it.size + f.free.length && f.free.every((index: number) => !it.has(index)),
    '#liveCount is the number of alive and suspect records':
      f.liveCount === peers(it).filter((peer) => ['alive', 'suspect'].includes(it.status(peer))).length,
    'both indexes have exactly one entry for each record':
      fieldsOf(f.byEndpoint).count === it.size &&
      peers(it).length === it.size &&
      peers(it).every((peer) => it.find(it.name(peer)) === peer),
    'the pool counts one use for each record that has versions':
      sum(fieldsOf(f.pool).counts) === peers(it).filter((peer) => it.versions(peer) !== null).length,
  }),
  NameIndex: (f) => ({
    '#size is the number of chained entries, and at most the number of chains':
      chained(f) === f.size && f.size <= f.heads.length,
  }),
  EndpointIndex: (f) => ({
    '#count is the number of chained entries, and at most the number of chains':
      chained(f) === f.count && f.count <= f.heads.length,
  }),
  MetaColumn: (f) => ({
    '#end is the sum of #lengths and #garbage, and lies within #bytes':
      f.end === sum(f.lengths) + f.garbage && f.end <= f.bytes.length,
  }),
  VersionPool: (f) => ({
    'every number but 0 is either in #numbers with a count above 0, or in #free':
      f.numbers.size + f.free.length === f.kinds.length - 1 &&
      [...f.numbers.values()].every((number) => f.counts[number] > 0),
  }),
  PagedMap: (f) => ({
    'each count is the number of values in its page, and no page is empty': f.pages.every(
      (page: unknown[] | undefined, at: number) =>
        f.counts[at] === (page?.filter(Boolean).length ?? 0) && (!page || f.counts[at] > 0),
    ),
  }),
  Deadlines: (f) => ({
    'while #isNextKnown, #next is the earliest of #times':
      !f.isNextKnown || (f.next?.at ?? NEVER) === Math.min(...f.times),
  }),
  DeadlineHeap: (f, it) => ({
    'the deadline of this kind is that of the first entry': !f.deadlines || f.deadlines.at(f.kind) === it.nextAt,
  }),
  BroadcastQueue: (f) => ({
    'between calls, #itemCount is the number of items in the lanes, and none exceeds #largestBytes':
      queued(f).length === f.itemCount && queued(f).every(({ sizeBytes }) => sizeBytes <= f.largestBytes),
    '#byPeer holds exactly the items of the control lane':
      sum(fieldsOf(f.byPeer).counts) === f.lanes.control.items &&
      f.lanes.control.all().every((item: Fields) => f.byPeer.get(item.peer) === item),
  }),
  BroadcastLane: (f, it) => ({
    'items and bytes are the totals of the tiers, and no tier is empty':
      f.items === it.all().length &&
      f.bytes === sum(it.all().map((item: Fields) => item.sizeBytes)) &&
      f.tiers.every((tier?: Fields) => tier?.size !== 0),
  }),
  TransmitTier: (f, it) => ({
    'size is the number of items, and each refers to this tier':
      [...it].length === f.size && [...it].every((item) => item.tier === it),
  }),
  Supersession: (f) => ({
    'no key has an empty map': [...f.byKey.values()].every(({ size }) => size > 0),
  }),
  Suspicions: (f, it) => ({
    '#byPeer and #timeouts hold the same suspicions, each with at most one entry in #probes':
      sum(fieldsOf(f.byPeer).counts) === it.size && f.probes.size <= it.size,
    '#shortened is a subset of the open suspicions': [...f.shortened].every((each) => it.get(each.peer) === each),
    'peakSize is at least size': f.peakSize >= it.size,
  }),
  StatusChanges: (f) => ({
    'a peer has a suspicion exactly while its record is suspect': peers(f.context.table).every(
      (peer) => (f.context.table.status(peer) === 'suspect') === (f.context.suspicions.get(peer) !== undefined),
    ),
  }),
  Reaper: (f) => ({
    'every dead or left peer has a removal, the times ascend, and a tick is scheduled for them':
      peers(f.context.table).every(
        (peer) => peer === f.context.table.selfIndex || isLive(f.context.table, peer) || f.removals.has(peer),
      ) &&
      ascends([...f.removals.values()]) &&
      (f.removals.size === 0 || f.nextAt !== NEVER),
  }),
  LocalMember: (f) => ({
    '#hasLeft is true exactly while the local record is left':
      f.hasLeft === (f.context.table.status(f.context.table.selfIndex) === 'left'),
  }),
  LocalHealth: (f) => ({
    '#score is from 0 to #maxScore': f.score >= 0 && f.score <= f.maxScore,
  }),
  ClusterMerges: (f) => ({
    '#oldCount and the number of #names are at most #count, which is 0 exactly while no window is open':
      Math.max(f.oldCount, f.names.length) <= f.count && (f.count === 0) === (f.sinceMs === NEVER),
  }),
  Reachability: (f) => ({
    '#reach is reached while there are no #signs': f.signs > 0 || f.reach === 'reached',
  }),
  AddressChanges: (f) => ({
    '#byName and #deadlines hold the same changes, at most MAX_ADDRESS_CHANGES':
      f.byName.size === f.deadlines.size && f.byName.size <= MAX_ADDRESS_CHANGES,
  }),
  PreviousAddress: (f) => ({
    'joins wait only while #state is asked, which has a deadline':
      f.state === 'asked'
        ? f.context.deadlines.at(deadlineOrder['previous-address']) !== NEVER
        : f.listeners.length === 0,
  }),
  Takeovers: (f) => ({
    'each claimed name has a record, and there are at most MAX_NAME_CLAIMS':
      [...f.claimants.keys()].every((name) => f.context.table.find(name) !== NO_PEER) &&
      f.claimants.size <= MAX_NAME_CLAIMS,
  }),
  Relays: (f) => ({
    '#bySeqNo and #deadlines hold the same relays, at most MAX_RELAYS':
      f.bySeqNo.size === f.deadlines.size && f.bySeqNo.size <= MAX_RELAYS,
  }),
  ProbeTargets: (f) => ({
    '#urgent is unset or has 1 to MAX_URGENT_PROBES names':
      !f.urgent || (f.urgent.size > 0 && f.urgent.size <= MAX_URGENT_PROBES),
  }),
  Commands: (f) => ({
    '#deadlines has one entry for each announcement and ping': f.deadlines.size === f.announcements.size + f.pings.size,
  }),
  CatchUp: (f) => ({
    '#isDue is true exactly while the deadline is set':
      f.isDue === (f.context.deadlines.at(deadlineOrder['catch-up']) !== NEVER),
  }),
  HeldMerges: (f) => ({
    'there are at most MAX_HELD_MERGES, with numbers below #nextAsk':
      f.held.size <= MAX_HELD_MERGES && [...f.held.keys()].every((ask) => ask < f.nextAsk),
  }),
  FailedContacts: (f) => ({
    'each contact has a saved endpoint or a record, and the failure times ascend':
      [...f.byName].every(([name, { endpoint }]) => endpoint !== undefined || f.table.find(name) !== NO_PEER) &&
      ascends([...f.byName].map(([, { sinceMs }]) => sinceMs)),
  }),
  Rejoins: (f) => ({
    'there are no more successes than attempts': f.counts.successes <= f.counts.attempts,
  }),
  PushPulls: (f) => ({
    'every exchange has an assigned number': areAssigned(f, f.exchanges),
    'knownUntil is infinite exactly while the exchange of #stateSource is in flight':
      !f.stateSource || (f.stateSource.knownUntil === NEVER) === f.exchanges.has(f.stateSource.exchange),
  }),
  Inquiries: (f) => ({
    'every inquiry has an assigned number': areAssigned(f, f.inFlight),
  }),
  FailureDetector: (f) => ({
    'the settlements ascend, the first is the deadline, and none has more nacks than expected':
      ascends(f.settlements.map(({ at }: Fields) => at)) &&
      deadline(f, 'nack-settle') === (f.settlements[0]?.at ?? NEVER) &&
      f.settlements.every(hasExpectedNacks),
    'each of #withoutPackets has a record': [...f.withoutPackets].every((peer) => f.context.table.has(peer)),
    'a probe has exactly one deadline, and no more nacks than expected':
      [deadline(f, 'probe-direct'), deadline(f, 'probe-deadline')].filter((at) => at !== NEVER).length ===
        (f.probe ? 1 : 0) &&
      (!f.probe || hasExpectedNacks(f.probe)),
    '#tickAt is the deadline': f.tickAt === deadline(f, 'probe-tick'),
  }),
  ProbeSweeps: (f) => ({
    '#sweep is set exactly while the deadline is': !f.sweep === (deadline(f, 'probe-sweep') === NEVER),
    'there are at most MAX_SWEEP_TARGETS, and one nack for each relay':
      !f.sweep ||
      (f.sweep.targets.length <= MAX_SWEEP_TARGETS &&
        f.sweep.targets.every(({ nackCount, relays }: Fields) => nackCount <= relays.length)),
  }),
  RelayRoutes: (f) => ({
    'there are at most KNOWN_RELAYS, with distinct names':
      f.known.length <= KNOWN_RELAYS && new Set(f.known.map(({ name }: Fields) => name)).size === f.known.length,
  }),
  MissedRefutations: (f) => ({
    'there are at most MAX_REFUTATION_FETCHES, each with an inquiry':
      f.inFlight.size <= Math.min(MAX_REFUTATION_FETCHES, fieldsOf(f.inquiries).inFlight.size),
  }),
  Outbox: (f) => ({
    '#effects is empty between inputs': f.effects.length === 0,
  }),
  DskitGroups: (f) => ({
    '#lost and #declines are bounded, and expire in order': expiresInOrder(f.lost) && expiresInOrder(f.declines),
  }),
  Reminders: (f) => ({
    '#reminded is bounded, and expires in order': expiresInOrder(f.reminded),
  }),
  Successions: (f) => ({
    'there are at most MAX_PREDECESSORS': (f.predecessors?.size ?? 0) <= MAX_PREDECESSORS,
    'there are at most MAX_DISPLACED_MEMBERS verdicts, each under its name':
      (f.verdicts?.size ?? 0) <= MAX_DISPLACED_MEMBERS &&
      [...(f.verdicts ?? [])].every(([name, { node }]) => name === node),
  }),
  LeaveNotices: (f) => ({
    'the deadline is set exactly while any is unconfirmed, and #phase is packets while none is':
      f.unconfirmed.size > 0
        ? deadline(f, 'leave-notice') !== NEVER
        : deadline(f, 'leave-notice') === NEVER && f.phase === 'packets',
  }),
  Connections: (f) => ({
    'each handshake has a stream in #open': f.handshakes.size <= f.open.size,
  }),
  EventListeners: (f) => ({
    '#streams is empty once #hasEnded': !f.hasEnded || f.streams.size === 0,
  }),
  Machine: (f, it) => ({
    'between inputs, #liveCount is that of the table': f.liveCount === it.table.liveCount,
  }),
  RememberedSeeds: (f) => ({
    'there are at most MAX_REMEMBERED_SEEDS': f.rows.size <= MAX_REMEMBERED_SEEDS,
  }),
  SeedWarnings: (f) => ({
    'no seed is both pending and reported': [...f.pending.keys()].every((seed) => !f.reported.has(seed)),
  }),
  Streams: (f) => ({
    '#heldBytes is the total of #incoming, and at most MAX_UNFINISHED_REQUEST_BYTES':
      f.heldBytes === sum([...f.incoming.values()].map(({ heldBytes }) => heldBytes)) &&
      f.heldBytes <= MAX_UNFINISHED_REQUEST_BYTES,
    '#pushPulls is a subset of #incoming, of at most MAX_INBOUND_PUSH_PULLS':
      [...f.pushPulls].every((each) => [...f.incoming.values()].includes(each)) &&
      f.pushPulls.size <= MAX_INBOUND_PUSH_PULLS,
    '#joins is a subset of the open transfers': [...f.joins].every((each) => f.transfers.open.has(each)),
  }),
  Calls: (f) => ({
    'every request has a number below #nextId': [...f.waiting.keys()].every((request) => request < f.nextId),
  }),
  Notifications: (f) => ({
    '#waitingBytes is at most MAX_WAITING_NOTICE_BYTES, and 0 while nothing waits':
      f.waitingBytes <= MAX_WAITING_NOTICE_BYTES && (f.waiting.length > 0 || f.waitingBytes === 0),
  }),
  MembershipDriver: (f, it) => ({
    '#waitingPackets is at most its limit, and 0 while the driver is idle':
      f.waitingPackets <= f.waitingPacketsLimit && (!it.isIdle || f.waitingPackets === 0),
  }),
  LargePackets: (f) => ({
    '#waiting and #waitingBytes are 0 together, and #expandableBytes is from 0 to #bytesPerSecond':
      (f.waiting === 0) === (f.waitingBytes === 0) && f.expandableBytes >= 0 && f.expandableBytes <= f.bytesPerSecond,
  }),
  ReadingTurns: (f) => ({
    'a turn is scheduled while any arrival waits': f.waiting.size === 0 || f.isYielding,
  }),
}

/** Classes without a check here, through which the others are reached. */
const owners = new Set(['Seeds', 'SeedContacts', 'Memberlist', 'Network', 'Object', 'Array'])
/** Fields that lead to the test's own objects, or to nothing but data. */
const skipped = new Set([
  'settings',
  'system',
  'host',
  'member',
  'listening',
  'tuning',
  'policy',
  'pages',
  'names',
  'times',
])

/** Checks every instance that `root` owns. Returns the invariants that are broken, and adds the classes to `seen`. */
export function brokenInvariants(root: object, seen: Set<string>): string[] {
  const broken: string[] = []
  const objects = new Set<object>([root])
  for (const object of objects) {
    const { name } = object.constructor
    const fields = name === 'Object' || name === 'Array' ? object : fieldsOf(object)
    seen.add(name)
    for (const [invariant, holds] of Object.entries(invariants[name]?.(fields, object) ?? {}))
      if (!holds) broken.push(`${name}: ${invariant}`)
    for (const [key, value] of Object.entries(fields)) {
      const owner = value?.constructor?.name
      if ((owners.has(owner) || owner in invariants) && (!skipped.has(key) || owner in invariants)) objects.add(value)
    }
  }
  return broken
}
